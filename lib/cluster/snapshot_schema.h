/// The records of a snapshot of the replicated state, in the order in which they are described here.
/// threads: values.
#pragma once

#include <cstddef>

#include "cluster/cluster_schema.h"
#include "cluster/consensus_schema.h"

namespace fulmar::cluster {

struct SnapshotSchema : sbe::Schema<"fulmar.cluster.snapshot", 7102, 1,
                            sbe::Description<"A snapshot of a cluster's replicated state.">> {};

/// What a record may take, with what is put before a service's. units: bytes.
inline constexpr std::size_t kSnapshotRecordMax = std::size_t{1} << 20;

/// The first. Where the log has named members, a MembershipMessage follows the block. services: how many the
/// cluster has. nextTimer: the number that the next one scheduled will have.
struct SnapshotBegin
    : sbe::Message<SnapshotSchema, "SnapshotBegin", 1, LeadershipTermId,
          sbe::Field<"logPosition", 2, std::int64_t>, sbe::Field<"timestamp", 3, ClusterTime>,
          sbe::Field<"hash", 4, std::uint64_t>, sbe::Field<"nextSessionId", 5, std::int64_t>,
          sbe::Field<"nextTimer", 6, std::int64_t>, sbe::Field<"membershipPosition", 7, std::int64_t>,
          sbe::Field<"services", 8, std::uint32_t>, sbe::Field<"isSuspended", 9, YesNoType>> {};

/// Only from Level::kHistory on, the oldest first. The fields are those of HistoryBegins, but `level` is the
/// present one.
struct SnapshotBranch
    : sbe::Message<SnapshotSchema, "SnapshotBranch", 12, sbe::Field<"timestamp", 1, ClusterTime>,
          sbe::Field<"branchPosition", 2, std::int64_t>, sbe::Field<"historyHigh", 3, std::uint64_t>,
          sbe::Field<"historyLow", 4, std::uint64_t>, sbe::Field<"level", 5, std::uint16_t>,
          sbe::Field<"cause", 6, std::uint8_t>> {};

/// In the order of names. The fields are those of BackupReached.
struct SnapshotBackup : sbe::Message<SnapshotSchema, "SnapshotBackup", 13,
                            sbe::Field<"timestamp", 1, ClusterTime>, sbe::Field<"position", 2, std::int64_t>,
                            sbe::Data<"name", 3, sbe::VarUtf8>, sbe::Data<"head", 4, sbe::VarBytes>> {};

/// Only from Level::kFast on, in the order of the members' ids. seat: a MemberSeat (member_record_schema.h).
struct SnapshotSeat : sbe::Message<SnapshotSchema, "SnapshotSeat", 14, sbe::Data<"seat", 1, sbe::VarBytes>> {
};

/// In the order of ids. logPosition: behind the event that opened it. timestamp: of its last message.
/// applied, acknowledged: its last command, and the last of which it has the reply.
struct SnapshotSession
    : sbe::Message<SnapshotSchema, "SnapshotSession", 2, sbe::Field<"clusterSessionId", 1, std::int64_t>,
          sbe::Field<"logPosition", 2, std::int64_t>, sbe::Field<"timestamp", 3, ClusterTime>,
          sbe::Field<"applied", 4, std::uint64_t>, sbe::Field<"acknowledged", 5, std::uint64_t>,
          sbe::Field<"responseStreamId", 6, std::int32_t>, sbe::Field<"correlationId", 7, std::int64_t>,
          sbe::Data<"responseChannel", 8, sbe::VarAscii>, sbe::Data<"principal", 9, sbe::VarBytes>> {};

/// Behind its session, for each command between these two. The reply follows the block; of a long one, the
/// next record of the same sequence has more.
struct SnapshotReply
    : sbe::Message<SnapshotSchema, "SnapshotReply", 3, sbe::Field<"sequence", 1, std::uint64_t>> {};

/// In the order of numbers. correlationId: the service's own.
struct SnapshotTimer : sbe::Message<SnapshotSchema, "SnapshotTimer", 4, sbe::Field<"number", 1, std::int64_t>,
                           sbe::Field<"correlationId", 2, std::int64_t>,
                           sbe::Field<"deadline", 3, ClusterTime>, sbe::Field<"service", 4, std::uint32_t>> {
};

// A layer's records stand here (state_layer.h). The template ids 7 to 11 and 16 to 25 are taken by them.

/// Service by service. What it wrote follows the block.
struct SnapshotServiceRecord
    : sbe::Message<SnapshotSchema, "SnapshotServiceRecord", 5, sbe::Field<"service", 1, std::uint32_t>> {};

/// The last. records: before this one. checksum: CRC-32C over all their bytes.
struct SnapshotEnd : sbe::Message<SnapshotSchema, "SnapshotEnd", 6, sbe::Field<"records", 1, std::uint64_t>,
                         sbe::Field<"checksum", 2, std::uint32_t>> {};

}  // namespace fulmar::cluster
