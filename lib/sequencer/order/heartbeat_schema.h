/// The wire form of a replica's heartbeat and of the leader's answer. heartbeat.h has them as structs, and
/// explains the fields.
///
/// A heartbeat is an AttendRequest (ReplicaHeartbeat), and its answer is an AttendResponse (HeartbeatAnswer).
/// Later releases append further messages to each, which older receivers ignore.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "sequencer/order/keeping_schema.h"

namespace fulmar::sequencer {

struct AttendSchema : sbe::Schema<"fulmar.sequencer.attend", 7116, 1,
                          sbe::Description<"What replicas tell a sequencer's leader, and its answers.">> {};

struct AttendRequest
    : sbe::Message<AttendSchema, "AttendRequest", 1, sbe::Field<"instance", 1, std::uint64_t>,
          sbe::Field<"applied", 2, std::uint64_t>, sbe::Field<"needsFrom", 3, std::int64_t>,
          sbe::Field<"divergedAt", 6, std::uint64_t>, sbe::Field<"finishedAsk", 7, std::uint64_t>,
          ApplicationField, VersionField, sbe::Field<"role", 8, ReplicaRoleType>,
          sbe::Field<"startsNow", 9, std::uint8_t>, sbe::Field<"fromStart", 10, std::uint8_t>,
          sbe::Field<"hasBegun", 11, std::uint8_t>, sbe::Field<"isLive", 12, std::uint8_t>,
          sbe::Field<"isTaking", 13, std::uint8_t>, sbe::Field<"isStub", 14, std::uint8_t>,
          sbe::Data<"name", 15, sbe::VarAscii>, sbe::Data<"replica", 16, sbe::VarAscii>,
          sbe::Data<"failure", 17, sbe::VarUtf8>> {};

enum class Standing : std::uint8_t {
    kRegistered = 0,
    kFirstLevel = 1,  ///< A canary's application has never registered, or a leader of 0.5.0 is at level 1.
    kRetired = 2,     ///< An operator has retired the application. Nothing else in the answer is set.
    /// The new application cannot begin at its first index. Only `first` is set, to the oldest place. Only a
    /// replica that has sent `needsFirst` gets this answer.
    kPurged = 3,
};
struct StandingType
    : sbe::Enum<"Standing", Standing, sbe::Value<"REGISTERED", Standing::kRegistered>,
          sbe::Value<"FIRST_LEVEL", Standing::kFirstLevel>, sbe::Value<"RETIRED", Standing::kRetired>,
          sbe::Value<"PURGED", Standing::kPurged>> {};

template <class... Fields>
using AttendSnapshotsWith = sbe::Group<"snapshots", 20, Fields...>;

struct AttendResponse
    : sbe::Message<AttendSchema, "AttendResponse", 2, sbe::Field<"firstPosition", 1, std::int64_t>,
          sbe::Field<"firstIndex", 2, std::uint64_t>, sbe::Field<"firstTime", 3, std::int64_t>,
          sbe::Field<"presentHigh", 5, std::uint64_t>, sbe::Field<"presentLow", 6, std::uint64_t>,
          sbe::Field<"ask", 7, std::uint64_t>, sbe::Field<"askIndex", 8, std::uint64_t>,
          sbe::Field<"withdrawnAt", 9, std::uint64_t>, sbe::Field<"logBegin", 10, std::int64_t>,
          sbe::Field<"applicationId", 4, std::uint32_t>, sbe::Field<"standing", 11, StandingType>,
          sbe::Field<"isForbidden", 12, std::uint8_t>, WithSnapshotFields<AttendSnapshotsWith>> {};

/// The part of a heartbeat about switches and skips: which versions the replica can act as, and where its
/// application has thrown (BuildReport in heartbeat.h). It follows the AttendRequest.
struct AttendBuild
    : sbe::Message<AttendSchema, "AttendBuild", 4, sbe::Field<"threwAt", 1, std::uint64_t>,
          sbe::Field<"outputsBefore", 2, std::uint64_t>, sbe::Field<"failedHandOver", 3, std::int64_t>,
          sbe::Field<"oldest", 4, std::uint32_t>, sbe::Field<"newest", 5, std::uint32_t>,
          sbe::Field<"awaitsSwitch", 6, std::uint8_t>, sbe::Field<"lacksSnapshot", 7, std::uint8_t>,
          sbe::Field<"isOptional", 8, std::uint8_t>, sbe::Data<"failure", 9, sbe::VarUtf8>> {};

/// Extends a heartbeat with the history and the position that the replica has read. It follows the
/// AttendBuild.
struct AttendTrace
    : sbe::Message<AttendSchema, "AttendTrace", 6, sbe::Field<"historyHigh", 1, std::uint64_t>,
          sbe::Field<"historyLow", 2, std::uint64_t>, sbe::Field<"position", 3, std::int64_t>> {};

/// The part of a heartbeat that helps to repair a faulty application, such as where the replica is parked.
/// BuildReport in heartbeat.h explains the fields. The message follows the AttendTrace.
/// parkedPosition, parkedIndex, parkedTime: where the replica is parked. If it is not, the position is -1.
struct AttendRepairs
    : sbe::Message<AttendSchema, "AttendRepairs", 7, sbe::Field<"parkedPosition", 1, std::int64_t>,
          sbe::Field<"parkedIndex", 2, std::uint64_t>, sbe::Field<"parkedTime", 3, std::int64_t>,
          sbe::Field<"checksSnapshots", 4, std::uint8_t>, sbe::Field<"isOverruled", 5, std::uint8_t>,
          sbe::Field<"begunAt", 6, std::uint64_t>, sbe::Field<"doubtedFrom", 7, std::uint64_t>,
          sbe::Field<"lastKept", 8, std::uint64_t>> {};

/// Says where and how the application's code has failed (fault.h). It follows an AttendRepairs or a
/// HangReport, and is left out if nothing has failed.
struct AttendFault : sbe::Message<AttendSchema, "AttendFault", 8, sbe::Field<"index", 1, std::uint64_t>,
                         sbe::Field<"timer", 2, std::uint64_t>, sbe::Field<"outputsBefore", 3, std::uint64_t>,
                         sbe::Field<"process", 4, std::uint32_t>, sbe::Field<"callback", 5, std::uint8_t>,
                         sbe::Field<"hasDied", 6, std::uint8_t>, sbe::Field<"wasRetried", 7, std::uint8_t>,
                         sbe::Field<"canRetry", 8, std::uint8_t>, sbe::Data<"text", 9, sbe::VarUtf8>> {};

template <sbe::Name name, std::uint16_t id>
using AttendDoubts =
    sbe::Group<name, id, sbe::Field<"index", 1, std::uint64_t>, sbe::Field<"stateHash", 2, std::uint64_t>,
        sbe::Field<"shownAt", 3, std::uint64_t>, sbe::Field<"isOutvoted", 4, std::uint8_t>>;
/// Extends a heartbeat or an answer with the snapshots in doubt, and with the vote in a hand-over: the
/// outgoing replicas each report the hash of their state, and the majority's hash wins.
/// In a heartbeat it follows the AttendRepairs and any AttendFault. In an answer it follows the AttendLevel.
/// handOver: the log position of the hand-over that votedHash belongs to, or -1 if there is no hash.
/// votedHash: in a heartbeat, the replica's hash; in an answer, the majority's.
/// tie: 0 unless a vote was tied. Then it is the vote's index in a heartbeat, and its position in an answer.
/// doubts: the snapshots whose state may be wrong.
/// unagreed: the snapshots that the replica has taken since its state last matched another replica's.
struct AttendStates : sbe::Message<AttendSchema, "AttendStates", 14, sbe::Field<"handOver", 5, std::int64_t>,
                          sbe::Field<"votedHash", 6, std::uint64_t>, sbe::Field<"tie", 9, std::uint64_t>,
                          AttendDoubts<"doubts", 7>, AttendDoubts<"unagreed", 8>> {};

/// Extends a heartbeat with the member whose driver the replica uses. It follows the AttendStates, and is
/// left out if that driver has no member.
struct AttendMember : sbe::Message<AttendSchema, "AttendMember", 15, sbe::Field<"member", 1, std::int32_t>> {
};

/// Extends a heartbeat with a RestartReport (heartbeat.h). It follows the AttendStates and any AttendMember.
struct AttendRestart
    : sbe::Message<AttendSchema, "AttendRestart", 16, sbe::Field<"work", 1, std::int64_t>,
          sbe::Field<"pause", 2, std::int64_t>, sbe::Field<"quickSnapshots", 3, std::uint8_t>> {};

/// Extends a heartbeat with ReplicaHeartbeat::quick_start and ::names_its_hash (heartbeat.h). It follows the
/// AttendRestart, and is left out if both are 0.
struct AttendSnapshots
    : sbe::Message<AttendSchema, "AttendSnapshots", 20, sbe::Field<"quickStart", 1, std::uint64_t>,
          sbe::Field<"namesItsHash", 2, std::uint8_t>> {};

/// Extends a heartbeat with a ProgramReport (heartbeat.h). It follows the AttendStates, and any AttendMember,
/// AttendRestart and AttendSnapshots.
struct AttendProgram
    : sbe::Message<AttendSchema, "AttendProgram", 21, sbe::Field<"program", 1, std::uint64_t>,
          sbe::Field<"needsFirst", 2, std::uint8_t>> {};

/// Extends an answer if the replica is to take a snapshot for its folder now. It follows the AttendStates.
struct AttendQuickSnapshot
    : sbe::Message<AttendSchema, "AttendQuickSnapshot", 17, sbe::Field<"isAsked", 1, std::uint8_t>> {};

/// Reports a call into the application that hangs. It is a separate request, so that an older leader does not
/// mistake it for a heartbeat.
struct HangReport : sbe::Message<AttendSchema, "HangReport", 9, sbe::Field<"instance", 1, std::uint64_t>,
                        sbe::Data<"name", 2, sbe::VarAscii>, sbe::Data<"replica", 3, sbe::VarAscii>> {};

/// Extends an answer with the leader's instructions to a parked replica, which cannot read them in the log
/// (ParkingInstructions in heartbeat.h). It follows the AttendRules.
struct AttendParking
    : sbe::Message<AttendSchema, "AttendParking", 10, sbe::Field<"triesAgain", 1, std::uint8_t>,
          sbe::Field<"isHalted", 2, std::uint8_t>, sbe::Field<"isStopped", 3, std::uint8_t>> {};

/// Extends an answer with the cluster's level. It follows the AttendParking.
struct AttendLevel : sbe::Message<AttendSchema, "AttendLevel", 11, sbe::Field<"level", 1, std::uint32_t>> {};

template <class... Fields>
using AttendChangesWith = sbe::Group<"changes", 6, Fields...>;
/// Extends an answer with the application's rules and active version. This message follows the
/// AttendResponse, and needs level 3 of the log.
struct AttendRules
    : sbe::Message<AttendSchema, "AttendRules", 5, VersionField, WithRuleFields<AttendChangesWith>> {};

}  // namespace fulmar::sequencer
