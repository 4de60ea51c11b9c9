/// What an operator's tools and a member say to each other. Whoever may use the directory of the member's
/// media driver may command it. Questions, and an admin's commands where the member allows them, also come
/// over the network, on the same stream ids at the address where clients reach the member.
/// threads: values.
#pragma once

#include <cstdint>

#include "fulmar/sbe/description.h"
#include "fulmar/sbe/value.h"

namespace fulmar::cluster {

inline constexpr const char* kOperatorChannel = "aeron:ipc?term-length=64k";
inline constexpr std::int32_t kOperatorRequestStream = 7110;
inline constexpr std::int32_t kOperatorAnswerStream = 7111;

struct OperatorSchema : sbe::Schema<"fulmar.cluster.operator", 7104, 12,
                            sbe::Description<"Commands to a member, and how it is.">> {};

enum class OperatorVerb : std::uint8_t {
    kStatus = 0,
    kTransfer = 1,  ///< of leadership to the member named
    kSnapshot = 2,
    kSuspend = 3,
    kResume = 4,
    kShutdown = 5,       ///< of this member, in order
    kReplace = 6,        ///< A different member has this id now, and its disk is to be taken in.
    kRemove = 7,         ///< the member named does not count any more
    kSequencer = 8,      ///< how the sequencer is; memberId: the first source to tell of, 0 for all
    kStandbys = 9,       ///< a list of a sequencer's leader; its operator_wire.h encodes which one
    kUpgrade = 10,       ///< raises the cluster's level to the newest that the leader knows
    kRetention = 11,     ///< what a sequencer keeps; memberId: the first item to tell of
    kAdd = 20,           ///< the member becomes a learner; a SeatWanted (member_record_schema.h) follows
    kPromote = 21,       ///< the learner named is to vote
    kDemote = 22,        ///< the member named is to stay a learner
    kFound = 23,         ///< a new cluster; memberId: the member to which the operator has given the command
    kRetireBackup = 24,  ///< a RetireBackup (backup_schema.h) follows
};
/// Whether a verb only asks how things are.
[[nodiscard]] constexpr bool is_question(OperatorVerb verb) {
    return verb == OperatorVerb::kStatus || verb == OperatorVerb::kSequencer ||
           verb == OperatorVerb::kStandbys || verb == OperatorVerb::kRetention;
}
/// Whether only a leader carries this command out.
[[nodiscard]] constexpr bool needs_leader(OperatorVerb verb) {
    return verb != OperatorVerb::kShutdown && verb != OperatorVerb::kFound;
}
struct OperatorVerbType
    : sbe::Enum<"OperatorVerb", OperatorVerb, sbe::Value<"STATUS", OperatorVerb::kStatus>,
          sbe::Value<"TRANSFER", OperatorVerb::kTransfer>, sbe::Value<"SNAPSHOT", OperatorVerb::kSnapshot>,
          sbe::Value<"SUSPEND", OperatorVerb::kSuspend>, sbe::Value<"RESUME", OperatorVerb::kResume>,
          sbe::Value<"SHUTDOWN", OperatorVerb::kShutdown>, sbe::Value<"REPLACE", OperatorVerb::kReplace>,
          sbe::Value<"REMOVE", OperatorVerb::kRemove>, sbe::Value<"SEQUENCER", OperatorVerb::kSequencer>,
          sbe::Value<"STANDBYS", OperatorVerb::kStandbys>, sbe::Value<"UPGRADE", OperatorVerb::kUpgrade>,
          sbe::Value<"RETENTION", OperatorVerb::kRetention>, sbe::Value<"ADD", OperatorVerb::kAdd>,
          sbe::Value<"PROMOTE", OperatorVerb::kPromote>, sbe::Value<"DEMOTE", OperatorVerb::kDemote>,
          sbe::Value<"FOUND", OperatorVerb::kFound>,
          sbe::Value<"RETIRE_BACKUP", OperatorVerb::kRetireBackup>> {};

struct OperatorRequest
    : sbe::Message<OperatorSchema, "OperatorRequest", 1, sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Field<"verb", 2, OperatorVerbType>, sbe::Field<"memberId", 3, std::int32_t>> {};

/// To every command, and to a question that is refused. refusal: why it is not done, one line; empty: it
/// is, or has begun. isTransient: nothing was done, and the same request may succeed in a moment.
struct OperatorAnswer
    : sbe::Message<OperatorSchema, "OperatorAnswer", 2, sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Field<"isTransient", 3, std::uint8_t, sbe::Since<5>>, sbe::Data<"refusal", 2, sbe::VarUtf8>> {
};

enum class StatusRole : std::uint8_t { kLearner = 0, kFollower = 1, kCandidate = 2, kLeader = 3 };
struct StatusRoleType
    : sbe::Enum<"StatusRole", StatusRole, sbe::Value<"LEARNER", StatusRole::kLearner>,
          sbe::Value<"FOLLOWER", StatusRole::kFollower>, sbe::Value<"CANDIDATE", StatusRole::kCandidate>,
          sbe::Value<"LEADER", StatusRole::kLeader>> {};

/// Another member of the configuration. standing: a Standing. clockDifference: its clock minus this member's,
/// in nanoseconds, if hasClock.
using PeerGroup = sbe::Group<"peers", 37, sbe::Since<5>, sbe::Field<"id", 38, std::int32_t>,
    sbe::Field<"standing", 39, std::uint8_t>, sbe::Field<"hasClock", 40, std::uint8_t>,
    sbe::Field<"clockDifference", 41, std::int64_t>>;

/// How a member sees itself and the others. Positions are of the log; stateHash is over all that was applied
/// up to appliedPosition. acknowledged: what a leader has from a member, -1 where it is not known. protocol:
/// the latest version that it shares with a member. differences: where members differ and should not, a line
/// each. The fields of version 5 are those of MemberHealth, with times in nanoseconds. snapshotAge is -1 if
/// it is not known. whyNotReady is empty if the member is ready. directory is that of its media driver.
/// layerTrouble is empty.
///
/// Version 6 adds the level and the present Branch (history.h). upgradeObstacles says which members an
/// upgrade waits for. backups is a run of BackupReached messages, and `clusterTime` is to be compared with
/// theirs. Version 7 adds all troubles as values (health/trouble_list.h).
struct StatusAnswer
    : sbe::Message<OperatorSchema, "StatusAnswer", 3, sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Field<"memberId", 2, std::int32_t>, sbe::Field<"leaderId", 3, std::int32_t>,
          sbe::Field<"term", 4, std::int64_t>, sbe::Field<"beginPosition", 5, std::int64_t>,
          sbe::Field<"endPosition", 6, std::int64_t>, sbe::Field<"durablePosition", 7, std::int64_t>,
          sbe::Field<"commitPosition", 8, std::int64_t>, sbe::Field<"appliedPosition", 9, std::int64_t>,
          sbe::Field<"snapshotPosition", 10, std::int64_t>, sbe::Field<"stateHash", 11, std::uint64_t>,
          sbe::Field<"sessions", 12, std::uint32_t>, sbe::Field<"role", 13, StatusRoleType>,
          sbe::Field<"durability", 14, std::uint8_t>, sbe::Field<"isServing", 15, std::uint8_t>,
          sbe::Field<"isSuspended", 16, std::uint8_t>,
          sbe::Field<"standing", 28, std::uint8_t, sbe::Since<5>>,
          sbe::Field<"needsRecovery", 29, std::uint8_t, sbe::Since<5>>,
          sbe::Field<"isClockWrong", 30, std::uint8_t, sbe::Since<5>>,
          sbe::Field<"isDiskLow", 31, std::uint8_t, sbe::Since<5>>,
          sbe::Field<"failuresBearable", 32, std::int32_t, sbe::Since<5>>,
          sbe::Field<"timeAhead", 33, std::int64_t, sbe::Since<5>>,
          sbe::Field<"diskFree", 34, std::int64_t, sbe::Since<5>>,
          sbe::Field<"snapshotAge", 35, std::int64_t, sbe::Since<5>>,
          sbe::Field<"failedQueries", 36, std::int64_t, sbe::Since<5>>,
          sbe::Field<"hasLostClients", 45, std::uint8_t, sbe::Since<5>>,
          sbe::Field<"level", 47, std::uint16_t, sbe::Since<6>>,
          sbe::Field<"newestLevel", 48, std::uint16_t, sbe::Since<6>>,
          sbe::Field<"historyHigh", 49, std::uint64_t, sbe::Since<6>>,
          sbe::Field<"historyLow", 50, std::uint64_t, sbe::Since<6>>,
          sbe::Field<"branchPosition", 51, std::int64_t, sbe::Since<6>>,
          sbe::Field<"branchCause", 52, std::uint8_t, sbe::Since<6>>,
          sbe::Field<"areReplaysOpen", 53, std::uint8_t, sbe::Since<6>>,
          sbe::Field<"clusterTime", 54, std::int64_t, sbe::Since<6>>,
          sbe::Group<"members", 17, sbe::Field<"id", 18, std::int32_t>,
              sbe::Field<"isVoter", 19, std::uint8_t>, sbe::Field<"isConnected", 20, std::uint8_t>,
              sbe::Field<"acknowledged", 21, std::int64_t>, sbe::Field<"diskHigh", 22, std::uint64_t>,
              sbe::Field<"diskLow", 23, std::uint64_t>,
              sbe::Field<"protocol", 25, std::uint16_t, sbe::Since<2>>,
              sbe::Field<"linkMode", 58, std::int8_t, sbe::Since<9>>,  // a layout::LinkMode, or -1 if it is
                                                                       // not known
              sbe::Field<"placement", 60, std::int32_t, sbe::Since<10>>,  // see layout/placement.h
              sbe::Data<"ingress", 24, sbe::VarAscii>>,
          sbe::Group<"differences", 26, sbe::Since<2>, sbe::Data<"text", 27, sbe::VarUtf8>>, PeerGroup,
          sbe::Data<"whyNotReady", 42, sbe::VarUtf8, sbe::Since<5>>,
          sbe::Data<"snapshotFailure", 43, sbe::VarUtf8, sbe::Since<5>>,
          sbe::Data<"directory", 44, sbe::VarUtf8, sbe::Since<5>>,
          sbe::Data<"layerTrouble", 46, sbe::VarUtf8, sbe::Since<5>>,
          sbe::Data<"upgradeObstacles", 55, sbe::VarUtf8, sbe::Since<6>>,
          sbe::Data<"backups", 56, sbe::VarBytes, sbe::Since<6>>,
          sbe::Data<"troubles", 57, sbe::VarBytes, sbe::Since<7>>,
          // a line `ID NAME` for each member whose certificate's name is known
          sbe::Data<"linkNames", 59, sbe::VarAscii, sbe::Since<9>>> {};

// The template ids 4, 5 and 8 are taken by a layer's answers and commands (cluster_member/layer.h). A command
// begins with its correlationId.

/// Asks for STATUS, SEQUENCER or STANDBYS over the network, and fits into one frame. The member answers to
/// `endpoint`, which is `host:port`. Each request logs in. challengeId: the LoginChallenge that the
/// credentials answer, or 0. It may also carry a command. A SeatWanted then follows it as it follows an
/// OperatorRequest. A tool never sends a command again that may have arrived.
struct RemoteRequest
    : sbe::Message<OperatorSchema, "RemoteRequest", 6, sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Field<"challengeId", 2, std::int64_t>, sbe::Field<"memberId", 3, std::int32_t>,
          sbe::Field<"verb", 4, OperatorVerbType>, sbe::Data<"endpoint", 5, sbe::VarAscii>,
          sbe::Data<"credentials", 6, sbe::VarBytes>, sbe::Since<5>> {};

/// The member's authenticator wants more proof before it accepts a RemoteRequest.
struct LoginChallenge
    : sbe::Message<OperatorSchema, "LoginChallenge", 7, sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Field<"challengeId", 2, std::int64_t>, sbe::Data<"challenge", 3, sbe::VarBytes>,
          sbe::Since<5>> {};

}  // namespace fulmar::cluster
