/// The table of troubles: each state that stops or endangers the service, with its words and its alert
/// (lib/decisions/0080).
/// threads: constants.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace fulmar::health {

/// Nothing stores or sends these numbers. KindRow::name is what stays the same.
enum class Kind : std::uint8_t {
    // A cluster as a whole
    kSuperseded,
    kNeedsRecovery,
    kNoQuorum,
    kNoCommits,
    kNoSpareVoter,
    kLearnerInServingZone,
    kVoterLeaving,
    kEvenVoters,
    kSuspended,
    kTimeAhead,
    kInputsRefused,
    kInputsHeld,
    kDiskAtReserve,
    kRetentionShortened,
    kSourceIdsLow,
    kLimited,
    kTenantsNameHeld,
    kNoStandby,
    kZonesSimilar,
    kZoneNotReady,
    kZoneBehind,
    kFeedOpen,
    // One member
    kNoLeader,
    kMemberRefused,
    kUnreachable,
    kLostDisk,
    kRestarted,
    kRemoved,
    kCatchingUp,
    kMemberBehind,
    kMembersDiffer,
    kSequencerDisabled,
    kNoContainer,
    kContainerThrew,
    kAuthenticatorSilent,
    kLoginsLate,
    kServiceWaits,
    kSnapshotEmpty,
    kIngressLost,
    kClientsLost,
    kAnswersLost,
    kSessionsFull,
    kFeedFull,
    kDiskLow,
    kDiskSlow,
    kMayFoundAlone,
    kAwaitsTakeover,
    kWaitsForRoom,
    kRingMissing,
    kSnapshotFailing,
    kClockWrong,
    // An application, a gateway, or another holder of the log
    kThrows,
    kReplicaParked,
    kHangs,
    kHandingOver,
    kHandOverDoubted,
    kHalted,
    kStarting,
    kApplicationBehind,
    kStalled,
    kAway,
    kHeld,
    kDiverged,
    kOverloaded,
    kAnswerLoop,
    kNoFeed,
    kUnlisted,
    kOnlyEager,
    kLastReplica,
    kReplicaBehind,
    kSlowRecovery,
    kCanaryDiffers,
    kNeedsSnapshot,
    kCannotLoad,
    kCannotRestart,
    kClaimHigh,
    kClaimNearLimit,
    kClaimLost,
    kLogFull,
    kBackupSilent,
    kBackupGap,
    kSnapshotsUnusable,
    kSnapshotsFailing,
    kSnapshotsDisputed,
    kSnapshotDoubted,
    kSnapshotsLacking,
    // A process or a device, which only its driver's counters show
    kSilent,
    kWriterStuck,
    kGatewayHeld,
    kGatewayRefused,
    kReaderBehind,
    kReaderStopped,
    kReplicaSnapshotFailing,
    kArchiveDiskLow,
    kRecordingDamaged,
    kRecordingUnlisted,
    kRecordingNotSynced,
    kNotRecorded,
    kPortCannotSend,
    kPortWithoutLink,
    kPortRefusesGroups,
    kPortDeviceGone,
    kAddressConflict,
    kNoRouter,
    kArpUnanswered,
    kCoreShared,
    kThrottled,
    kBondLinkLost,
    kNoSpace,
    kPeerLacksSpace,
    kWindowLimited,
    kPacketsTooLong,
    kLossyPath,
    kForeignDatagrams,
    kRawOverrun,
    kRawDropped,
    kRawMissed,
    kRawDamaged,
    kReloadFailed,
    // A driver's links. The subject is the member that runs on the driver, if there is one.
    kRoleLost,
    kCertificateExpired,
    kLinkRefused,
    kSecureFilesRejected,
    kCertificateExpiring,
    kPeerCertificateExpiring,
    kLinksNotRequired,
    kPeersRefused,
    // What a member of another version says
    kOther,
};

enum class Severity : std::uint8_t {
    kNone,
    kNotice,    ///< It may be intended, like a server that has no client yet.
    kWarning,   ///< Messages are late, or a setting looks wrong.
    kCritical,  ///< Something stands still or is gone.
};
[[nodiscard]] std::string_view to_string(Severity severity);

enum class About : std::uint8_t { kCluster, kMember, kApplication, kProcess };

/// A member knows more figures than its counters show, so `sentence` and `remedy` adapt to what is known:
///
/// | form | meaning |
/// |---|---|
/// | `{it}`, `{its}` | whom it is about; a pronoun in that one's own row of `top` |
/// | `{subject}`, `{size}` | Trouble::subject, or the figure of that name |
/// | `{?idle}` | no text, but the figure must be there |
/// | `[[one|other]]` | the first choice whose figures are all there, or nothing |
/// | `<cluster promote {member}>` | a config::Remedy: a verb of the tool, and its arguments |
struct KindRow {
    Kind kind;
    std::string_view name;
    Severity severity;
    About about;
    std::string_view metric;  ///< the counter as Prometheus names it
    std::string_view alert;   ///< in scripts/prometheus/fulmar.rules.yml; a notice may have none
    std::string_view sentence;
    std::string_view remedy{};
};

[[nodiscard]] std::span<const KindRow> table();
[[nodiscard]] const KindRow& row_of(Kind kind);

}  // namespace fulmar::health
