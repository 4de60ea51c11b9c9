/// The records of a snapshot of the replicated state, in the order in which they are described here.
/// threads: values.
#pragma once

#include <cstddef>

#include "cluster/cluster_schema.h"
#include "cluster/consensus_schema.h"
#include "sequencer/order/dispute.h"
#include "sequencer/order/schema.h"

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

/// Where a cluster is a sequencer: how far its order is.
struct SnapshotOrder : sbe::Message<SnapshotSchema, "SnapshotOrder", 7, sbe::Field<"index", 1, std::uint64_t>,
                           sbe::Field<"timestamp", 2, ClusterTime>> {};

/// In the order of ids, which are 1, 2, 3 ...: a source, as sequencer/order/order_state.h has it. Where its replicas have
/// differed from the order, a SnapshotDispute follows the block. Older builds pass over that.
struct SnapshotSource
    : sbe::Message<SnapshotSchema, "SnapshotSource", 8, sbe::Field<"source", 1, std::uint16_t>,
          sbe::Field<"kind", 2, sequencer::SourceKindType>, sbe::Field<"epoch", 3, std::uint32_t>,
          sbe::Field<"sequence", 4, std::uint64_t>, sbe::Field<"index", 5, std::uint64_t>,
          sbe::Field<"previous", 6, std::uint64_t>, sbe::Field<"previousIndex", 7, std::uint64_t>,
          sbe::Field<"isGone", 8, YesNoType>, sbe::Field<"isHalted", 11, YesNoType>,
          sbe::Data<"name", 9, sbe::VarAscii>, sbe::Data<"fenced", 10, sbe::VarBytes>,
          sbe::Data<"principal", 12, sbe::VarBytes>> {};

struct DisputeVerdictType : sbe::Enum<"DisputeVerdict", sequencer::Dispute::Verdict,
                                sbe::Value<"NONE", sequencer::Dispute::Verdict::kNone>,
                                sbe::Value<"EVEN", sequencer::Dispute::Verdict::kEven>,
                                sbe::Value<"OUTNUMBERED", sequencer::Dispute::Verdict::kOutnumbered>> {};

/// No record of its own. settled: up to this index an operator has decided that the order stands.
struct SnapshotDispute
    : sbe::Message<SnapshotSchema, "SnapshotDispute", 11, sbe::Field<"settled", 1, std::uint64_t>,
          sbe::Field<"verdict", 2, DisputeVerdictType>,
          sbe::Group<"witnesses", 3, sbe::Field<"clusterSessionId", 4, std::int64_t>,
              sbe::Field<"atIndex", 5, std::uint64_t>, sbe::Field<"own", 6, std::uint64_t>,
              sbe::Field<"logged", 7, std::uint64_t>>> {};

/// Behind its source, for each of its writers.
struct SnapshotSourceWriter
    : sbe::Message<SnapshotSchema, "SnapshotSourceWriter", 9, sbe::Field<"clusterSessionId", 1, std::int64_t>,
          sbe::Field<"openId", 2, std::uint64_t>, sbe::Data<"replica", 3, sbe::VarAscii>> {};

/// Behind its source, for each of its replicas that has a snapshot.
struct SnapshotReplica
    : sbe::Message<SnapshotSchema, "SnapshotReplica", 10, sbe::Field<"logPosition", 1, std::int64_t>,
          sbe::Data<"replica", 2, sbe::VarAscii>> {};

/// Service by service. What it wrote follows the block.
struct SnapshotServiceRecord
    : sbe::Message<SnapshotSchema, "SnapshotServiceRecord", 5, sbe::Field<"service", 1, std::uint32_t>> {};

/// The last. records: before this one. checksum: CRC-32C over all their bytes.
struct SnapshotEnd : sbe::Message<SnapshotSchema, "SnapshotEnd", 6, sbe::Field<"records", 1, std::uint64_t>,
                         sbe::Field<"checksum", 2, std::uint32_t>> {};

/// In the order of their template ids.
using SnapshotMessages =
    sbe::Messages<SnapshotBegin, SnapshotSession, SnapshotReply, SnapshotTimer, SnapshotServiceRecord,
        SnapshotEnd, SnapshotOrder, SnapshotSource, SnapshotSourceWriter, SnapshotReplica, SnapshotDispute>;

}  // namespace fulmar::cluster
