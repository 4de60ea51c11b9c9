/// What a sequencer's log holds, and what its writers and the leader say to each other about it.
///
/// Each event of the log begins with the term of the leader that wrote it, its index and its time. A writer
/// sends an event with those three fields empty, and the leader fills them in. A batch is the exception: it
/// travels to the leader as a BatchRequest. The cluster's own messages are in the same log and have no index.
/// threads: values.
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
/// 1, 2, 3 ... through the whole log. A batch has the index of its first message.
using IndexField = sbe::Field<"index", 2, std::uint64_t>;
/// Nanoseconds since 1970, greater than that of any index before.
using TimeField = sbe::Field<"time", 3, std::int64_t>;
/// A writer's number; the log gives it to a name.
using SourceField = sbe::Field<"source", 4, std::uint16_t>;
using EpochField = sbe::Field<"epoch", 5, std::uint32_t>;
/// Of the writer's connection to the cluster.
using SessionField = sbe::Field<"clusterSessionId", 6, std::int64_t>;

// ---- events of the log

/// Messages of one writer, which follow the block (batch.h). sequence: of the first in this epoch, from 1 on.
/// cause: the lowest index that these messages answer; 0: they answer nothing.
struct Batch : sbe::Message<SequencerSchema, "Batch", 1, TermField, IndexField, TimeField,
                   sbe::Field<"sequence", 7, std::uint64_t>, sbe::Field<"cause", 8, std::uint64_t>,
                   SourceField, sbe::Field<"count", 9, std::uint16_t>, EpochField> {};

enum class SourceKind : std::uint8_t {
    kGateway = 0,  ///< one at a time: a new one fences the one before
    kGroup = 1,    ///< replicas of one application, which all write the same
};
struct SourceKindType : sbe::Enum<"SourceKind", SourceKind, sbe::Value<"GATEWAY", SourceKind::kGateway>,
                            sbe::Value<"GROUP", SourceKind::kGroup>> {};

/// A writer came. openId: random, the same in each repetition of one request. source and epoch: the log gives
/// them when this is applied (order.h), so that a writer leaves them 0 and so does the leader.
struct Opened : sbe::Message<SequencerSchema, "Opened", 2, TermField, IndexField, TimeField, SessionField,
                    sbe::Field<"openId", 7, std::uint64_t>, sbe::Field<"kind", 8, SourceKindType>,
                    sbe::Data<"name", 9, sbe::VarAscii>, sbe::Data<"replica", 10, sbe::VarAscii>> {};

/// A gateway has no replica, so that field of its Opened says which step of opening this is. Earlier builds
/// leave the field empty, and ignore it. Their openings count at once.
namespace gateway_step {
/// open() may still fail. Without kConfirm or a message, the next gateway is told of the epoch before.
inline constexpr std::string_view kTrial = "trial";
/// open() succeeds, so this epoch is the next gateway's previous one.
inline constexpr std::string_view kConfirm = "confirm";
/// An open gateway has a new connection. The leader refuses this if it would begin another epoch.
inline constexpr std::string_view kReturn = "return";
}  // namespace gateway_step

enum class GoneReason : std::uint8_t {
    kSilent = 0,  ///< the connection of its last writer has ended
    kHalted = 1,  ///< an operator has ended it
};
struct GoneReasonType : sbe::Enum<"GoneReason", GoneReason, sbe::Value<"SILENT", GoneReason::kSilent>,
                            sbe::Value<"HALTED", GoneReason::kHalted>> {};

/// A source has no writer any more. Those that it had may not write again.
struct Gone : sbe::Message<SequencerSchema, "Gone", 3, TermField, IndexField, TimeField, SourceField,
                  EpochField, sbe::Field<"reason", 7, GoneReasonType>> {};

enum class RefusalReason : std::uint8_t {
    kMalformed = 0,  ///< a batch is not made as it must be
    kTooLong = 1,    ///< the log takes no message of that length
    kAway = 2,       ///< the application that answers has no replica that lives
};
struct RefusalReasonType
    : sbe::Enum<"RefusalReason", RefusalReason, sbe::Value<"MALFORMED", RefusalReason::kMalformed>,
          sbe::Value<"TOO_LONG", RefusalReason::kTooLong>, sbe::Value<"AWAY", RefusalReason::kAway>> {};

/// Messages of a writer that are not in the order. They use up their numbers. awaited: the application that
/// is away, where that is the reason.
struct Refused
    : sbe::Message<SequencerSchema, "Refused", 4, TermField, IndexField, TimeField,
          sbe::Field<"sequence", 7, std::uint64_t>, SourceField, sbe::Field<"count", 8, std::uint16_t>,
          EpochField, sbe::Field<"reason", 9, RefusalReasonType>, sbe::Data<"awaited", 10, sbe::VarAscii>> {};

