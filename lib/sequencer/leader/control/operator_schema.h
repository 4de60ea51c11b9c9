/// The sequencer's messages between operators' tools and members. They extend cluster/operator_schema.h.
/// threads: plain values, with no shared state.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "cluster/operator_schema.h"
#include "sequencer/order/canary.h"
#include "sequencer/order/keeping_schema.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

/// Lists the replicas of one application, as a part of SourceGroup.
/// applied: the last index that the replica has handled. It is 0 while the replica catches up, and in the
/// answer of a member that does not lead.
/// differsAt: the index at which the replica has diverged, or 0.
/// own, logged: the digests of the replica's result and of the logged result at differsAt.
/// version: the version that the replica runs, or -1 if it is not known.  isEager: 1 for an eager replica.
using ReplicaGroup = sbe::Group<"replicas", 17, sbe::Field<"applied", 18, std::uint64_t>,
    sbe::Field<"differsAt", 23, std::uint64_t, sbe::Since<4>>,
    sbe::Field<"own", 24, std::uint64_t, sbe::Since<4>>,
    sbe::Field<"logged", 25, std::uint64_t, sbe::Since<4>>,
    sbe::Field<"version", 27, std::int64_t, sbe::Since<5>>,
    sbe::Field<"isEager", 52, std::uint8_t, sbe::Since<8>>, sbe::Data<"name", 19, sbe::VarAscii>>;
/// Lists the gateways and applications, as a part of SequencerAnswer.
/// sequence, index: the sequence number and the index of the source's last applied message.
/// taken: the sequence number of the source's last message in the log, committed or not.
/// isHeld: the application's outputs wait for an operator, because its replicas differ.
/// logClaim: whether the application could restart from this member's log (a LogClaim).
/// snapshotAge: the age of the application's newest snapshot in nanoseconds, or -1 if it has none.
/// keptFrom: the position from which the members keep the log for the application.
///
/// Only the leader knows these fields:
/// state: the application's health (an ApplicationState).
/// live, diverged, standbys: the numbers of the application's live, diverged and standby replicas.
/// recipient: the application that a gateway writes to, if it writes to only one.
/// inputs: whether that gateway's messages are taken, held or refused (an InputVerdict).
/// recovery: how many nanoseconds the application's slowest replica would need after a restart, or -1.
using SourceGroup =
    sbe::Group<"sources", 9, sbe::Field<"id", 10, std::uint16_t>, sbe::Field<"kind", 11, SourceKindType>,
        sbe::Field<"isGone", 12, std::uint8_t>, sbe::Field<"epoch", 13, std::uint32_t>,
        sbe::Field<"sequence", 14, std::uint64_t>, sbe::Field<"taken", 15, std::uint64_t>,
        sbe::Field<"index", 16, std::uint64_t>, sbe::Field<"isHeld", 26, std::uint8_t, sbe::Since<4>>,
        sbe::Field<"isHalted", 28, std::uint8_t, sbe::Since<5>>,
        sbe::Field<"state", 29, std::uint8_t, sbe::Since<5>>,
        sbe::Field<"logClaim", 30, std::uint8_t, sbe::Since<5>>,
        sbe::Field<"live", 31, std::uint32_t, sbe::Since<5>>,
        sbe::Field<"diverged", 32, std::uint32_t, sbe::Since<5>>,
        sbe::Field<"standbys", 33, std::uint32_t, sbe::Since<5>>,
        sbe::Field<"snapshotAge", 34, std::int64_t, sbe::Since<5>>,
        sbe::Field<"keptFrom", 35, std::int64_t, sbe::Since<5>>,
        sbe::Field<"recipient", 50, std::uint16_t, sbe::Since<8>>,
        sbe::Field<"inputs", 51, std::uint8_t, sbe::Since<8>>,
        sbe::Field<"recovery", 53, std::int64_t, sbe::Since<12>>, ReplicaGroup,
        sbe::Data<"name", 20, sbe::VarAscii>>;

/// Whether the leader takes, holds or refuses gateways' messages.
enum class InputVerdict : std::uint8_t { kTaken = 0, kHeld = 1, kRefused = 2 };
struct InputStateType
    : sbe::Enum<"InputState", InputVerdict, sbe::Value<"TAKEN", InputVerdict::kTaken>,
          sbe::Value<"HELD", InputVerdict::kHeld>, sbe::Value<"REFUSED", InputVerdict::kRefused>> {};

