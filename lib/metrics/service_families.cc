#include <array>

#include "cluster_member/member_counters.h"
#include "health/member_health.h"
#include "metrics/families.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::metrics {
namespace {

using std::string_view_literals::operator""sv;
namespace of_service = cluster::counter_type;
namespace of_sequencer = sequencer::counter_type;

// These follow the numbers of Standing, sequencer::InputState, sequencer::ApplicationState,
// sequencer::LogClaim, sequencer::GatewayState, sequencer::ClaimState, BackupClaimState and
// sequencer::SnapshotsState.
constexpr std::array kStandings{"voter"sv, "catching_up"sv, "learner"sv, "lost_disk"sv, "unreachable"sv,
    "removed"sv, "permanent_learner"sv};
constexpr std::array kInputStates{"taken"sv, "held"sv, "refused"sv, "suspended"sv};
constexpr std::array kApplicationStates{
    "running"sv, "starting"sv, "behind"sv, "away"sv, "held"sv, "halted"sv, "stalled"sv};
constexpr std::array kLogClaims{"after_snapshot"sv, "whole_log"sv, "lost"sv};
constexpr std::array kGatewayStates{"open"sv, "gone"sv, "halted"sv, "no_feed"sv};
constexpr std::array kClaimStates{"fine"sv, "half"sv, "four_fifths"sv, "lost"sv, "full"sv};
constexpr std::array kBackupClaimStates{"fine"sv, "half"sv, "four_fifths"sv, "lost"sv};
constexpr std::array kSnapshotsStates{"fine"sv, "failing"sv, "unusable"sv, "disputed"sv, "doubted"sv};

constexpr Family per_member(
    Family::Kind kind, std::string_view name, std::string_view help, double unit = 1) {
    return {name, help, kind, Family::By::kMember, unit};
}
constexpr Family member_gauge(std::string_view name, std::string_view help, double unit = 1) {
    return per_member(Family::Kind::kGauge, name, help, unit);
}
constexpr Family known_gauge(std::string_view name, std::string_view help, double unit = 1) {
    return per_member(Family::Kind::kGaugeIfKnown, name, help, unit);
}
constexpr Family source_gauge(std::string_view name, std::string_view help, double unit = 1) {
    return {name, help, Family::Kind::kGaugeIfKnown, Family::By::kSource, unit};
}
constexpr Family one_of(std::span<const std::string_view> states, std::string_view name,
    std::string_view help, Family::By by = Family::By::kMember) {
    return {.name = name, .help = help, .kind = Family::Kind::kStates, .by = by, .states = states};
}
constexpr Family commit_time(Family::Kind part) {
    return per_member(
        part, "fulmar_cluster_commit_seconds", "Sampled time from a leader's append to the commit.");
}
constexpr Family sync_time(Family::Kind part) {
    return per_member(part, "fulmar_cluster_sync_seconds",
        "Sampled time from the log's arrival until a member's disk has it.");
}

constexpr std::array kServiceFamilies{
    Typed{of_service::kStanding,
        one_of(kStandings, "fulmar_cluster_standing", "Whether the cluster can count on this member.")},
    Typed{of_service::kPeerStanding,
        one_of(kStandings, "fulmar_cluster_peer_standing",
            "Whether the cluster can count on another member, as this one sees it.")},
    Typed{of_service::kPeerRefusal,
        member_gauge("fulmar_cluster_peer_refusal",
            "It is above 0 while another member has no link with this one, because either refuses.")},
    Typed{of_service::kBackupSilence,
        source_gauge("fulmar_cluster_backup_silence_seconds",
            "How long a backup that seems to have stopped has not reported.", kNanoseconds)},
    Typed{of_sequencer::kLastOfReplicas,
        source_gauge("fulmar_sequencer_application_last_of_replicas",
            "The replicas that an application has had while only one of them is left, or else 0.")},
    Typed{of_service::kVoters,
        member_gauge("fulmar_cluster_voters", "Members that have a vote, as this member sees it.")},
    Typed{of_service::kFailuresBearable,
        member_gauge("fulmar_cluster_failures_bearable",
            "Voters that may still fail before the cluster stops. It is negative if too few are left.")},
    Typed{of_service::kNeedsRecovery,
        member_gauge("fulmar_cluster_needs_recovery",
            "1 if so many disks are lost that only `fulmar cluster recover` helps.")},
    Typed{of_service::kSuspended,
        member_gauge("fulmar_cluster_suspended", "1 while the cluster is suspended.")},
    Typed{of_service::kSuperseded,
        member_gauge("fulmar_cluster_superseded",
            "1 while the cluster is suspended because another one has taken its place.")},
    Typed{of_service::kMayFoundAlone,
        member_gauge("fulmar_cluster_may_found_alone",
            "1 while a member could found a second cluster after losing its disk.")},
    Typed{of_service::kIngressLost, member_gauge("fulmar_cluster_ingress_lost",
                                        "1 while a member's address for clients is gone or has no link.")},
    Typed{of_service::kRanInMemory, member_gauge("fulmar_cluster_ran_in_memory",
                                        "1 if a member had durability memory before this start.")},
    Typed{of_service::kPeerSigns,
        member_gauge("fulmar_cluster_peer_signs",
            "Sum of what another member reports: 1 low disk, 2 lost ingress, 4 durability memory, 8 sought by clients, 16 service stopped, 32 leader stalled.")},
    Typed{of_service::kStall,
        one_of(cluster::kStallNames, "fulmar_cluster_stall",
            "Why the leader has had work waiting for 5 s and has committed none. The state is `none` otherwise.")},
    Typed{of_service::kAnswersLost,
        member_gauge("fulmar_cluster_answers_lost",
            "1 while a leader's answers reach none of the clients that ask for a session.")},
    Typed{of_service::kCause,
        member_gauge("fulmar_cluster_cause_age_seconds",
            "How long a member has seen the cause that `fulmar status` names. It is missing while there is none.",
            1e-9)},
    Typed{of_service::kClientsLost,
        member_gauge("fulmar_cluster_clients_lost",
            "1 if a leader's last clients have timed out, and none has connected since.")},
    Typed{of_service::kPeerClockDifference,
        member_gauge("fulmar_cluster_peer_clock_difference_seconds",
            "Another member's clock minus this member's, or 0 while it is not known.", kNanoseconds)},
    Typed{of_service::kClockWrong, member_gauge("fulmar_cluster_clock_wrong",
                                       "1 if this member's clock differs from a quorum's clocks.")},
    Typed{of_service::kTimeAhead,
        member_gauge("fulmar_cluster_time_ahead_seconds",
            "How far the cluster's time is ahead of the members' clocks.", kNanoseconds)},
    Typed{of_service::kDiskFree,
        known_gauge("fulmar_cluster_disk_free_bytes", "Free space on a member's disk.")},
    Typed{
        of_service::kDiskLow, member_gauge("fulmar_cluster_disk_low",
                                  "1 if a member's disk has room for fewer than eight segments of the log.")},
    Typed{of_service::kLeavingVoter,
        member_gauge("fulmar_cluster_leaving_voter", "The voter whose demotion or removal waits, or -1.")},
    Typed{of_service::kRingMissing,
        member_gauge("fulmar_cluster_ring_missing", "1 while a member cannot make its write-ahead ring.")},
    Typed{of_service::kInMemory,
        member_gauge("fulmar_cluster_in_memory", "1 if a member's durability is memory.")},
    Typed{of_service::kSnapshotAge, known_gauge("fulmar_cluster_snapshot_age_seconds",
                                        "Age of a member's newest snapshot.", kNanoseconds)},
    Typed{of_service::kSnapshotFailing,
        member_gauge("fulmar_cluster_snapshot_failing", "1 if a member's last snapshot failed.")},
    Typed{of_service::kFailedQueries,
        per_member(Family::Kind::kCounter, "fulmar_cluster_failed_queries_total",
            "Queries that failed because a service threw or its answer was too long.")},
    Typed{of_service::kBackupClaimBytes,
        source_gauge("fulmar_cluster_backup_claim_bytes", "Log that the members keep for a backup.")},
    Typed{of_service::kBackupClaimState,
        one_of(kBackupClaimStates, "fulmar_cluster_backup_claim",
            "How near a backup's claim on the log is to the limit.", Family::By::kSource)},
    Typed{of_service::kCommitTimeBucket, commit_time(Family::Kind::kBucket)},
    Typed{of_service::kCommitTimeSum, commit_time(Family::Kind::kSum)},
    Typed{of_service::kSyncTimeBucket, sync_time(Family::Kind::kBucket)},
    Typed{of_service::kSyncTimeSum, sync_time(Family::Kind::kSum)},

    Typed{of_sequencer::kSequencerIndex,
        known_gauge("fulmar_sequencer_applied_index", "Last index of the order that a member has applied.")},
    Typed{
        of_sequencer::kDisabled, member_gauge("fulmar_sequencer_disabled",
                                     "1 if a member holds an order although its sequencer is not enabled.")},
    Typed{of_sequencer::kInputs,
        one_of(kInputStates, "fulmar_sequencer_inputs", "What the leader does with gateways' messages.")},
    Typed{of_sequencer::kInputsStoppedMs,
        known_gauge("fulmar_sequencer_inputs_stopped_seconds",
            "Time since the leader last took gateways' messages, or 0 while it does.", kMilliseconds)},
    Typed{of_sequencer::kMessagesRefused,
        per_member(Family::Kind::kCounter, "fulmar_sequencer_refused_messages_total",
            "Messages of gateways that were refused.")},
    Typed{of_sequencer::kGatewaysOpen,
        known_gauge("fulmar_sequencer_gateways_open", "Gateways that are connected.")},
    Typed{of_sequencer::kGatewaysGone,
        known_gauge("fulmar_sequencer_gateways_gone", "Gateways that have closed, died or been halted.")},
    Typed{of_sequencer::kSourcesNotShown,
        known_gauge("fulmar_sequencer_sources_not_shown",
            "Applications and gateways that have no metrics of their own because there are too many.")},
    Typed{of_sequencer::kLogNeeded,
        known_gauge("fulmar_sequencer_log_needed_bytes",
            "Log that the application with the oldest snapshot, or with none, needs in order to start.")},
    Typed{of_sequencer::kLogAllowed, known_gauge("fulmar_sequencer_log_allowed_bytes",
                                         "Maximum amount of log that a member keeps for applications.")},
    Typed{of_sequencer::kApplicationState, one_of(kApplicationStates, "fulmar_sequencer_application_state",
                                               "Whether an application answers.", Family::By::kSource)},
    Typed{of_sequencer::kApplicationAwaited,
        source_gauge("fulmar_sequencer_application_awaited",
            "1 if gateways' messages are held or refused because of this application.")},
    Typed{of_sequencer::kReplicasLive,
        source_gauge("fulmar_sequencer_replicas_live", "Replicas that write and have caught up.")},
    Typed{of_sequencer::kReplicasDiverged,
        source_gauge("fulmar_sequencer_replicas_diverged",
            "Replicas that have computed something that differs from the order.")},
    Typed{of_sequencer::kStandbys,
        source_gauge("fulmar_sequencer_standbys", "Standbys that have caught up and can be promoted.")},
    Typed{of_sequencer::kVersionLowest, source_gauge("fulmar_sequencer_version_lowest",
                                            "Lowest version among an application's replicas and standbys.")},
    Typed{
        of_sequencer::kVersionHighest, source_gauge("fulmar_sequencer_version_highest",
                                           "Highest version among an application's replicas and standbys.")},
    Typed{of_sequencer::kApplicationSnapshotAgeMs,
        source_gauge("fulmar_sequencer_snapshot_age_seconds", "Age of an application's newest snapshot.",
            kMilliseconds)},
    Typed{of_sequencer::kApplicationLog,
        one_of(kLogClaims, "fulmar_sequencer_application_log",
            "Which part of the log an application needs in order to start, or that this part is lost.",
            Family::By::kSource)},
    Typed{of_sequencer::kApplicationLag,
        source_gauge("fulmar_sequencer_application_lag_messages",
            "Messages that an application's fastest replica has not handled yet.")},
    Typed{of_sequencer::kActiveVersion, source_gauge("fulmar_sequencer_active_version",
                                            "The version of an application whose outputs are taken.")},
    Typed{of_sequencer::kHandingOver, source_gauge("fulmar_sequencer_handing_over",
                                          "1 while an application hands over to another version.")},
    Typed{of_sequencer::kStoppedAt, source_gauge("fulmar_sequencer_stopped_at_index",
                                        "The index at which an application's replicas throw or die, or 0.")},
    Typed{
        of_sequencer::kReplicasParked, source_gauge("fulmar_sequencer_replicas_parked",
                                           "Replicas that wait before an event that has ended their build.")},
    Typed{of_sequencer::kHungProcess, source_gauge("fulmar_sequencer_hung_process",
                                          "The process id of a replica that hangs in a handler, or 0.")},
    Typed{
        of_sequencer::kUnloadableSnapshot, source_gauge("fulmar_sequencer_unloadable_snapshot_index",
                                               "The index of a snapshot that a replica cannot load, or 0.")},
    Typed{of_sequencer::kFault, source_gauge("fulmar_sequencer_application_fault",
                                    "1 while an application's own code fails. A label says where.")},
    Typed{of_sequencer::kMessagesSkipped,
        source_gauge("fulmar_sequencer_skipped_messages", "Messages that an application skips.")},
    Typed{of_sequencer::kIsOptional,
        source_gauge("fulmar_sequencer_application_optional", "1 if no gateway waits for an application.")},
    Typed{of_sequencer::kAnswerLoop,
        source_gauge("fulmar_sequencer_answer_loop",
            "Applications that answer each other without end have the same number here, which is above 0.")},
    Typed{of_sequencer::kIsUnlisted,
        source_gauge("fulmar_sequencer_application_unlisted",
            "1 if an application writes although sequencer.applications lacks it.")},
    Typed{
        of_sequencer::kIsOnlyEager, source_gauge("fulmar_sequencer_application_only_eager",
                                        "1 if only eager replicas beside the leader serve an application.")},
    Typed{of_sequencer::kReplicasEager, source_gauge("fulmar_sequencer_replicas_eager",
                                            "Replicas that answer before the request is committed.")},
    Typed{of_sequencer::kCanaries,
        source_gauge("fulmar_sequencer_canaries", "Canaries that run beside an application.")},
    Typed{
        of_sequencer::kCanaryOutputs, source_gauge("fulmar_sequencer_canary_outputs",
                                          "Outputs that the canary with the most differences has compared.")},
    Typed{of_sequencer::kCanaryDifferences,
        source_gauge("fulmar_sequencer_canary_differences",
            "Most differences that one of an application's canaries has found.")},
    Typed{of_sequencer::kGatewayState, one_of(kGatewayStates, "fulmar_sequencer_gateway_state",
                                           "Whether a gateway is connected.", Family::By::kSource)},

    Typed{of_sequencer::kOldestIndex,
        member_gauge("fulmar_sequencer_oldest_index", "First index that a member can still find.")},
    Typed{of_sequencer::kTimeKeptMs, member_gauge("fulmar_sequencer_time_kept_seconds",
                                         "Time that a member's log covers.", kMilliseconds)},
    Typed{of_sequencer::kRetentionShortened,
        member_gauge("fulmar_sequencer_retention_shortened",
            "1 if less time is kept than the retention that an operator has set.")},
    Typed{of_sequencer::kDiskAtReserve, member_gauge("fulmar_sequencer_disk_at_reserve",
                                            "1 if the disk of any member has only its reserve left.")},
    Typed{of_sequencer::kSnapshotsLacking,
        member_gauge("fulmar_sequencer_snapshots_lacking",
            "1 if any member cannot get an application's snapshot or the claimed log.")},
    Typed{of_sequencer::kSourceIds,
        member_gauge("fulmar_sequencer_source_ids", "Source ids that are taken, of 65535.")},
    Typed{of_sequencer::kClaimBytes,
        source_gauge("fulmar_sequencer_claim_bytes", "Log that the members keep for an application.")},
    Typed{of_sequencer::kClaimState,
        one_of(kClaimStates, "fulmar_sequencer_claim",
            "How near an application's claim on the log is to the limit.", Family::By::kSource)},
    Typed{of_sequencer::kSnapshotsState,
        one_of(kSnapshotsStates, "fulmar_sequencer_snapshots",
            "Whether an application sends the snapshots that the leader wants.", Family::By::kSource)},
    Typed{of_sequencer::kSnapshotBytes, source_gauge("fulmar_sequencer_snapshot_bytes",
                                            "Size of an application's newest snapshot on the members.")},
};

}  // namespace

std::span<const Typed> service_families() {
    return kServiceFamilies;
}

}  // namespace fulmar::metrics
