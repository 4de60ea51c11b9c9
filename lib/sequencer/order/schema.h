/// The events of a sequencer's log, and the messages between its writers and its leader.
///
/// Each event begins with the term of the leader that appended it, its index and its time. A writer sends an
/// event with those three fields empty, and the leader fills them in. A batch is the exception: it travels to
/// the leader as a BatchRequest. The cluster's own messages are in the same log and have no index.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>
#include <string_view>

#include "fulmar/sbe/description.h"
#include "fulmar/sbe/value.h"

namespace fulmar::sequencer {

struct SequencerSchema
    : sbe::Schema<"fulmar.sequencer", 7107, 1, sbe::Description<"The log of a sequencer, and its writers.">> {
};

using TermField = sbe::Field<"leadershipTerm", 1, std::int64_t>;
/// The event's index: 1, 2, 3 ... through the whole log. A batch has the index of its first message.
using IndexField = sbe::Field<"index", 2, std::uint64_t>;
/// The event's time, in nanoseconds since 1970. It increases strictly from one event to the next.
using TimeField = sbe::Field<"time", 3, std::int64_t>;
/// The id that the log assigns to a writer's name.
using SourceField = sbe::Field<"source", 4, std::uint16_t>;
using EpochField = sbe::Field<"epoch", 5, std::uint32_t>;
/// The writer's session with the cluster.
using SessionField = sbe::Field<"clusterSessionId", 6, std::int64_t>;

// ---- events of the log

/// `count` consecutive messages of one source, as the log holds them. They follow these fields (batch.h).
/// sequence: the sequence number of the first message. The numbers start at 1 in each epoch.
/// cause: the lowest index that these messages answer, or 0 if they answer nothing.
struct Batch : sbe::Message<SequencerSchema, "Batch", 1, TermField, IndexField, TimeField,
                   sbe::Field<"sequence", 7, std::uint64_t>, sbe::Field<"cause", 8, std::uint64_t>,
                   SourceField, sbe::Field<"count", 9, std::uint16_t>, EpochField> {};

enum class SourceKind : std::uint8_t {
    kGateway = 0,  ///< One writer at a time. A new one fences its predecessor.
    kGroup = 1,    ///< The replicas of one application, which all write the same messages.
};
struct SourceKindType : sbe::Enum<"SourceKind", SourceKind, sbe::Value<"GATEWAY", SourceKind::kGateway>,
                            sbe::Value<"GROUP", SourceKind::kGroup>> {};

/// A writer has opened the source `name`. A replica puts its own name in the field `replica`. The source's id
/// and epoch are assigned when this event is applied (order_state.h).
/// openId: a random number that identifies the request, and stays the same when the request is repeated.
struct Opened : sbe::Message<SequencerSchema, "Opened", 2, TermField, IndexField, TimeField, SessionField,
                    sbe::Field<"openId", 7, std::uint64_t>, sbe::Field<"kind", 8, SourceKindType>,
                    sbe::Data<"name", 9, sbe::VarAscii>, sbe::Data<"replica", 10, sbe::VarAscii>> {};

/// A gateway opens in two steps, so that Gateway::previous() can skip a gateway whose open() has failed.
/// Each step is an Opened. A gateway has no replica name, so the field `replica` names the step, with one of
/// the texts below. Earlier builds leave that field empty, and open in one step.
namespace gateway_step {
/// The first step: the gateway begins an epoch, but its open() may still fail. If neither kConfirm nor a
/// message follows, this epoch does not count for the next gateway's Gateway::previous().
inline constexpr std::string_view kTrial = "trial";
/// The second step: open() has succeeded. The next gateway of this name will see this one as its predecessor
/// in Gateway::previous(), even if this one sends no message.
inline constexpr std::string_view kConfirm = "confirm";
/// A gateway that has opened before has reconnected, and wants to continue its epoch. The leader refuses this
/// if that epoch has ended.
inline constexpr std::string_view kReturn = "return";
}  // namespace gateway_step

enum class GoneReason : std::uint8_t {
    kSilent = 0,  ///< The session of the source's last writer has ended.
    kHalted = 1,  ///< An operator has halted the source.
};
struct GoneReasonType : sbe::Enum<"GoneReason", GoneReason, sbe::Value<"SILENT", GoneReason::kSilent>,
                            sbe::Value<"HALTED", GoneReason::kHalted>> {};

/// A source has lost all its writers. They may not write again.
struct Gone : sbe::Message<SequencerSchema, "Gone", 3, TermField, IndexField, TimeField, SourceField,
                  EpochField, sbe::Field<"reason", 7, GoneReasonType>> {};

enum class RefusalReason : std::uint8_t {
    kMalformed = 0,  ///< The batch is malformed.
    kTooLong = 1,    ///< The message is longer than the log allows.
    kAway = 2,       ///< The application that answers has no live replica.
    /// The log is full, and cannot be purged before an application takes a snapshot. Only gateways' messages
    /// are refused for this reason.
    kLogFull = 3,
    kShutOut = 4,  ///< An operator has limited the gateway to no messages. It needs level 6 of the log.
};
struct RefusalReasonType
    : sbe::Enum<"RefusalReason", RefusalReason, sbe::Value<"MALFORMED", RefusalReason::kMalformed>,
          sbe::Value<"TOO_LONG", RefusalReason::kTooLong>, sbe::Value<"AWAY", RefusalReason::kAway>,
          sbe::Value<"LOG_FULL", RefusalReason::kLogFull>, sbe::Value<"SHUT_OUT", RefusalReason::kShutOut>> {
};

/// The leader has refused `count` messages of a writer, from the number `sequence` on. They are not in the
/// order, but their sequence numbers are used up.
/// awaited: for RefusalReason::kAway and kLogFull, the name of the application that causes the refusal. An
/// explanation may follow the name (refusal.h).
struct Refused
    : sbe::Message<SequencerSchema, "Refused", 4, TermField, IndexField, TimeField,
          sbe::Field<"sequence", 7, std::uint64_t>, SourceField, sbe::Field<"count", 8, std::uint16_t>,
          EpochField, sbe::Field<"reason", 9, RefusalReasonType>, sbe::Data<"awaited", 10, sbe::VarAscii>> {};

/// Advances the order's time while there are no messages.
struct Tick : sbe::Message<SequencerSchema, "Tick", 5, TermField, IndexField, TimeField> {};

/// The hash of one replica's state after atIndex. Replicas of one version that have different hashes at the
/// same index have diverged. Hashes of different versions are not compared, since their states may differ.
struct StateHash
    : sbe::Message<SequencerSchema, "StateHash", 6, TermField, IndexField, TimeField, SessionField,
          SourceField, sbe::Field<"atIndex", 7, std::uint64_t>, sbe::Field<"hash", 8, std::uint64_t>,
          sbe::Field<"version", 9, std::uint32_t>, sbe::Data<"replica", 10, sbe::VarAscii>> {};

/// Logs a replica's Application::running_hash(), so that the other replicas can compare it with their own
/// (lib/decisions/0093). It needs level 4 of the log.
/// runningHash: the hash of the state after runningIndex.
/// atIndex, hash: 0. Earlier builds read this event as a StateHash, and the zeros make them ignore it.
///
/// If runningIndex is 0 instead, atIndex and hash are those of a StateHash, and the hash is known to come
/// from state_hash() and not from records. Builds up to 0.5.0 ignore that form, which needs no level.
struct RunningStateHash
    : sbe::Message<SequencerSchema, "RunningStateHash", StateHash::kId, TermField, IndexField, TimeField,
          SessionField, SourceField, sbe::Field<"atIndex", 7, std::uint64_t>,
          sbe::Field<"hash", 8, std::uint64_t>, sbe::Field<"version", 9, std::uint32_t>,
          sbe::Field<"runningIndex", 11, std::uint64_t>, sbe::Field<"runningHash", 12, std::uint64_t>,
          sbe::Data<"replica", 10, sbe::VarAscii>> {};

/// A replica reports that it has diverged: its output at atIndex, or its state after atIndex, differs from
/// what the log has for its application.
/// own, logged: the digests of the replica's output or state, and of the log's.
struct Diverged
    : sbe::Message<SequencerSchema, "Diverged", 7, TermField, IndexField, TimeField, SessionField,
          SourceField, sbe::Field<"atIndex", 7, std::uint64_t>, sbe::Field<"own", 8, std::uint64_t>,
          sbe::Field<"logged", 9, std::uint64_t>, sbe::Data<"replica", 10, sbe::VarAscii>> {};

/// A replica has stored its state after atIndex. Its next start uses that snapshot, and needs the log from
/// `position` on.
struct Snapshot : sbe::Message<SequencerSchema, "Snapshot", 8, TermField, IndexField, TimeField, SessionField,
                      SourceField, sbe::Field<"atIndex", 7, std::uint64_t>,
                      sbe::Field<"position", 8, std::int64_t>, sbe::Data<"replica", 9, sbe::VarAscii>> {};

enum class ControlVerb : std::uint8_t {
    kHalt = 0,          ///< Ends the source's writers. The source may be opened again.
    kPromote = 1,       ///< A standby starts to write.
    kSnapshot = 2,      ///< A replica takes a snapshot now.
    kContinue = 3,      ///< Releases an application that is held because its replicas differ.
    kRetire = 4,        ///< Halts a name, and ends its claims.
    kDropSnapshot = 5,  ///< Withdraws a snapshot.
    kSwitch = 6,        ///< Makes a version active.
    kPlanSwitch = 7,    ///< Changes nothing, and tells how kSwitch would proceed.
    kCancelSwitch = 8,  ///< Ends an open hand-over.
    kSkip = 9,          ///< Skips a message.
    kPlanChecks = 10,   ///< Changes nothing, and tells what a hand-over would not check.
    kLimit = 11,        ///< Limits the rate of a gateway or a tenant.
};
/// The rate that removes a limit, and the highest rate of one.  units: messages a second
inline constexpr std::int64_t kNoLimit = -1;
inline constexpr std::int64_t kLimitMax = 1'000'000'000;

/// Whether the verb can appear in an Instruction.
[[nodiscard]] constexpr bool is_instruction(ControlVerb verb) {
    return verb == ControlVerb::kPromote || verb == ControlVerb::kSnapshot || verb == ControlVerb::kContinue;
}
struct ControlVerbType
    : sbe::Enum<"ControlVerb", ControlVerb, sbe::Value<"HALT", ControlVerb::kHalt>,
          sbe::Value<"PROMOTE", ControlVerb::kPromote>, sbe::Value<"SNAPSHOT", ControlVerb::kSnapshot>,
          sbe::Value<"CONTINUE", ControlVerb::kContinue>, sbe::Value<"RETIRE", ControlVerb::kRetire>,
          sbe::Value<"DROP_SNAPSHOT", ControlVerb::kDropSnapshot>, sbe::Value<"SWITCH", ControlVerb::kSwitch>,
          sbe::Value<"PLAN_SWITCH", ControlVerb::kPlanSwitch>,
          sbe::Value<"CANCEL_SWITCH", ControlVerb::kCancelSwitch>, sbe::Value<"SKIP", ControlVerb::kSkip>,
          sbe::Value<"PLAN_CHECKS", ControlVerb::kPlanChecks>, sbe::Value<"LIMIT", ControlVerb::kLimit>> {};

/// An operator's command, logged so that replicas can act on it: promote a standby, take a snapshot, or
/// release a held application. Only live replicas act on it, so a replica that replays the log does not
/// repeat old commands.
/// application: the name under which the application's replicas write.
/// replica: the name of the replica that must act, or empty for every replica.
struct Instruction : sbe::Message<SequencerSchema, "Instruction", 9, TermField, IndexField, TimeField,
                         sbe::Field<"verb", 7, ControlVerbType>, sbe::Data<"application", 8, sbe::VarAscii>,
                         sbe::Data<"replica", 9, sbe::VarAscii>> {};

/// All events of the log, sorted by template id.
using LogEvents =
    sbe::Messages<Batch, Opened, Gone, Refused, Tick, StateHash, Diverged, Snapshot, Instruction>;

// ---- from a writer to the leader, in addition to the events above

/// A batch on its way to the leader. Its messages follow these fields (batch.h).
///
/// It has the template id and the length of Batch, so the leader turns it into a Batch by overwriting the
/// first four fields with term, index and time. Writers send only BatchRequest, and the log holds only Batch.
///
/// The first three fields let the leader check that a replica's earlier outputs match those in the order
/// (group_copies.h). Gateways and earlier builds leave them 0.
/// firstUncompared: the number of the replica's first output that it has not yet compared with the order.
/// sumBefore: the checksum of the replica's outputs from firstUncompared to the start of the batch.
/// sumAfter: the same checksum, up to the end of the batch.
struct BatchRequest
    : sbe::Message<SequencerSchema, "BatchRequest", Batch::kId,
          sbe::Field<"firstUncompared", 1, std::uint64_t>, sbe::Field<"sumBefore", 2, std::uint32_t>,
          sbe::Field<"sumAfter", 3, std::uint32_t>, SessionField, sbe::Field<"sequence", 7, std::uint64_t>,
          sbe::Field<"cause", 8, std::uint64_t>, SourceField, sbe::Field<"count", 9, std::uint16_t>,
          EpochField> {};

/// A replica tells the leader how far it has come.
/// applied: the last index that the replica has handled.
/// deadline: when its earliest timer is due, or 0 if it has no timer.
struct Report : sbe::Message<SequencerSchema, "Report", 20, SessionField, SourceField,
                    sbe::Field<"applied", 7, std::uint64_t>, sbe::Field<"deadline", 8, std::int64_t>> {};

/// Asks any member to publish the committed log from `position` on, to this channel and with this session id.
struct ReplayRequest
    : sbe::Message<SequencerSchema, "ReplayRequest", 21, sbe::Field<"position", 1, std::int64_t>,
          sbe::Field<"sessionId", 2, std::int32_t>, sbe::Data<"channel", 3, sbe::VarAscii>> {};

/// Asks the member to stop the replay that a ReplayRequest has started.
struct ReplayStop
    : sbe::Message<SequencerSchema, "ReplayStop", 22, sbe::Field<"sessionId", 1, std::int32_t>> {};

/// An operator's command (`verb`) about the source `name`. Members accept it only from configured admins.
/// timeout: how many nanoseconds the operator waits for replicas.
/// replica: the verb's argument, which leader/control/operator_wire.h encodes.
struct ControlRequest : sbe::Message<SequencerSchema, "ControlRequest", 23, SessionField,
                            sbe::Field<"correlationId", 7, std::int64_t>,
                            sbe::Field<"timeout", 8, std::int64_t>, sbe::Field<"verb", 9, ControlVerbType>,
                            sbe::Data<"name", 10, sbe::VarAscii>, sbe::Data<"replica", 11, sbe::VarAscii>> {};

// The next two messages are only for display: the leader bases no decision on them.

/// The version of the application that a writing replica runs.
struct ReplicaVersion : sbe::Message<SequencerSchema, "ReplicaVersion", 24, SessionField, SourceField,
                            sbe::Field<"version", 7, std::uint32_t>> {};

/// A standby announces itself. It sends this to every member, without a session.
/// applied: the last index that it has handled. It is 0 while the standby catches up, and after it has
/// diverged.
struct Standby : sbe::Message<SequencerSchema, "Standby", 25, sbe::Field<"applied", 1, std::uint64_t>,
                     sbe::Field<"version", 2, std::uint32_t>, sbe::Data<"application", 3, sbe::VarAscii>,
                     sbe::Data<"replica", 4, sbe::VarAscii>> {};

/// A replica could not take or store its snapshot at this log position. The leader passes the reason to the
/// operator who waits for the snapshot.
struct SnapshotFailed : sbe::Message<SequencerSchema, "SnapshotFailed", 26, SessionField, SourceField,
                            sbe::Field<"position", 7, std::int64_t>, sbe::Data<"reason", 8, sbe::VarUtf8>> {};
/// The longest reason for a failed snapshot. A longer one is truncated.
/// units: bytes
inline constexpr std::size_t kSnapshotReasonMax = 240;

/// A replica tells the leader which version it acts as, so that the leader takes outputs only from the active
/// version. A replica sends this to each leader before its first batch.
/// position: the replica has followed its application's switches and skips up to this log position.
struct ActsAs : sbe::Message<SequencerSchema, "ActsAs", 27, SessionField, SourceField,
                    sbe::Field<"position", 7, std::int64_t>, sbe::Field<"version", 8, std::uint32_t>> {};

/// A gateway names the one application that it writes to. It appends this to its first Opened, in the same
/// message. The leader does not log it.
/// application: the application's name. Empty means the cluster's only application.
/// needsFreeName: any value but 0 asks the leader to deny the opening if a gateway of the same name is
/// connected. With kPicksName, the leader first replaces the name NAME-n by the lowest free one.
/// afterEpoch: the last epoch of a gateway that reopens, or 0. If another gateway has opened the name since
/// that epoch, the leader denies the opening.
/// historyHigh, historyLow: afterEpoch's history. If the cluster's differs, the leader denies the opening.
struct OpenFor
    : sbe::Message<SequencerSchema, "OpenFor", 28, sbe::Field<"historyHigh", 2, std::uint64_t>,
          sbe::Field<"historyLow", 3, std::uint64_t>, sbe::Field<"afterEpoch", 4, std::uint32_t>,
          sbe::Field<"needsFreeName", 5, std::uint8_t>, sbe::Data<"application", 1, sbe::VarAscii>> {};
inline constexpr std::uint8_t kPicksName = 2;

/// Names the application that a gateway writes to. The leader sends this in answer to an OpenFor, before the
/// OpenAnswer. An idle gateway sends it to the leader periodically, for display in the status.
/// application: the source id of the application that the gateway writes to.
/// source: the gateway's id. The leader's answer leaves it unset.
/// mayReopen: always 1; gateways of 0.5.0 read it.
struct Recipient
    : sbe::Message<SequencerSchema, "Recipient", 29, SessionField, SourceField,
          sbe::Field<"application", 7, std::uint16_t>, sbe::Field<"mayReopen", 8, std::uint8_t>> {};
/// A longer form of Recipient, in which a writer also reports facts for the status.
/// lacksFrom: normally 0. When a gateway's feed has been silent for a long time, this is the first index that
/// the gateway has not received.
/// placement: the writer's kind of port, its processor core, and whether it busy-spins, encoded as in
/// layout/placement.h. It is 0 if the writer does not report them.
struct RecipientAndState
    : sbe::Message<SequencerSchema, "RecipientAndState", Recipient::kId, SessionField, SourceField,
          sbe::Field<"application", 7, std::uint16_t>, sbe::Field<"mayReopen", 8, std::uint8_t>,
          sbe::Field<"lacksFrom", 9, std::uint64_t>, sbe::Field<"placement", 10, std::int32_t>> {};
/// A longer form of ActsAs, whose knowsRepairs is always 1; leaders of 0.5.0 read it.
struct ActsAsWithRepairs
    : sbe::Message<SequencerSchema, "ActsAsWithRepairs", ActsAs::kId, SessionField, SourceField,
          sbe::Field<"position", 7, std::int64_t>, sbe::Field<"version", 8, std::uint32_t>,
          sbe::Field<"knowsRepairs", 9, std::uint8_t>> {};

// ---- from the leader to a writer

/// The answer to a ControlRequest.
/// refusal: despite its name, any outcome of the command, as leader/control/operator_wire.h encodes it.
struct ControlAnswer
    : sbe::Message<SequencerSchema, "ControlAnswer", 42, SessionField,
          sbe::Field<"correlationId", 7, std::int64_t>, sbe::Data<"refusal", 8, sbe::VarUtf8>> {};

/// Tells a writer that its opening (openId) is committed, and gives it its source id and its epoch.
/// sequence: the number of the source's last message that the order has in this epoch.
/// previous, previousIndex: the number and the index of the source's last message in the previous epoch.
/// index: the opening's index.
/// position: the log's position before the opening.
struct OpenAnswer
    : sbe::Message<SequencerSchema, "OpenAnswer", 40, SessionField, sbe::Field<"openId", 7, std::uint64_t>,
          SourceField, EpochField, sbe::Field<"sequence", 8, std::uint64_t>,
          sbe::Field<"previous", 9, std::uint64_t>, sbe::Field<"previousIndex", 10, std::uint64_t>,
          sbe::Field<"index", 11, std::uint64_t>, sbe::Field<"position", 12, std::int64_t>> {};

/// Tells a gateway the cluster's history and the leader's term, which the gateway records in its bookmarks.
/// This message precedes the OpenAnswer.
struct OpenHistory : sbe::Message<SequencerSchema, "OpenHistory", 45, SessionField,
                         sbe::Field<"openId", 7, std::uint64_t>, sbe::Field<"historyHigh", 8, std::uint64_t>,
                         sbe::Field<"historyLow", 9, std::uint64_t>, sbe::Field<"term", 10, std::int64_t>> {};

enum class DenialCause : std::uint8_t {
    kFenced = 0,        ///< A newer gateway has opened the name.
    kHalted = 1,        ///< An operator has halted this gateway.
    kGone = 2,          ///< The log says that this gateway is gone.
    kNameTaken = 3,     ///< Another writer has the name, or there is no room for another name.
    kOtherHistory = 4,  ///< The epoch that an OpenFor names belongs to another history.
    kTooEarly = 5,      ///< An OpenFor has arrived before the cluster has any application.
};
struct DenialCauseType
    : sbe::Enum<"DenialCause", DenialCause, sbe::Value<"FENCED", DenialCause::kFenced>,
          sbe::Value<"HALTED", DenialCause::kHalted>, sbe::Value<"GONE", DenialCause::kGone>,
          sbe::Value<"NAME_TAKEN", DenialCause::kNameTaken>,
          sbe::Value<"OTHER_HISTORY", DenialCause::kOtherHistory>,
          sbe::Value<"TOO_EARLY", DenialCause::kTooEarly>> {};

/// Precedes an OpenRefusal, and gives its reason in a form that programs can test.
struct Denial : sbe::Message<SequencerSchema, "Denial", 44, SessionField,
                    sbe::Field<"openId", 7, std::uint64_t>, sbe::Field<"cause", 8, DenialCauseType>> {};

/// The opening is refused, or the writer has lost the source. Retrying does not help.
/// reason: one line for the user.
struct OpenRefusal : sbe::Message<SequencerSchema, "OpenRefusal", 43, SessionField,
                         sbe::Field<"openId", 7, std::uint64_t>, sbe::Data<"reason", 8, sbe::VarUtf8>> {};

/// Acknowledges a writer's messages.
/// next: the sequence number that the leader expects next. It may go down after a change of leader.
/// sequenced: all messages up to this number are committed.
/// epoch: the source's current epoch. A writer with an older one has been fenced.
struct Progress
    : sbe::Message<SequencerSchema, "Progress", 41, TermField, SessionField, SourceField, EpochField,
          sbe::Field<"next", 7, std::uint64_t>, sbe::Field<"sequenced", 8, std::uint64_t>> {};

/// Why the leader has lately left a writer's messages in their stream.
enum class Hold : std::uint8_t {
    kNone = 0,
    kOther = 1,       ///< The application is away, the log is full, or the like.
    kOverloaded = 2,  ///< The application's queue is full.
    kLimited = 3,     ///< The gateway has reached an operator's limit.
};
struct HoldType : sbe::Enum<"Hold", Hold, sbe::Value<"NONE", Hold::kNone>, sbe::Value<"OTHER", Hold::kOther>,
                      sbe::Value<"OVERLOADED", Hold::kOverloaded>, sbe::Value<"LIMITED", Hold::kLimited>> {};

/// A longer form of Progress, which also describes the queue of the gateway's application. share: the
/// gateway's equal part of that queue, in messages. It is 0 if the queue has no limit. wait: the microseconds
/// from the leader to the answer. application: its name, only with Hold::kOverloaded.
struct ProgressAndQueue
    : sbe::Message<SequencerSchema, "ProgressAndQueue", Progress::kId, TermField, SessionField, SourceField,
          EpochField, sbe::Field<"next", 7, std::uint64_t>, sbe::Field<"sequenced", 8, std::uint64_t>,
          sbe::Field<"share", 9, std::uint32_t>, sbe::Field<"wait", 10, std::uint32_t>,
          sbe::Field<"hold", 11, HoldType>, sbe::Data<"application", 12, sbe::VarAscii>> {};

}  // namespace fulmar::sequencer