/// Time has passed, and somebody waits for it.
struct Tick : sbe::Message<SequencerSchema, "Tick", 5, TermField, IndexField, TimeField> {};

/// One replica's state behind an index. Equal at equal indexes, or they have diverged; another version of the
/// application may have another state.
struct StateHash
    : sbe::Message<SequencerSchema, "StateHash", 6, TermField, IndexField, TimeField, SessionField,
          SourceField, sbe::Field<"atIndex", 7, std::uint64_t>, sbe::Field<"hash", 8, std::uint64_t>,
          sbe::Field<"version", 9, std::uint32_t>, sbe::Data<"replica", 10, sbe::VarAscii>> {};

/// A replica computed something else than the log has of its group.
struct Diverged
    : sbe::Message<SequencerSchema, "Diverged", 7, TermField, IndexField, TimeField, SessionField,
          SourceField, sbe::Field<"atIndex", 7, std::uint64_t>, sbe::Field<"own", 8, std::uint64_t>,
          sbe::Field<"logged", 9, std::uint64_t>, sbe::Data<"replica", 10, sbe::VarAscii>> {};

/// A replica begins with its state behind atIndex the next time it starts, and needs the log from `position`
/// on.
struct Snapshot : sbe::Message<SequencerSchema, "Snapshot", 8, TermField, IndexField, TimeField, SessionField,
                      SourceField, sbe::Field<"atIndex", 7, std::uint64_t>,
                      sbe::Field<"position", 8, std::int64_t>, sbe::Data<"replica", 9, sbe::VarAscii>> {};

enum class ControlVerb : std::uint8_t {
    kHalt = 0,      ///< the source's writers end; it may be opened again
    kPromote = 1,   ///< a standby writes from now on
    kSnapshot = 2,  ///< a replica takes a snapshot now
    kContinue = 3,  ///< an application goes on, of which too many replicas differ from the order
};
struct ControlVerbType
    : sbe::Enum<"ControlVerb", ControlVerb, sbe::Value<"HALT", ControlVerb::kHalt>,
          sbe::Value<"PROMOTE", ControlVerb::kPromote>, sbe::Value<"SNAPSHOT", ControlVerb::kSnapshot>,
          sbe::Value<"CONTINUE", ControlVerb::kContinue>> {};

/// An operator promotes a replica, has it take a snapshot, or lets an application go on. A replica does so
/// when it reads this at the log's end. application: the name under which its replicas write. replica: empty:
/// each one.
struct Instruction : sbe::Message<SequencerSchema, "Instruction", 9, TermField, IndexField, TimeField,
                         sbe::Field<"verb", 7, ControlVerbType>, sbe::Data<"application", 8, sbe::VarAscii>,
                         sbe::Data<"replica", 9, sbe::VarAscii>> {};

/// In the order of their template ids.
using LogEvents =
    sbe::Messages<Batch, Opened, Gone, Refused, Tick, StateHash, Diverged, Snapshot, Instruction>;

// ---- writer to leader, besides the above

/// A batch on its way to the leader. Its messages follow the block (batch.h).
///
/// It shares its template id and its length with Batch, so the direction tells the two apart: writers send
/// only this one, and the log holds only Batch. The leader turns it into a Batch by overwriting the first
/// four fields with term, index and time.
///
/// A replica uses the first three fields to show that the batch continues what the order has from its group
/// (group_copies.h). Gateways and earlier builds leave them 0.
/// firstUncompared: the first message that the replica has not yet compared with the order.
/// sumBefore, sumAfter: the checksum of its messages from that one to the start and to the end of the batch.
struct BatchRequest
    : sbe::Message<SequencerSchema, "BatchRequest", Batch::kId,
          sbe::Field<"firstUncompared", 1, std::uint64_t>, sbe::Field<"sumBefore", 2, std::uint32_t>,
          sbe::Field<"sumAfter", 3, std::uint32_t>, SessionField, sbe::Field<"sequence", 7, std::uint64_t>,
          sbe::Field<"cause", 8, std::uint64_t>, SourceField, sbe::Field<"count", 9, std::uint16_t>,
          EpochField> {};

/// How far a replica has come. deadline: of its earliest timer; 0: it has none.
struct Report : sbe::Message<SequencerSchema, "Report", 20, SessionField, SourceField,
                    sbe::Field<"applied", 7, std::uint64_t>, sbe::Field<"deadline", 8, std::int64_t>> {};

