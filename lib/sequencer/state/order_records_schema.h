/// The records that hold the sequencer's state in a member's snapshot. They come after the cluster's timers
/// and before its services (cluster/snapshot_schema.h), in the sequence in which they are declared here.
/// threads: plain values, with no shared state.
#pragma once

#include "cluster/snapshot_schema.h"
#include "sequencer/order/dispute.h"
#include "sequencer/order/keeping_schema.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer::member_snapshot {

using cluster::ClusterTime;
using cluster::SnapshotSchema;
using cluster::YesNoType;

/// The sequencer's first record: the last index of the order, and the time of that index.
struct SnapshotOrder : sbe::Message<SnapshotSchema, "SnapshotOrder", 7, sbe::Field<"index", 1, std::uint64_t>,
                           sbe::Field<"timestamp", 2, ClusterTime>> {};

/// One record for each source, sorted by id (SourceState in order/order_state.h). If a replica of the source
/// has ever diverged, a SnapshotDispute is appended to the record.
struct SnapshotSource
    : sbe::Message<SnapshotSchema, "SnapshotSource", 8, sbe::Field<"source", 1, std::uint16_t>,
          sbe::Field<"kind", 2, SourceKindType>, sbe::Field<"epoch", 3, std::uint32_t>,
          sbe::Field<"sequence", 4, std::uint64_t>, sbe::Field<"index", 5, std::uint64_t>,
          sbe::Field<"previous", 6, std::uint64_t>, sbe::Field<"previousIndex", 7, std::uint64_t>,
          sbe::Field<"isGone", 8, YesNoType>, sbe::Field<"isHalted", 11, YesNoType>,
          sbe::Data<"name", 9, sbe::VarAscii>, sbe::Data<"fenced", 10, sbe::VarBytes>,
          sbe::Data<"principal", 12, sbe::VarBytes>> {};

struct DisputeVerdictType
    : sbe::Enum<"DisputeVerdict", Dispute::Verdict, sbe::Value<"NONE", Dispute::Verdict::kNone>,
          sbe::Value<"EVEN", Dispute::Verdict::kEven>,
          sbe::Value<"OUTNUMBERED", Dispute::Verdict::kOutnumbered>> {};

/// Which replicas of an application have diverged (order/dispute.h). It is a part of the application's
/// SnapshotSource record.
/// settled: an operator has accepted the logged outputs up to this index.
/// witnesses: the diverged replicas, each with the index and the two digests that differ.
struct SnapshotDispute
    : sbe::Message<SnapshotSchema, "SnapshotDispute", 11, sbe::Field<"settled", 1, std::uint64_t>,
          sbe::Field<"verdict", 2, DisputeVerdictType>,
          sbe::Group<"witnesses", 3, sbe::Field<"clusterSessionId", 4, std::int64_t>,
              sbe::Field<"atIndex", 5, std::uint64_t>, sbe::Field<"own", 6, std::uint64_t>,
              sbe::Field<"logged", 7, std::uint64_t>>> {};

/// One record for each writer of the preceding SnapshotSource.
struct SnapshotSourceWriter
    : sbe::Message<SnapshotSchema, "SnapshotSourceWriter", 9, sbe::Field<"clusterSessionId", 1, std::int64_t>,
          sbe::Field<"openId", 2, std::uint64_t>, sbe::Data<"replica", 3, sbe::VarAscii>> {};

/// The log position of one replica's snapshot. The replica belongs to the preceding SnapshotSource.
struct SnapshotReplica
    : sbe::Message<SnapshotSchema, "SnapshotReplica", 10, sbe::Field<"logPosition", 1, std::int64_t>,
          sbe::Data<"replica", 2, sbe::VarAscii>> {};

// The following records say what the members keep for applications (order/claims.h).
// They need level 2 of the log.

/// Begins the records of the retention claims.
/// position, atIndex, atTime: the members may purge the log before this place.
/// lastId: the highest application id that was ever assigned.
struct SnapshotClaims : sbe::Message<SnapshotSchema, "SnapshotClaims", 16,
                            sbe::Field<"position", 1, std::int64_t>, sbe::Field<"atIndex", 2, std::uint64_t>,
                            sbe::Field<"atTime", 3, std::int64_t>, sbe::Field<"lastId", 4, std::uint32_t>> {};

/// One record for each registered application, sorted by id. ClaimedApplication (order/claims.h) explains it.
/// position, atIndex, atTime: the place at which the application begins with an empty state.
struct SnapshotApplication
    : sbe::Message<SnapshotSchema, "SnapshotApplication", 17, sbe::Field<"position", 1, std::int64_t>,
          sbe::Field<"atIndex", 2, std::uint64_t>, sbe::Field<"atTime", 3, std::int64_t>,
          sbe::Field<"withdrawnAt", 4, std::uint64_t>, sbe::Field<"application", 5, std::uint32_t>,
          sbe::Field<"role", 6, ReplicaRoleType>, sbe::Data<"name", 7, sbe::VarAscii>,
          sbe::Data<"principal", 8, sbe::VarBytes>> {};

