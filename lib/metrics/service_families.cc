#include <algorithm>
#include <array>

#include "cluster_member/member_counters.h"
#include "health/member_health.h"
#include "metrics/families.h"
#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::metrics {
namespace {

using std::string_view_literals::operator""sv;
namespace of_service = cluster::counter_type;
namespace of_sequencer = sequencer::counter_type;

// These follow the numbers of sequencer::InputState, sequencer::ApplicationState, sequencer::LogClaim,
// sequencer::GatewayState, sequencer::ClaimState, BackupClaimState, sequencer::SnapshotsState and ZoneLack.
constexpr std::array kInputStates{"taken"sv, "held"sv, "refused"sv, "suspended"sv};
constexpr std::array kApplicationStates{
    "running"sv, "starting"sv, "behind"sv, "away"sv, "held"sv, "halted"sv, "stalled"sv};
constexpr std::array kLogClaims{"after_snapshot"sv, "whole_log"sv, "lost"sv};
constexpr std::array kGatewayStates{"open"sv, "gone"sv, "halted"sv, "no_feed"sv};
constexpr std::array kClaimStates{"fine"sv, "half"sv, "four_fifths"sv, "lost"sv, "full"sv};
constexpr std::array kBackupClaimStates{"fine"sv, "half"sv, "four_fifths"sv, "lost"sv};
constexpr std::array kSnapshotsStates{"fine"sv, "failing"sv, "unusable"sv, "disputed"sv, "doubted"sv};
constexpr std::array kZoneLacks{
    "none"sv, "members"sv, "snapshots"sv, "replica"sv, "logins"sv, "log"sv, "slow_replica"sv};

constexpr Typed per_member(
    std::int32_t type, Family::Kind kind, std::string_view name, std::string_view help, double unit = 1) {
    return {type, {name, help, kind, Family::By::kMember, unit}};
}
constexpr Typed member_gauge(
    std::int32_t type, std::string_view name, std::string_view help, double unit = 1) {
    return per_member(type, Family::Kind::kGauge, name, help, unit);
}
constexpr Typed known_gauge(
    std::int32_t type, std::string_view name, std::string_view help, double unit = 1) {
    return per_member(type, Family::Kind::kGaugeIfKnown, name, help, unit);
}
constexpr Typed source_gauge(
    std::int32_t type, std::string_view name, std::string_view help, double unit = 1) {
    return {type, {name, help, Family::Kind::kGaugeIfKnown, Family::By::kSource, unit}};
}
constexpr Typed zone_gauge(std::int32_t type, std::string_view name, std::string_view help, double unit = 1) {
    return {type, {name, help, Family::Kind::kGaugeIfKnown, Family::By::kZone, unit}};
}
constexpr Typed one_of(std::int32_t type, std::span<const std::string_view> states, std::string_view name,
    std::string_view help, Family::By by = Family::By::kMember) {
    return {type, {.name = name, .help = help, .kind = Family::Kind::kStates, .by = by, .states = states}};
}
constexpr Typed commit_time(std::int32_t type, Family::Kind part) {
    return per_member(
        type, part, "fulmar_cluster_commit_seconds", "Sampled time from a leader's append to the commit.");
}
constexpr Typed sync_time(std::int32_t type, Family::Kind part) {
    return per_member(type, part, "fulmar_cluster_sync_seconds",
        "Sampled time from the log's arrival until a member's disk has it.");
}

constexpr Typed application_total(
    std::int32_t type, std::string_view name, std::string_view help, double unit = 1) {
    return {type, {name, help, Family::Kind::kCounter, Family::By::kApplication, unit}};
}

/// Returns the family of one figure of one part (sequencer::latency_counter_type).
constexpr Typed latency_figure(std::size_t part, std::size_t figure) {
    constexpr std::array<std::string_view, sequencer::kLatencyFigures> kQuantiles{
        "0.5", "0.9", "0.99", "0.999"};
    constexpr std::array<std::string_view, sequencer::kLatencyFigures> kSuffixes{
        "", "", "", "", "_sum", "_count"};
    return {sequencer::latency_counter_type(part, figure),
        {.name = "fulmar_sequencer_latency_seconds",
            .help = "Sampled time from the append of a request to the commit of its first answer, by `part`.",
            .kind = Family::Kind::kSummary,
            .by = Family::By::kApplication,
            .unit = kSuffixes[figure] == "_count" ? 1 : kNanoseconds,
            .part = sequencer::kLatencyPartNames[part],
            .quantile = kQuantiles[figure],
            .suffix = kSuffixes[figure]}};
}

/// By Prometheus' conventions, the end of a metric's name tells its type and its unit.
constexpr Typed family_of_fact(const cluster::HealthFact& fact) {
    const Family::Kind kind = !fact.options.states.empty()      ? Family::Kind::kStates
                              : fact.metric.ends_with("_total") ? Family::Kind::kCounter
                              : fact.options.may_be_unknown     ? Family::Kind::kGaugeIfKnown
                                                                : Family::Kind::kGauge;
    const double unit = fact.metric.ends_with("_seconds") ? kNanoseconds : 1;
    return {fact.counter, {fact.metric, fact.help, kind, Family::By::kMember, unit, {}, fact.options.states}};
}

constexpr std::array kListedFamilies{
    one_of(of_service::kPeerStanding, cluster::kStandingNames, "fulmar_cluster_peer_standing",
        "Whether the cluster can count on another member, as this one sees it."),
    member_gauge(of_service::kPeerRefusal, "fulmar_cluster_peer_refusal",
        "It is above 0 while another member has no link with this one, because either refuses."),
    source_gauge(of_service::kBackupSilence, "fulmar_cluster_backup_silence_seconds",
        "How long a backup that seems to have stopped has not reported.", kNanoseconds),
    source_gauge(of_sequencer::kLastOfReplicas, "fulmar_sequencer_application_last_of_replicas",
        "The replicas that an application has had while only one of them is left, or else 0."),
    source_gauge(of_sequencer::kRecoveryMs, "fulmar_sequencer_recovery_seconds",
        "How long an application's slowest replica would need after a restart.", kMilliseconds),
    source_gauge(of_sequencer::kRecoversSlowly, "fulmar_sequencer_recovers_slowly",
        "1 while a replica would repeat more than six times `sequencer.recovery-time` of work after a restart."),
    source_gauge(of_sequencer::kReplicaBehindMs, "fulmar_sequencer_replica_behind_seconds",
        "How far a replica stays behind, if that is seconds, or else 0.", kMilliseconds),
    source_gauge(of_sequencer::kHandOverDoubted, "fulmar_sequencer_hand_over_doubted",
        "1 if a writer has found another state than the one that the last hand-over has passed on."),
    member_gauge(of_service::kPeerSigns, "fulmar_cluster_peer_signs",
        "Sum of what another member reports: 1 low disk, 2 lost ingress, 4 durability memory, 8 sought by clients, 16 service stopped, 32 leader stalled, 64 feed full, 128 shared memory full."),
    member_gauge(of_service::kCause, "fulmar_cluster_cause_age_seconds",
        "How long a member has seen the cause that `fulmar status` names. It is missing while there is none.",
        kNanoseconds),
    member_gauge(of_service::kPeerClockDifference, "fulmar_cluster_peer_clock_difference_seconds",
        "Another member's clock minus this member's, or 0 while it is not known.", kNanoseconds),
    source_gauge(of_service::kBackupClaimBytes, "fulmar_cluster_backup_claim_bytes",
        "Log that the members keep for a backup."),
    one_of(of_service::kBackupClaimState, kBackupClaimStates, "fulmar_cluster_backup_claim",
        "How near a backup's claim on the log is to the limit.", Family::By::kSource),
    zone_gauge(of_service::kZoneIndexesBehind, "fulmar_zone_lag_indexes",
        "Committed events that a zone's best member lacks, and that a takeover would lose."),
    zone_gauge(of_service::kZoneTimeBehind, "fulmar_zone_lag_seconds",
        "Time since the committed log ended where that of a zone's best member ends.", kNanoseconds),
    zone_gauge(of_service::kZoneRoundTrip, "fulmar_zone_round_trip_seconds",
        "Round trip from the leader to a zone's farthest member that answers.", kNanoseconds),
    one_of(of_service::kZoneLack, kZoneLacks, "fulmar_zone_lack", "What a zone lacks to take over.",
        Family::By::kZone),
    zone_gauge(of_service::kZoneBehind, "fulmar_zone_behind",
        "1 if a zone without the leader has been more than 1 s behind for 5 s."),
    zone_gauge(of_service::kZoneNotReady, "fulmar_zone_not_ready",
        "1 if a zone without the leader has been unable to take over for 5 s."),
    zone_gauge(
        of_service::kZoneVoter, "fulmar_zone_voter", "1 for each voter of a zone, and 0 for each learner."),
    commit_time(of_service::kCommitTimeBucket, Family::Kind::kBucket),
    commit_time(of_service::kCommitTimeSum, Family::Kind::kSum),
    sync_time(of_service::kSyncTimeBucket, Family::Kind::kBucket),
    sync_time(of_service::kSyncTimeSum, Family::Kind::kSum),

    known_gauge(of_sequencer::kSequencerIndex, "fulmar_sequencer_applied_index",
        "Last index of the order that a member has applied."),
    member_gauge(of_sequencer::kDisabled, "fulmar_sequencer_disabled",
        "1 if a member holds an order although its sequencer is not enabled."),
    one_of(of_sequencer::kInputs, kInputStates, "fulmar_sequencer_inputs",
        "What the leader does with gateways' messages."),
    known_gauge(of_sequencer::kInputsStoppedMs, "fulmar_sequencer_inputs_stopped_seconds",
        "Time since the leader last took gateways' messages, or 0 while it does.", kMilliseconds),
    per_member(of_sequencer::kMessagesRefused, Family::Kind::kCounter,
        "fulmar_sequencer_refused_messages_total", "Messages of gateways that were refused."),
    known_gauge(
        of_sequencer::kGatewaysOpen, "fulmar_sequencer_gateways_open", "Gateways that are connected."),
    known_gauge(of_sequencer::kGatewaysGone, "fulmar_sequencer_gateways_gone",
        "Gateways that have closed, died or been halted."),
    known_gauge(of_sequencer::kLimits, "fulmar_sequencer_limits",
        "Limits that operators have put on gateways and tenants."),
    known_gauge(of_sequencer::kTenantsNamesHeld, "fulmar_sequencer_tenants_names_held",
        "Ordinary gateways whose names have a connected tenant's prefix."),
    known_gauge(of_sequencer::kInboxGateways, "fulmar_sequencer_inbox_gateways",
        "Gateways to which the leader sends only their inbox."),
    per_member(of_sequencer::kInboxBacklogsDropped, Family::Kind::kCounter,
        "fulmar_sequencer_inbox_backlogs_dropped_total",
        "Times that the leader has dropped what a gateway did not take, which leaves a gap in its inbox."),
    per_member(of_sequencer::kInboxGapsFilled, Family::Kind::kCounter,
        "fulmar_sequencer_inbox_gaps_filled_total",
        "Gaps in inboxes that a member has filled from its files."),
    per_member(of_sequencer::kInboxBytesScanned, Family::Kind::kCounter,
        "fulmar_sequencer_inbox_scanned_bytes_total", "Log that a member has read to fill gaps in inboxes."),
    known_gauge(of_sequencer::kSourcesNotShown, "fulmar_sequencer_sources_not_shown",
        "Applications and gateways that have no metrics of their own because there are too many."),
    known_gauge(of_sequencer::kLogNeeded, "fulmar_sequencer_log_needed_bytes",
        "Log that the application with the oldest snapshot, or with none, needs in order to start."),
    known_gauge(of_sequencer::kLogAllowed, "fulmar_sequencer_log_allowed_bytes",
        "Maximum amount of log that a member keeps for applications."),
    one_of(of_sequencer::kApplicationState, kApplicationStates, "fulmar_sequencer_application_state",
        "Whether an application answers.", Family::By::kSource),
    source_gauge(of_sequencer::kApplicationAwaited, "fulmar_sequencer_application_awaited",
        "1 if gateways' messages are held or refused because of this application."),
    source_gauge(of_sequencer::kReplicasLive, "fulmar_sequencer_replicas_live",
        "Replicas that write and have caught up."),
    source_gauge(of_sequencer::kReplicasDiverged, "fulmar_sequencer_replicas_diverged",
        "Replicas that have computed something that differs from the order."),
    source_gauge(of_sequencer::kStandbys, "fulmar_sequencer_standbys",
        "Standbys that have caught up and can be promoted."),
    source_gauge(of_sequencer::kVersionLowest, "fulmar_sequencer_version_lowest",
        "Lowest version among an application's replicas and standbys."),
    source_gauge(of_sequencer::kVersionHighest, "fulmar_sequencer_version_highest",
        "Highest version among an application's replicas and standbys."),
    source_gauge(of_sequencer::kApplicationSnapshotAgeMs, "fulmar_sequencer_snapshot_age_seconds",
        "Age of an application's newest snapshot.", kMilliseconds),
    one_of(of_sequencer::kApplicationLog, kLogClaims, "fulmar_sequencer_application_log",
        "Which part of the log an application needs in order to start, or that this part is lost.",
        Family::By::kSource),
    source_gauge(of_sequencer::kApplicationLag, "fulmar_sequencer_application_lag_messages",
        "Messages that an application's fastest replica has not handled yet."),
    source_gauge(of_sequencer::kActiveVersion, "fulmar_sequencer_active_version",
        "The version of an application whose outputs are taken."),
    source_gauge(of_sequencer::kHandingOver, "fulmar_sequencer_handing_over",
        "1 while an application hands over to another version."),
    source_gauge(of_sequencer::kStoppedAt, "fulmar_sequencer_stopped_at_index",
        "The index at which an application's replicas throw or die, or 0."),
    source_gauge(of_sequencer::kReplicasParked, "fulmar_sequencer_replicas_parked",
        "Replicas that wait before an event that has ended their build."),
    source_gauge(of_sequencer::kHungProcess, "fulmar_sequencer_hung_process",
        "The process id of a replica that hangs in a handler, or 0."),
    source_gauge(of_sequencer::kUnloadableSnapshot, "fulmar_sequencer_unloadable_snapshot_index",
        "The index of a snapshot that a replica cannot load, or 0."),
    source_gauge(of_sequencer::kFault, "fulmar_sequencer_application_fault",
        "1 while an application's own code fails. A label says where."),
    source_gauge(of_sequencer::kMessagesSkipped, "fulmar_sequencer_skipped_messages",
        "Messages that an application skips."),
    source_gauge(of_sequencer::kIsOptional, "fulmar_sequencer_application_optional",
        "1 if no gateway waits for an application."),
    source_gauge(of_sequencer::kAnswerLoop, "fulmar_sequencer_answer_loop",
        "Applications that answer each other without end have the same number here, which is above 0."),
    source_gauge(of_sequencer::kIsOverloaded, "fulmar_sequencer_application_overloaded",
        "1 while gateways have waited for an application for 2 s without a break."),
    source_gauge(of_sequencer::kIsUnlisted, "fulmar_sequencer_application_unlisted",
        "1 if an application writes although sequencer.applications lacks it."),
    source_gauge(of_sequencer::kIsOnlyEager, "fulmar_sequencer_application_only_eager",
        "1 if only eager replicas beside the leader serve an application."),
    source_gauge(of_sequencer::kReplicasEager, "fulmar_sequencer_replicas_eager",
        "Replicas that answer before the request is committed."),
    source_gauge(
        of_sequencer::kCanaries, "fulmar_sequencer_canaries", "Canaries that run beside an application."),
    source_gauge(of_sequencer::kCanaryOutputs, "fulmar_sequencer_canary_outputs",
        "Outputs that the canary with the most differences has compared."),
    source_gauge(of_sequencer::kCanaryDifferences, "fulmar_sequencer_canary_differences",
        "Most differences that one of an application's canaries has found."),
    application_total(of_sequencer::kLatencyUnanswered, "fulmar_sequencer_latency_unanswered_total",
        "Sampled requests that an application did not answer."),
    application_total(of_sequencer::kLatencyHeld, "fulmar_sequencer_latency_held_seconds_total",
        "Time in which the leader has held an application's requests, which its latency leaves out.",
        kNanoseconds),
    one_of(of_sequencer::kGatewayState, kGatewayStates, "fulmar_sequencer_gateway_state",
        "Whether a gateway is connected.", Family::By::kSource),

    member_gauge(of_sequencer::kOldestIndex, "fulmar_sequencer_oldest_index",
        "First index that a member can still find."),
    member_gauge(of_sequencer::kTimeKeptMs, "fulmar_sequencer_time_kept_seconds",
        "Time that a member's log covers.", kMilliseconds),
    member_gauge(of_sequencer::kRetentionShortened, "fulmar_sequencer_retention_shortened",
        "1 if less time is kept than the retention that an operator has set."),
    member_gauge(of_sequencer::kDiskAtReserve, "fulmar_sequencer_disk_at_reserve",
        "1 if the disk of any member has only its reserve left."),
    member_gauge(of_sequencer::kSnapshotsLacking, "fulmar_sequencer_snapshots_lacking",
        "1 if any member cannot get an application's snapshot or the claimed log."),
    member_gauge(
        of_sequencer::kSourceIds, "fulmar_sequencer_source_ids", "Source ids that are taken, of 65535."),
    source_gauge(of_sequencer::kClaimBytes, "fulmar_sequencer_claim_bytes",
        "Log that the members keep for an application."),
    one_of(of_sequencer::kClaimState, kClaimStates, "fulmar_sequencer_claim",
        "How near an application's claim on the log is to the limit.", Family::By::kSource),
    one_of(of_sequencer::kSnapshotsState, kSnapshotsStates, "fulmar_sequencer_snapshots",
        "Whether an application sends the snapshots that the leader wants.", Family::By::kSource),
    source_gauge(of_sequencer::kSnapshotBytes, "fulmar_sequencer_snapshot_bytes",
        "Size of an application's newest snapshot on the members."),
};

constexpr auto kServiceFamilies = [] {
    constexpr std::size_t kOfLatency = sequencer::kLatencyParts * sequencer::kLatencyFigures;
    std::array<Typed, kListedFamilies.size() + cluster::kHealthFacts.size() + kOfLatency> all{};
    auto next = std::ranges::copy(kListedFamilies, all.begin()).out;
    next = std::ranges::transform(cluster::kHealthFacts, next, family_of_fact).out;
    for (std::size_t part = 0; part < sequencer::kLatencyParts; ++part) {
        for (std::size_t figure = 0; figure < sequencer::kLatencyFigures; ++figure) {
            *next++ = latency_figure(part, figure);
        }
    }
    return all;
}();

}  // namespace

std::span<const Typed> service_families() {
    return kServiceFamilies;
}

}  // namespace fulmar::metrics