/// To any member: publish the committed log from `position` on to this channel, with this session id.
struct ReplayRequest
    : sbe::Message<SequencerSchema, "ReplayRequest", 21, sbe::Field<"position", 1, std::int64_t>,
          sbe::Field<"sessionId", 2, std::int32_t>, sbe::Data<"channel", 3, sbe::VarAscii>> {};

/// To the same: that is enough.
struct ReplayStop
    : sbe::Message<SequencerSchema, "ReplayStop", 22, sbe::Field<"sessionId", 1, std::int32_t>> {};

/// An operator's command about a source. Members obey those whom their configuration calls admins.
/// timeout: nanoseconds that the operator waits for replicas. replica: the one that is meant; empty: each
/// one.
struct ControlRequest : sbe::Message<SequencerSchema, "ControlRequest", 23, SessionField,
                            sbe::Field<"correlationId", 7, std::int64_t>,
                            sbe::Field<"timeout", 8, std::int64_t>, sbe::Field<"verb", 9, ControlVerbType>,
                            sbe::Data<"name", 10, sbe::VarAscii>, sbe::Data<"replica", 11, sbe::VarAscii>> {};

// The leader only shows what the next two say, and decides nothing by it. Earlier builds ignore them.

/// The version of the application that a writing replica runs.
struct ReplicaVersion : sbe::Message<SequencerSchema, "ReplicaVersion", 24, SessionField, SourceField,
                            sbe::Field<"version", 7, std::uint32_t>> {};

/// To every member, and without a session: a standby runs. applied: the last index that it has handled; 0
/// while it catches up, and after it has diverged.
struct Standby : sbe::Message<SequencerSchema, "Standby", 25, sbe::Field<"applied", 1, std::uint64_t>,
                     sbe::Field<"version", 2, std::uint32_t>, sbe::Data<"application", 3, sbe::VarAscii>,
                     sbe::Data<"replica", 4, sbe::VarAscii>> {};

// ---- leader to writer

/// refusal: why it is not done, one line; empty: it is done.
struct ControlAnswer
    : sbe::Message<SequencerSchema, "ControlAnswer", 42, SessionField,
          sbe::Field<"correlationId", 7, std::int64_t>, sbe::Data<"refusal", 8, sbe::VarUtf8>> {};

/// The log has the opening: from now on this source writes in this epoch. sequence: the last of its own that
/// the order has in this epoch. previous, previousIndex: the last one in the epoch before, and where.
/// index: of the opening. position: of the log, before it.
struct OpenAnswer
    : sbe::Message<SequencerSchema, "OpenAnswer", 40, SessionField, sbe::Field<"openId", 7, std::uint64_t>,
          SourceField, EpochField, sbe::Field<"sequence", 8, std::uint64_t>,
          sbe::Field<"previous", 9, std::uint64_t>, sbe::Field<"previousIndex", 10, std::uint64_t>,
          sbe::Field<"index", 11, std::uint64_t>, sbe::Field<"position", 12, std::int64_t>> {};

enum class DenialCause : std::uint8_t {
    kFenced = 0,     ///< a newer gateway has opened the name
    kHalted = 1,     ///< an operator has ended this gateway
    kGone = 2,       ///< the log says that this gateway is gone
    kNameTaken = 3,  ///< by a newer replica, another kind of source, or another principal
};
struct DenialCauseType
    : sbe::Enum<"DenialCause", DenialCause, sbe::Value<"FENCED", DenialCause::kFenced>,
          sbe::Value<"HALTED", DenialCause::kHalted>, sbe::Value<"GONE", DenialCause::kGone>,
          sbe::Value<"NAME_TAKEN", DenialCause::kNameTaken>> {};

/// It precedes an OpenRefusal, and tells a program what that one tells a person.
struct Denial : sbe::Message<SequencerSchema, "Denial", 44, SessionField,
                    sbe::Field<"openId", 7, std::uint64_t>, sbe::Field<"cause", 8, DenialCauseType>> {};

/// The source is not opened, or no longer, and asking again does not help. reason: one line.
struct OpenRefusal : sbe::Message<SequencerSchema, "OpenRefusal", 43, SessionField,
                         sbe::Field<"openId", 7, std::uint64_t>, sbe::Data<"reason", 8, sbe::VarUtf8>> {};

/// next: the number from which on the leader takes the writer's messages; it may fall back when another
/// leads. sequenced: all up to that are in the order for good. epoch: the present one; a writer of an older
/// one has been fenced.
struct Progress
    : sbe::Message<SequencerSchema, "Progress", 41, TermField, SessionField, SourceField, EpochField,
          sbe::Field<"next", 7, std::uint64_t>, sbe::Field<"sequenced", 8, std::uint64_t>> {};

}  // namespace fulmar::sequencer