/// One record for each version of the preceding SnapshotApplication. It says when the log last recorded a
/// replica of that version (VersionUse in order/claims.h).
struct SnapshotVersionUse
    : sbe::Message<SnapshotSchema, "SnapshotVersionUse", 18, sbe::Field<"seen", 1, std::int64_t>,
          sbe::Field<"writerSeen", 2, std::int64_t>, sbe::Field<"fromStartSeen", 3, std::int64_t>,
          sbe::Field<"version", 4, std::uint32_t>, sbe::Data<"unusable", 5, sbe::VarUtf8>> {};

template <class... Fields>
using SnapshotKeptFileWith = sbe::Message<SnapshotSchema, "SnapshotKeptFile", 19, Fields...>;
/// One record for each kept snapshot. It belongs to the application of the preceding SnapshotApplication.
struct SnapshotKeptFile : WithSnapshotFields<SnapshotKeptFileWith> {};

/// One record for each name that an operator has retired, with the place of its last retirement. The record
/// stays when a writer opens the name again, and isReopened is then set.
struct SnapshotRetirement
    : sbe::Message<SnapshotSchema, "SnapshotRetirement", 20, sbe::Field<"position", 1, std::int64_t>,
          sbe::Field<"atIndex", 2, std::uint64_t>, sbe::Field<"atTime", 3, std::int64_t>,
          sbe::Field<"isReopened", 4, YesNoType>, sbe::Data<"name", 5, sbe::VarAscii>> {};

/// One record for each branch. It holds the place in the order at which the new history began.
struct SnapshotOrderAtBranch
    : sbe::Message<SnapshotSchema, "SnapshotOrderAtBranch", 21, sbe::Field<"position", 1, std::int64_t>,
          sbe::Field<"atIndex", 2, std::uint64_t>, sbe::Field<"atTime", 3, std::int64_t>> {};

/// One record for each gateway, with its epoch and sequence number at the preceding SnapshotOrderAtBranch.
/// Members use it to tell a gateway with a bookmark which of its messages have survived the branch.
struct SnapshotGatewayAtBranch
    : sbe::Message<SnapshotSchema, "SnapshotGatewayAtBranch", 22, sbe::Field<"sequence", 1, std::uint64_t>,
          sbe::Field<"previous", 2, std::uint64_t>, sbe::Field<"epoch", 3, std::uint32_t>,
          sbe::Field<"source", 4, std::uint16_t>, sbe::Field<"isOnTrial", 5, YesNoType>> {};

template <class... Fields>
using SnapshotRuleWith = sbe::Message<SnapshotSchema, "SnapshotRule", 23, Fields...>;
/// One record for each change of the preceding SnapshotApplication's rules, such as a switch or a skip.
struct SnapshotRule : WithRuleFields<SnapshotRuleWith> {};
/// Marks a switch that can still be undone, because the new version has written nothing yet. This byte
/// follows the switch's SnapshotRule.
inline constexpr std::byte kUntriedMark{1};

/// One record for each limit in force, with the fields of its entry `Limited`. These follow the retirements,
/// and need level 6 of the log.
struct SnapshotLimit : sbe::Message<SnapshotSchema, "SnapshotLimit", 24, sbe::Field<"rate", 1, std::int64_t>,
                           sbe::Data<"name", 2, sbe::VarAscii>, sbe::Data<"application", 3, sbe::VarAscii>> {
};

template <class... Fields>
using SnapshotCautionWith = sbe::Message<SnapshotSchema, "SnapshotCaution", 25, Fields...>;
/// The Caution of the preceding SnapshotApplication, unless it is empty. It needs level 7 of the log.
struct SnapshotCaution : WithCautionFields<SnapshotCautionWith> {};

using ClaimRecords = sbe::Messages<SnapshotClaims, SnapshotApplication, SnapshotVersionUse, SnapshotKeptFile,
    SnapshotRetirement, SnapshotOrderAtBranch, SnapshotGatewayAtBranch, SnapshotRule, SnapshotLimit,
    SnapshotCaution>;

/// All records of a member's snapshot, sorted by template id.
using Records = sbe::Messages<cluster::SnapshotBegin, cluster::SnapshotSession, cluster::SnapshotReply,
    cluster::SnapshotTimer, cluster::SnapshotServiceRecord, cluster::SnapshotEnd, SnapshotOrder,
    SnapshotSource, SnapshotSourceWriter, SnapshotReplica, SnapshotDispute, cluster::SnapshotBranch,
    cluster::SnapshotBackup, cluster::SnapshotSeat, SnapshotClaims, SnapshotApplication, SnapshotVersionUse,
    SnapshotKeptFile, SnapshotRetirement, SnapshotOrderAtBranch, SnapshotGatewayAtBranch, SnapshotRule,
    SnapshotLimit, SnapshotCaution>;

}  // namespace fulmar::sequencer::member_snapshot