/// The sequencer's status at the member's last applied `index` and `time`.  clock: the member's wall clock.
/// beginPosition, endPosition: the range of the member's log.  isServing: 1 if the member leads.
/// inputs: whether gateways' messages are taken.  awaited: the application that the gateways wait for.
/// refused: how many messages the member has refused as the leader since its process started.
/// nextSource: a long list of sources takes several answers. This is the first source that did not fit into
/// this one, or 0 if none is left.
struct SequencerAnswer
    : sbe::Message<cluster::OperatorSchema, "SequencerAnswer", 4,
          sbe::Field<"correlationId", 1, std::int64_t>, sbe::Field<"memberId", 2, std::int32_t>,
          sbe::Field<"leaderId", 3, std::int32_t>, sbe::Field<"index", 4, std::uint64_t>,
          sbe::Field<"time", 5, std::int64_t>, sbe::Field<"clock", 6, std::int64_t>,
          sbe::Field<"nextSource", 7, std::uint16_t>, sbe::Field<"isServing", 8, std::uint8_t>,
          sbe::Field<"inputs", 21, InputStateType>,
          sbe::Field<"isSuspended", 36, std::uint8_t, sbe::Since<5>>,
          sbe::Field<"refused", 37, std::uint64_t, sbe::Since<5>>,
          sbe::Field<"beginPosition", 38, std::int64_t, sbe::Since<5>>,
          sbe::Field<"endPosition", 39, std::int64_t, sbe::Since<5>>, SourceGroup,
          sbe::Data<"awaited", 22, sbe::VarAscii>, sbe::Since<3>> {};

/// An operator's command to the sequencer, given through a member's directory instead of a session. The
/// member sends an OperatorAnswer when the log shows the result. The fields are those of ControlRequest
/// (order/schema.h), and only operator_wire.h reads and writes them.
struct SequencerCommand
    : sbe::Message<cluster::OperatorSchema, "SequencerCommand", 5,
          sbe::Field<"correlationId", 1, std::int64_t>, sbe::Field<"timeout", 2, std::int64_t>,
          sbe::Field<"verb", 3, ControlVerbType>, sbe::Data<"name", 4, sbe::VarAscii>,
          sbe::Data<"replica", 5, sbe::VarAscii>, sbe::Since<5>> {};

/// Lists the standbys for an operator, as many as fit into one answer.
/// source, version: the id of the standby's application, and the version that the standby runs.
/// applied: the last index that the standby has handled. It is 0 while the standby catches up, and after it
/// has diverged.
struct StandbysAnswer
    : sbe::Message<cluster::OperatorSchema, "StandbysAnswer", 8, sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Group<"standbys", 2, sbe::Field<"applied", 3, std::uint64_t>,
              sbe::Field<"version", 4, std::uint32_t>, sbe::Field<"source", 5, std::uint16_t>,
              sbe::Data<"name", 6, sbe::VarAscii>>,
          sbe::Since<5>> {};

template <class... Fields>
using CanaryGroupWith = sbe::Group<"canaries", 2, Fields...>;
/// Lists the canaries and their findings for an operator, as many as fit into one answer.
struct CanariesAnswer
    : sbe::Message<cluster::OperatorSchema, "CanariesAnswer", 13,
          sbe::Field<"correlationId", 1, std::int64_t>, WithCanaryFields<CanaryGroupWith>, sbe::Since<6>> {};

template <class... Fields>
using ChangeGroupWith = sbe::Group<"changes", 6, Fields...>;
/// Lists an application's replicas that do not run its active version.
/// differsAt: the index at which the replica has diverged, or 0.
/// isWaiting: the replica has no state yet, and waits for a switch to its version.
using InactiveGroup = sbe::Group<"inactive", 7, sbe::Field<"differsAt", 8, std::uint64_t>,
    sbe::Field<"version", 9, std::uint32_t>, sbe::Field<"isWaiting", 10, std::uint8_t>,
    sbe::Data<"name", 11, sbe::VarAscii>>;
/// Lists the applications with their `active` versions, as a part of VersionsAnswer.
/// isOptional: 1 if gateways do not wait for the application.
/// stoppedAt: the index of the event at which its replicas throw, or 0.  isSkippable: 1 if it can be skipped.
/// changes: the most recent changes of the application's rules, such as switches and skips.
using VersionedGroup = sbe::Group<"applications", 2, sbe::Field<"stoppedAt", 3, std::uint64_t>,
    sbe::Field<"active", 4, std::uint32_t>, sbe::Field<"isOptional", 5, std::uint8_t>,
    sbe::Field<"isSkippable", 13, std::uint8_t>, WithRuleFields<ChangeGroupWith>, InactiveGroup,
    sbe::Data<"name", 12, sbe::VarAscii>>;

/// Lists each application's versions and skipped messages for an operator, as many as fit into one answer.
struct VersionsAnswer : sbe::Message<cluster::OperatorSchema, "VersionsAnswer", 25,
                            sbe::Field<"correlationId", 1, std::int64_t>, VersionedGroup, sbe::Since<6>> {};

template <class... Fields>
using KeptSnapshotGroupWith = sbe::Group<"snapshots", 30, Fields...>;
using KeptApplicationGroup = sbe::Group<"applications", 25, sbe::Field<"firstIndex", 26, std::uint64_t>,
    sbe::Field<"id", 27, std::uint32_t>, sbe::Field<"role", 28, ReplicaRoleType>,
    sbe::Field<"isRequired", 29, std::uint8_t>, WithSnapshotFields<KeptSnapshotGroupWith>,
    sbe::Data<"name", 31, sbe::VarAscii>>;

