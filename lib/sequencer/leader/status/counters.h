/// Defines the counters that a member shows about its sequencer: whether gateways' messages are taken, and
/// how each application and gateway is doing.
///
/// A counter's key holds the cluster's id and the member's id, as in member_counters.h. For a counter about
/// an application or a gateway, the name of that source follows.
///
/// Only the leader knows most of the values. They are -1 on every other member, so a member that has lost the
/// leadership shows nothing stale.
/// threads: the member's thread.
/// bounds: kApplicationsShownMax, kGatewaysShownMax and kHoldersShownMax.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "health/application_facts.h"

namespace fulmar::sequencer {

namespace counter_type {
// Every member of a sequencer has these counters.
inline constexpr std::int32_t kSequencerIndex = 7260;  ///< the last index that this member has applied
inline constexpr std::int32_t kInputs = 7261;          ///< an InputState, or -1
/// Milliseconds since inputs were last taken: 0 while they are, or -1. Short holds are normal under load.
inline constexpr std::int32_t kInputsStoppedMs = 7262;
/// The messages that this process has refused in the log while it led. It never decreases.
inline constexpr std::int32_t kMessagesRefused = 7263;
inline constexpr std::int32_t kGatewaysOpen = 7264;  ///< or -1
/// Gateways that have closed, died or been halted, or -1.
inline constexpr std::int32_t kGatewaysGone = 7265;
/// Applications and gateways that have no counters of their own because there are too many, or -1.
inline constexpr std::int32_t kSourcesNotShown = 7266;
/// The bytes of log that the application with the oldest snapshot, or with none, needs in order to start.
inline constexpr std::int32_t kLogNeeded = 7267;
/// This member keeps at most this many bytes of log for applications: `log-max`, or less on a full disk.
inline constexpr std::int32_t kLogAllowed = 7268;

/// Only a member that holds an order although its sequencer is not enabled has this counter. It is 1.
inline constexpr std::int32_t kDisabled = 7269;

// A member that leads, or has led, has these counters for each application. They are -1 unless it leads.
// Every member has the first two, and sets them while the log shows the application as away, held or halted.
inline constexpr std::int32_t kApplicationState = 7270;    ///< an ApplicationState
inline constexpr std::int32_t kApplicationAwaited = 7271;  ///< 1 if inputs are held or refused because of it
inline constexpr std::int32_t kReplicasLive = 7272;        ///< replicas that write and have caught up
inline constexpr std::int32_t kReplicasDiverged = 7273;
inline constexpr std::int32_t kStandbys = 7274;  ///< standbys that have caught up and can be promoted
/// The lowest and the highest version among its replicas and standbys. They are -1 if none has sent one.
inline constexpr std::int32_t kVersionLowest = 7275;
inline constexpr std::int32_t kVersionHighest = 7276;
/// Milliseconds since its newest snapshot was reported to the log. It is -1 if there is none.
inline constexpr std::int32_t kApplicationSnapshotAgeMs = 7277;
inline constexpr std::int32_t kApplicationLog = 7278;  ///< a LogClaim
inline constexpr std::int32_t kApplicationLag = 7279;  ///< messages that its fastest replica has not handled

/// A member that leads, or has led, has one for each gateway: a GatewayState, or -1 unless it leads.
inline constexpr std::int32_t kGatewayState = 7280;

// The leader has these counters for an application while it has canaries. The last two are those of the
// canary with the most differences, or else with the most outputs.
inline constexpr std::int32_t kCanaries = 7281;
inline constexpr std::int32_t kCanaryOutputs = 7282;  ///< the log's outputs that it has compared
inline constexpr std::int32_t kCanaryDifferences = 7283;

// At level 3 the leader has these counters for each registered application.
inline constexpr std::int32_t kActiveVersion = 7410;
inline constexpr std::int32_t kHandingOver = 7411;  ///< 1 while a hand-over is open
inline constexpr std::int32_t kStoppedAt = 7412;    ///< the message at which its replicas throw, or 0
inline constexpr std::int32_t kMessagesSkipped = 7413;
inline constexpr std::int32_t kIsOptional = 7414;
// It has these once one of the application's replicas has reported a fault.
inline constexpr std::int32_t kReplicasParked = 7480;
inline constexpr std::int32_t kHungProcess = 7481;  ///< the id of a process that hangs in a handler, or 0
inline constexpr std::int32_t kUnloadableSnapshot = 7482;  ///< its index, or 0
/// It is 1, and exists only during a fault. Its label says where and why (fault_in_label).
inline constexpr std::int32_t kFault = 7483;

// The leader has these counters for an application from the first time that they are not 0.
inline constexpr std::int32_t kAnswerLoop = 7495;  ///< a number that all applications of one loop share, or 0
inline constexpr std::int32_t kIsUnlisted = 7496;  ///< 1 if `sequencer.applications` lacks it
inline constexpr std::int32_t kIsOnlyEager = 7497;    ///< 1 if all replicas that serve it read ahead
inline constexpr std::int32_t kReplicasEager = 7498;  ///< those that read ahead now
/// How many replicas it has had while only one of them is left, or else 0.
inline constexpr std::int32_t kLastOfReplicas = 7499;
inline constexpr std::int32_t kIsOverloaded = 7590;     ///< 1 while its queue stays full
inline constexpr std::int32_t kRecoveryMs = 7593;       ///< See ApplicationPace::recovery.
inline constexpr std::int32_t kRecoversSlowly = 7594;   ///< 1 while that is too long
inline constexpr std::int32_t kReplicaBehindMs = 7595;  ///< of a replica that stays behind the quickest one
inline constexpr std::int32_t kHandOverDoubted = 7596;  ///< 1 if a late writer has found another state

// Only a leader knows these two.
inline constexpr std::int32_t kLimits = 7591;            ///< that operators have given
inline constexpr std::int32_t kTenantsNamesHeld = 7592;  ///< by ordinary gateways

// Every member has these counters at level 2.
inline constexpr std::int32_t kOldestIndex = 7300;  ///< the first index that this member can find
inline constexpr std::int32_t kTimeKeptMs = 7301;   ///< from that index to the last one
/// 1 if less time is kept than the `retention` that an operator has set.
inline constexpr std::int32_t kRetentionShortened = 7302;
inline constexpr std::int32_t kDiskAtReserve = 7303;  ///< 1 if any member's disk has only its reserve left
inline constexpr std::int32_t kSnapshotsLacking =
    7304;                                         ///< 1 if this member cannot get an application's snapshot
inline constexpr std::int32_t kSourceIds = 7305;  ///< how many are taken

// Every member has these counters about inboxes. All but the first never decrease.
inline constexpr std::int32_t kInboxGateways = 7306;  ///< those that get their inbox from this leader, or -1
inline constexpr std::int32_t kInboxBacklogsDropped = 7307;
inline constexpr std::int32_t kInboxGapsFilled = 7308;
inline constexpr std::int32_t kInboxBytesScanned = 7309;  ///< the log that was read for gaps

// At level 2 the leader has these counters for each application that it keeps something for. Backups have
// the counters of cluster_member/member_counters.h.
inline constexpr std::int32_t kClaimBytes = 7310;
inline constexpr std::int32_t kClaimState = 7311;      ///< a ClaimState
inline constexpr std::int32_t kSnapshotsState = 7312;  ///< a SnapshotsState
inline constexpr std::int32_t kSnapshotBytes = 7313;   ///< the length of its newest snapshot, or -1

// Only the leader has these counters, for each application that answers. They begin at 0 with its leadership.
inline constexpr std::int32_t kLatencyUnanswered = 7600;  ///< samples whose request got no answer
inline constexpr std::int32_t kLatencyHeld = 7601;        ///< nanoseconds in which its requests were held
inline constexpr std::int32_t kLatencyFirst = 7610;       ///< Up to 7633: see latency_counter_type().
}  // namespace counter_type

/// One for each LatencyPart.
inline constexpr std::size_t kLatencyParts = 4;
inline constexpr std::array kLatencyQuantiles{0.5, 0.9, 0.99, 0.999};
/// A part has a counter for each quantile, which is 0 without recent samples. The sum of all its samples and
/// their count follow.  units: ns
inline constexpr std::size_t kLatencyFigures = kLatencyQuantiles.size() + 2;

[[nodiscard]] constexpr std::int32_t latency_counter_type(std::size_t part, std::size_t figure) {
    return counter_type::kLatencyFirst + static_cast<std::int32_t>(part * kLatencyFigures + figure);
}

/// Returns what stands between the first two backquotes. A fault's sentence has none.
[[nodiscard]] inline std::string_view fault_in_label(std::string_view label) {
    label.remove_prefix(label.find('`') + 1);
    return label.substr(0, label.find('`'));
}

/// The offsets of a name in a key: its length as 32 bits, and then its characters. A longer name is cut, and
/// `?` replaces each character that is not printable ASCII.
inline constexpr std::size_t kNameLengthInKey = 8;
inline constexpr std::size_t kNameInKey = 12;
inline constexpr std::size_t kNameInKeyMax = 100;

inline constexpr std::size_t kApplicationsShownMax = 16;
inline constexpr std::size_t kGatewaysShownMax = 64;
inline constexpr std::size_t kHoldersShownMax = 32;
/// Four fifths of the source ids.
inline constexpr std::int64_t kSourceIdsAlarm = 52'428;

/// What the leader does with gateways' messages.
enum class InputState : std::uint8_t {
    kTaken = 0,
    kHeld = 1,       ///< They wait for an application.
    kRefused = 2,    ///< An application has been away or held for longer than `away-max`.
    kSuspended = 3,  ///< They wait for `fulmar cluster resume`.
};

/// How near a claim is to the limit.
enum class ClaimState : std::uint8_t {
    kFine = 0,
    kHalf = 1,
    kFourFifths = 2,
    kLost = 3,  ///< It has given way, and its log is removed.
    kFull = 4,  ///< It has reached the limit, so gateways' messages are held or refused.
};

/// Whether an application sends the snapshots that the leader wants.
enum class SnapshotsState : std::uint8_t {
    kFine = 0,
    kFailing = 1,
    kUnusable = 2,  ///< Its `take_snapshot` seems to be a stub.
    kDisputed = 3,  ///< Its replicas differ, so it takes none.
    kDoubted = 4,   ///< It would start from one whose replica has diverged since.
};

enum class GatewayState : std::uint8_t {
    kOpen = 0,
    kGone = 1,  ///< It has closed or died. The log does not distinguish these.
    kHalted = 2,
    kNoFeed = 3,  ///< The feed does not reach it.
};

}  // namespace fulmar::sequencer