/// Tells an operator how much log the member keeps, and for whom. RetentionView (retention/retention_view.h)
/// explains the fields.
/// limitedBy: the member whose disk makes `limit` lower than the setting `log-max`, or -1.
/// nextItem: long lists take several answers. The items of `alarms`, `holders` and `applications` are
/// numbered in one sequence, and this is the first item that did not fit, or 0 if none is left.
struct RetentionAnswer
    : sbe::Message<cluster::OperatorSchema, "RetentionAnswer", 12,
          sbe::Field<"correlationId", 1, std::int64_t>, sbe::Field<"oldestIndex", 2, std::uint64_t>,
          sbe::Field<"oldestTime", 3, std::int64_t>, sbe::Field<"timeKept", 4, std::int64_t>,
          sbe::Field<"retention", 5, std::int64_t>, sbe::Field<"logBytes", 6, std::int64_t>,
          sbe::Field<"limit", 7, std::int64_t>, sbe::Field<"limitedBy", 8, std::int32_t>,
          sbe::Field<"nextItem", 9, std::int32_t>, sbe::Field<"isActive", 10, std::uint8_t>,
          sbe::Field<"isShortened", 11, std::uint8_t>,
          sbe::Group<"alarms", 12, sbe::Field<"kind", 13, std::uint8_t>, sbe::Data<"name", 14, sbe::VarAscii>,
              sbe::Data<"text", 15, sbe::VarUtf8>>,
          sbe::Group<"holders", 16, sbe::Field<"position", 17, std::int64_t>,
              sbe::Field<"bytes", 18, std::int64_t>, sbe::Field<"kind", 19, std::uint8_t>,
              sbe::Field<"isLost", 20, std::uint8_t>, sbe::Data<"name", 21, sbe::VarAscii>,
              sbe::Data<"detail", 22, sbe::VarAscii>>,
          KeptApplicationGroup, sbe::Since<6>> {};

/// Follows the last RetentionAnswer in its message, with as many QuickStart (retention/retention_view.h) as
/// fit. It is left out if there are none.
struct QuickStartsAnswer
    : sbe::Message<cluster::OperatorSchema, "QuickStartsAnswer", 55,
          sbe::Group<"snapshots", 1, sbe::Field<"index", 2, std::uint64_t>,
              sbe::Field<"application", 3, std::uint32_t>, sbe::Field<"version", 4, std::uint32_t>,
              sbe::Data<"replica", 5, sbe::VarAscii>>,
          sbe::Since<12>> {};

/// Lists the replicas that do not test their snapshots by loading them, as many as fit into one answer.
struct UncheckedAnswer
    : sbe::Message<cluster::OperatorSchema, "UncheckedAnswer", 38,
          sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Group<"replicas", 2, sbe::Field<"version", 3, std::uint32_t>,
              sbe::Data<"application", 4, sbe::VarAscii>, sbe::Data<"name", 5, sbe::VarAscii>>,
          sbe::Since<7>> {};

/// Tells an operator where the gateways and replicas run. It lists those that have reported their placement,
/// as many as fit into one answer.
/// placement: the writer's kind of port, its core, and whether it spins (layout/placement.h).
/// name: the gateway's or application's name.  replica: the replica's name, or empty for a gateway.
struct PlacementsAnswer
    : sbe::Message<cluster::OperatorSchema, "PlacementsAnswer", 42,
          sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Group<"writers", 2, sbe::Field<"placement", 3, std::int32_t>,
              sbe::Data<"name", 4, sbe::VarAscii>, sbe::Data<"replica", 5, sbe::VarAscii>>,
          sbe::Since<10>> {};

/// The parts of the time from a request's append to the commit of its first answer, and the whole.
enum class LatencyPart : std::uint8_t { kTotal = 0, kRequestCommit = 1, kHandling = 2, kAnswerCommit = 3 };
/// The names of the parts in metrics and in JSON.
inline constexpr auto kLatencyPartNames =
    std::to_array<std::string_view>({"total", "request_commit", "handling", "answer_commit"});

using LatencyGroup = sbe::Group<"applications", 3, sbe::Field<"unanswered", 4, std::int64_t>,
    sbe::Field<"held", 5, std::int64_t>,
    sbe::Group<"parts", 6, sbe::Field<"samples", 7, std::int64_t>, sbe::Field<"p50", 8, std::int64_t>,
        sbe::Field<"p90", 9, std::int64_t>, sbe::Field<"p99", 10, std::int64_t>,
        sbe::Field<"p999", 11, std::int64_t>, sbe::Field<"part", 12, std::uint8_t>>,
    sbe::Data<"name", 13, sbe::VarAscii>>;

/// Tells an operator each application's latency during the last `window`, as many as fit into one answer.
/// An application that has never written, or is halted, is left out.
/// unanswered: samples whose request got no answer.  held: the time in which gateways were held.
/// part: a LatencyPart. One without samples is left out. `samples` includes the estimate for stalls.
/// units: ns
struct LatencyAnswer
    : sbe::Message<cluster::OperatorSchema, "LatencyAnswer", 48, sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Field<"window", 2, std::int64_t>, LatencyGroup, sbe::Since<10>> {};

}  // namespace fulmar::sequencer
