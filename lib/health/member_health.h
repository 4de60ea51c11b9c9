/// The facts that a member knows about its own health and the cluster's. A table says in which counter,
/// metric and field of the status each fact is published (lib/decisions/0080). A reader of counters
/// or of a status rebuilds a MemberHealth from them, and finds its troubles with the member's own rules.
/// threads: values.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/units.h"
#include "fulmar/time.h"
#include "health/link_facts.h"
#include "health/trouble.h"
#include "health/zone_health.h"
#include "raft/types.h"

namespace fulmar::cluster {

/// Whether the cluster can count on a member. The numbers are in counters and in messages between members.
enum class Standing : std::uint8_t {
    kVoter = 0,        ///< It votes, and has the committed log.
    kCatchingUp = 1,   ///< It lacks a part of the committed log, or has not applied the log since its start.
    kLearner = 2,      ///< The leader is adding it. It votes when it has caught up.
    kOtherDisk = 3,    ///< The log knows it by another disk. It needs `fulmar cluster replace`.
    kUnreachable = 4,  ///< It does not answer.
    kRemoved = 5,      ///< It is configured, but not in the membership.
    kPermanentLearner = 6,  ///< It has the committed log, and gets no vote until an operator promotes it.
};
/// The names of the standings in metrics and in JSON.
inline constexpr auto kStandingNames = std::to_array<std::string_view>(
    {"voter", "catching_up", "learner", "lost_disk", "unreachable", "removed", "permanent_learner"});

[[nodiscard]] constexpr std::string_view to_string(Standing standing) {
    switch (standing) {
        case Standing::kVoter: return "voter";
        case Standing::kCatchingUp: return "catching up";
        case Standing::kLearner: return "learner";
        case Standing::kOtherDisk: return "lost its disk";
        case Standing::kUnreachable: return "unreachable";
        case Standing::kRemoved: return "removed";
        case Standing::kPermanentLearner: return "permanent learner";
    }
    return "unknown";
}

/// A clock that is further than this from a quorum's clocks is wrong.
inline constexpr Duration kClockDifferenceMax = seconds(1);
/// The cluster's time raises an alarm when it is further ahead of the members' clocks than this.
inline constexpr Duration kTimeAheadMax = milliseconds(10);

/// The reason of a failed snapshot comes from a service, and may be long.
inline constexpr std::size_t kSnapshotFailureMax = 512;

/// The readiness probe and refused clients get this while MemberHealth::is_superseded holds.
inline constexpr std::string_view kSupersededText =
    "the member's cluster has suspended itself, because another one has taken its place: see `fulmar cluster status`";

/// A member reports these fields of its MemberHealth to the others, as bits. They are in counters too.
enum Sign : std::uint8_t {
    kSignDiskLow = 1,
    kSignLacksIngress = 2,
    kSignRanInMemory = 4,
    kSignSought = 8,
    kSignStopped = 16,
    kSignStalled = 32,
    kSignFeedFull = 64,
    kSignNoSpace = 128,
};

/// Why a leader that has work waiting commits none. The numbers are in counters.
enum class Stall : std::uint8_t {
    kNone = 0,
    kUnknown = 1,
    kOfLeader = 2,  ///< This member follows, and does not learn the reason.
    kNotReceived = 3,
    kNotAcknowledged = 4,
    kOwnDisk = 5,
    kNotApplied = 6,
    kApart = 7,
};
/// They are the states of a metric, and the figures of Kind::kNoCommits.
inline constexpr auto kStallNames = std::to_array<std::string_view>(
    {"none", "unknown", "of_leader", "not_received", "not_acknowledged", "own_disk", "not_applied", "apart"});

/// The state of the process that runs a member's service. The numbers are in counters.
enum class ContainerState : std::uint8_t { kFine = 0, kAbsent = 1, kDoubled = 2, kHangs = 3 };
/// They are the states of a metric, and the figures of Kind::kNoContainer.
inline constexpr auto kContainerStateNames =
    std::to_array<std::string_view>({"fine", "absent", "doubled", "hangs"});

struct PeerHealth {
    raft::MemberId id = raft::kNobody;
    Standing standing = Standing::kUnreachable;
    /// That member's clock minus this member's. It is empty if the member is silent.
    std::optional<Duration> clock_difference;
    bool answers = false;
    std::uint8_t signs = 0;  ///< A member that is silent has none.
    std::uint8_t layer_state = 0;
    std::int64_t behind = 0;   ///< See MemberHealth::behind. Only a leader knows it.
    bool is_outdated = false;  ///< Its protocol is too old for a session.

    [[nodiscard]] bool has(Sign sign) const { return (signs & sign) != 0; }
};

/// How near a backup's claim on the log is to its limit. The numbers are in counters.
enum class BackupClaimState : std::uint8_t {
    kFine = 0,
    kHalf = 1,
    kFourFifths = 2,
    kLost = 3,  ///< The claim has ended at its limit, and its log is removed.
};

struct BackupHealth {
    std::string name;
    std::int64_t bytes = 0;  ///< of the log that is kept for it
    BackupClaimState state = BackupClaimState::kFine;
    std::int64_t limit = 0;  ///< at which its claim ends, or 0 if that is not known
};

struct MemberHealth {
    raft::MemberId id = raft::kNobody;
    std::string addresses;  ///< of all members, as `--members` takes them
    Standing standing = Standing::kCatchingUp;
    bool has_leader = false;
    bool leads = false;
    Stall stall = Stall::kNone;
    ContainerState container = ContainerState::kFine;
    /// The exceptions that the container has caught since its start, except those of snapshots.
    std::int64_t container_errors = 0;
    /// The session for whose client the container's service has waited for some seconds, or 0.
    std::int64_t awaited_session = 0;
    /// The member has started from a snapshot to which a service wrote nothing, and has no newer one.
    bool is_snapshot_empty = false;
    /// Clients log in through another program, which does not answer.
    bool is_authenticator_silent = false;
    bool are_logins_late = false;  ///< Some logins were not decided in time, although that program answers.
    /// The other members whose addresses this one knows.
    std::vector<PeerHealth> peers;
    int voters = 0;
    /// A voter whose demotion or removal waits until the others can do without it.
    raft::MemberId leaving = raft::kNobody;
    /// This member leads, and slows its clients so that this learner can catch up.
    raft::MemberId slows_for = raft::kNobody;
    /// So many more voters may fail before the cluster stops. It is negative if too few are left already.
    int failures_bearable = -1;
    /// So many disks are lost that no leader can be elected. Only `fulmar cluster recover` helps.
    bool needs_recovery = false;
    /// The durability is `memory`. A member then has another disk after each start, and needs no `replace`.
    bool is_in_memory = false;
    /// The durability was `memory` before this start, so the log may know the member by another disk.
    bool ran_in_memory = false;
    bool is_suspended = false;
    /// Another cluster has taken this one's place (supersession.h).
    bool is_superseded = false;
    std::int64_t superseded_at = 0;  ///< where the two logs part; negative if this cluster was founded second
    bool has_rival = false;          ///< That other cluster was recovered from the same history as this one.
    bool has_differences = false;
    bool is_new = false;  ///< Its log has no membership yet.
    bool may_found = true;
    std::optional<raft::MemberId> caller;  ///< a member of an existing cluster that knows this new one
    /// With an empty directory this member could found a second cluster (founding.h).
    bool may_found_alone = false;
    /// This member leads, its last clients have timed out, and none has come since.
    bool has_lost_clients = false;
    /// This member leads and has no live session, and its answers reach no client that asks for one.
    bool are_answers_lost = false;
    /// The setting `max-sessions` while this member leads and has that many, or else 0.
    std::int64_t sessions_full_at = 0;
    /// This member's feed has lately refused a reader, because it has too many.
    bool is_feed_full = false;
    /// The trouble of this member's driver while that lacks space. Its counters are the driver's own.
    std::optional<health::Trouble> no_space;
    /// The address at which clients reach this member is gone, or its interface has no link.
    bool lacks_ingress = false;
    bool is_sought = false;  ///< This member does not lead, and clients look for a leader here.
    /// This member leads, and its clients have fallen silent while they look for a leader at another member.
    bool is_out_of_reach = false;
    bool is_stopped = false;  ///< This member leads, and has found a cause that stops the service.
    bool has_leaders_verdict =
        false;  ///< This member follows, and its cause is the one that its leader has told.
    /// See Layer::state_for_peers(). With a container, see cluster_member/container_signs.h.
    std::uint8_t layer_state = 0;
    /// How much of the committed log it lacks, or 0 if the lag is only brief.  units: bytes
    std::int64_t behind = 0;

    /// No quorum's clocks are within kClockDifferenceMax of this member's.
    bool is_clock_wrong = false;
    /// The cluster's time is so far ahead of the members' clocks, as it is after they were set back.
    Duration time_ahead{};

    /// The free space of the member's disk, or -1 while it is not known.  units: bytes
    std::int64_t disk_free = -1;
    /// The disk has less room than the log needs until its next snapshot.
    bool is_disk_low = false;
    /// The time that the disk has taken to store a vote, while that is too slow for the election timeout.
    Duration slow_vote{};
    /// The write-ahead ring could not be made, so each commit takes more flushes.
    bool lacks_ring = false;

    /// The cluster's time at the newest snapshot on this member, or 0.  units: ns since 1970
    std::int64_t snapshot_time_ns = 0;
    std::int64_t snapshot_age_ns = -1;  ///< It is -1 without a snapshot.
    bool is_snapshot_failing = false;
    /// Why this member's last snapshot failed. It is empty if none has, or a later one succeeded.
    std::string snapshot_failure;
    /// So many queries failed, because a service threw or its answer was too long.
    std::int64_t failed_queries = 0;

    /// It is empty where a layer limits the log, since that layer then watches the claims.
    std::vector<BackupHealth> backups;
    /// How long each backup that seems to have stopped has been silent. Only a leader knows it.
    std::map<std::string, Duration> silent_backups;
    /// The number of gaps in each backup that has reported any to this leader.
    std::map<std::string, std::int64_t> backup_gaps;

    /// The silent members with which the driver gets no link, because one end refuses the other.
    std::map<raft::MemberId, health::AddressRefusal> refusals;

    /// Only a leader knows them.
    std::vector<ZoneHealth> zones{};
    bool has_lost_standby = false;   ///< This member leads the only zone that a takeover has left.
    bool has_similar_zones = false;  ///< This member leads, and two zones' names differ only in case.
    /// This member leads fewer than three voters, and its zone has the learners to make them three.
    bool has_learner_in_zone = false;
    bool waits_for_room = false;   ///< See StandbyCopy and SnapshotKeeper.
    bool awaits_takeover = false;  ///< See MarkKeeper.
    /// A backup's claim is from before the last recovery or restore.
    bool has_inherited_backup = false;

    /// units: ns since 1970
    void set_snapshot_age(std::int64_t now_ns) {
        snapshot_age_ns = snapshot_time_ns == 0 ? -1 : std::max(now_ns - snapshot_time_ns, std::int64_t{0});
    }

    /// A member that is not among the peers counts as unreachable.
    [[nodiscard]] PeerHealth peer(raft::MemberId member) const {
        for (const PeerHealth& each : peers) {
            if (each.id == member) {
                return each;
            }
        }
        return {member, Standing::kUnreachable, std::nullopt, false};
    }

    /// Whether a restart explains why the log knows this member, or another one, by another disk.
    [[nodiscard]] bool has_only_restarted(raft::MemberId member) const {
        return is_in_memory || (member == id ? ran_in_memory : peer(member).has(kSignRanInMemory));
    }
    /// Whether nothing is committed although there is a leader with enough voters.
    [[nodiscard]] bool is_stalled() const {
        return stall != Stall::kNone && has_leader && failures_bearable >= 0;
    }
    /// Whether this member has a leader and its committed log.
    [[nodiscard]] bool is_current() const {
        return !is_superseded && has_leader &&
               (standing == Standing::kVoter || standing == Standing::kPermanentLearner);
    }
    /// Says why the next member should not be stopped yet. It is empty if this member is ready.
    [[nodiscard]] std::string why_not_ready(const health::Reader& reader = {}) const;
};

/// The optional columns of kHealthFacts.
struct HealthFactOptions {
    std::string_view status_field{};  ///< The StatusAnswer has the fact in the field of this name.
    std::int64_t if_absent = 0;       ///< Readers assume it for a member that is too old to publish the fact.
    bool may_be_unknown = false;      ///< A negative value means "not known", and the metric leaves it out.
    std::span<const std::string_view> states{};  ///< the names of an enumeration's values in the metric
    std::optional<health::Kind> trouble{};       ///< The member has this trouble while the fact is not 0.
    void (*add_figures)(health::Trouble&, const MemberHealth&) = nullptr;  ///< for that trouble's words
};

/// A field of MemberHealth that is published as one number. A flag is 1 or 0, and a duration is in ns.
struct HealthFact {
    using Field = std::variant<bool MemberHealth::*, std::int32_t MemberHealth::*,
        std::int64_t MemberHealth::*, Duration MemberHealth::*, Standing MemberHealth::*,
        Stall MemberHealth::*, ContainerState MemberHealth::*>;

    Field field;
    std::int32_t counter = 0;  ///< the counter's type id
    std::string_view label;    ///< the counter's label, before the ids of the member and the cluster
    std::string_view
        metric;  ///< One that ends in `_seconds` is converted from ns, and `_total` is a counter.
    std::string_view help;
    HealthFactOptions options{};

    [[nodiscard]] std::int64_t get(const MemberHealth& health) const;
    /// A missing number counts as HealthFactOptions::if_absent. One that no enumeration can hold counts as 0.
    void set(MemberHealth& health, std::optional<std::int64_t> number) const;
};

inline void add_free_space(health::Trouble& trouble, const MemberHealth& of) {
    trouble.with("free", of.disk_free < 0 ? "" : base::size_text(of.disk_free));
}
inline void add_slow_vote(health::Trouble& trouble, const MemberHealth& of) {
    const auto present = std::ranges::count_if(of.peers, [](const PeerHealth& peer) {
        return peer.standing == Standing::kVoter || peer.standing == Standing::kCatchingUp;
    });
    const bool stops = !of.has_leader && (present + 1) * 2 > of.voters;
    trouble.with("time", base::duration_text(of.slow_vote)).when("stops", stops).when("mild", !stops);
}
inline void add_zones_learner(health::Trouble& trouble, const MemberHealth& of) {
    for (const ZoneHealth& zone : of.zones) {
        if (std::ranges::count(zone.voters, of.id) > 0 && !zone.learners.empty()) {
            trouble.with("member", zone.learners.front());
        }
    }
}
inline void add_session_limit(health::Trouble& trouble, const MemberHealth& of) {
    trouble.with("limit", of.sessions_full_at);
}
inline void add_snapshot_failure(health::Trouble& trouble, const MemberHealth& of) {
    trouble.with("reason", of.snapshot_failure.substr(0, kSnapshotFailureMax));
}
inline void add_container_state(health::Trouble& trouble, const MemberHealth& of) {
    const auto state = static_cast<std::size_t>(of.container);
    trouble.when(kContainerStateNames.at(state < kContainerStateNames.size() ? state : 0), true)
        .when("stops", of.leads || !of.has_leader);
}
inline void add_awaited_session(health::Trouble& trouble, const MemberHealth& of) {
    trouble.with("session", of.awaited_session);
}

/// A member allocates its counters in this order, so a new row goes last.
inline constexpr auto kHealthFacts = std::to_array<HealthFact>({
    {&MemberHealth::standing, 7230, "Cluster standing", "fulmar_cluster_standing",
        "Whether the cluster can count on this member.",
        {.status_field = "standing", .states = kStandingNames}},
    {&MemberHealth::failures_bearable, 7232, "Cluster failures bearable", "fulmar_cluster_failures_bearable",
        "Voters that may still fail before the cluster stops. It is negative if too few are left.",
        {.status_field = "failuresBearable", .if_absent = 1}},
    {&MemberHealth::needs_recovery, 7233, "Cluster needs recovery", "fulmar_cluster_needs_recovery",
        "1 if so many disks are lost that only `fulmar cluster recover` helps.",
        {.status_field = "needsRecovery"}},
    {&MemberHealth::is_suspended, 7234, "Cluster suspended", "fulmar_cluster_suspended",
        "1 while the cluster is suspended.", {.status_field = "isSuspended"}},
    {&MemberHealth::has_lost_clients, 7247, "Cluster clients lost", "fulmar_cluster_clients_lost",
        "1 if a leader's last clients have timed out, and none has connected since.",
        {.status_field = "hasLostClients"}},
    {&MemberHealth::is_clock_wrong, 7236, "Cluster clock wrong", "fulmar_cluster_clock_wrong",
        "1 if this member's clock differs from a quorum's clocks.", {.status_field = "isClockWrong"}},
    {&MemberHealth::time_ahead, 7237, "Cluster time ahead, ns", "fulmar_cluster_time_ahead_seconds",
        "How far the cluster's time is ahead of the members' clocks.", {.status_field = "timeAhead"}},
    {&MemberHealth::disk_free, 7238, "Cluster disk free, bytes", "fulmar_cluster_disk_free_bytes",
        "Free space on a member's disk.",
        {.status_field = "diskFree", .if_absent = -1, .may_be_unknown = true}},
    {&MemberHealth::is_disk_low, 7239, "Cluster disk low", "fulmar_cluster_disk_low",
        "1 if a member's disk has room for fewer than eight segments of the log.",
        {.status_field = "isDiskLow", .trouble = health::Kind::kDiskLow, .add_figures = add_free_space}},
    {&MemberHealth::snapshot_age_ns, 7240, "Cluster snapshot age, ns", "fulmar_cluster_snapshot_age_seconds",
        "Age of a member's newest snapshot.",
        {.status_field = "snapshotAge", .if_absent = -1, .may_be_unknown = true}},
    {&MemberHealth::is_snapshot_failing, 7241, "Cluster snapshot failing", "fulmar_cluster_snapshot_failing",
        "1 if a member's last snapshot failed.",
        {.trouble = health::Kind::kSnapshotFailing, .add_figures = add_snapshot_failure}},
    {&MemberHealth::failed_queries, 7242, "Cluster failed queries", "fulmar_cluster_failed_queries_total",
        "Queries that failed because a service threw or its answer was too long.",
        {.status_field = "failedQueries"}},
    {&MemberHealth::is_in_memory, 7298, "Cluster in memory", "fulmar_cluster_in_memory",
        "1 if a member's durability is memory."},
    {&MemberHealth::lacks_ring, 7299, "Cluster ring missing", "fulmar_cluster_ring_missing",
        "1 while a member cannot make its write-ahead ring.", {.trouble = health::Kind::kRingMissing}},
    {&MemberHealth::voters, 7400, "Cluster voters", "fulmar_cluster_voters",
        "Members that have a vote, as this member sees it."},
    {&MemberHealth::leaving, 7401, "Cluster leaving voter", "fulmar_cluster_leaving_voter",
        "The voter whose demotion or removal waits, or -1.", {.if_absent = raft::kNobody}},
    {&MemberHealth::is_superseded, 7475, "Cluster superseded", "fulmar_cluster_superseded",
        "1 while the cluster is suspended because another one has taken its place."},
    {&MemberHealth::may_found_alone, 7476, "Cluster may found alone", "fulmar_cluster_may_found_alone",
        "1 while a member could found a second cluster after losing its disk.",
        {.trouble = health::Kind::kMayFoundAlone}},
    {&MemberHealth::lacks_ingress, 7477, "Cluster ingress lost", "fulmar_cluster_ingress_lost",
        "1 while a member's address for clients is gone or has no link."},
    {&MemberHealth::ran_in_memory, 7478, "Cluster ran in memory", "fulmar_cluster_ran_in_memory",
        "1 if a member had durability memory before this start."},
    {&MemberHealth::stall, 7561, "Cluster stall", "fulmar_cluster_stall",
        "Why the leader has had work waiting for 5 s and has committed none. The state is `none` otherwise.",
        {.states = kStallNames}},
    {&MemberHealth::are_answers_lost, 7562, "Cluster answers lost", "fulmar_cluster_answers_lost",
        "1 while a leader's answers reach none of the clients that ask for a session."},
    {&MemberHealth::sessions_full_at, 7563, "Cluster sessions full", "fulmar_cluster_sessions_full",
        "The setting `max-sessions` while a leader has that many, or else 0.",
        {.trouble = health::Kind::kSessionsFull, .add_figures = add_session_limit}},
    {&MemberHealth::is_feed_full, 7564, "Cluster feed full", "fulmar_cluster_feed_full",
        "1 while a member's feed refuses readers because it has 256.", {.trouble = health::Kind::kFeedFull}},
    {&MemberHealth::has_leaders_verdict, 7565, "Cluster leader's verdict",
        "fulmar_cluster_has_leaders_verdict", "1 while a follower shows the verdict of its leader."},
    {&MemberHealth::has_lost_standby, 7566, "Cluster standby lost", "fulmar_cluster_standby_lost",
        "1 while a takeover has left a leader without a standby zone.",
        {.trouble = health::Kind::kNoStandby}},
    {&MemberHealth::has_similar_zones, 7567, "Cluster zones similar", "fulmar_cluster_zones_similar",
        "1 while a leader knows two zones whose names differ only in case.",
        {.trouble = health::Kind::kZonesSimilar}},
    {&MemberHealth::waits_for_room, 7568, "Cluster waits for room", "fulmar_cluster_waits_for_room",
        "1 while a member has no room for a newer log beside the one that it keeps.",
        {.trouble = health::Kind::kWaitsForRoom, .add_figures = add_free_space}},
    {&MemberHealth::awaits_takeover, 7569, "Cluster awaits takeover", "fulmar_cluster_awaits_takeover",
        "1 while a member is marked for a takeover, and has not joined the new history.",
        {.trouble = health::Kind::kAwaitsTakeover}},
    {&MemberHealth::has_learner_in_zone, 7573, "Cluster learner in zone",
        "fulmar_cluster_learner_in_serving_zone",
        "1 while a leader bears no failure, and its zone has learners that could vote.",
        {.trouble = health::Kind::kLearnerInServingZone, .add_figures = add_zones_learner}},
    {&MemberHealth::container, 7572, "Cluster container", "fulmar_cluster_container",
        "The state of a member's Java container. It is `fine` on a member with other services.",
        {.states = kContainerStateNames,
            .trouble = health::Kind::kNoContainer,
            .add_figures = add_container_state}},
    {&MemberHealth::container_errors, 7574, "Cluster container errors",
        "fulmar_cluster_container_errors_total",
        "Exceptions that a member's Java container has caught, except those of snapshots.",
        {.trouble = health::Kind::kContainerThrew}},
    {&MemberHealth::awaited_session, 7575, "Cluster awaited session", "fulmar_cluster_awaited_session",
        "The session whose slow client has held a Java service back for 5 s, or 0.",
        {.trouble = health::Kind::kServiceWaits, .add_figures = add_awaited_session}},
    {&MemberHealth::is_snapshot_empty, 7576, "Cluster snapshot empty", "fulmar_cluster_snapshot_empty",
        "1 if a member has started from its newest snapshot, and a service wrote nothing to that.",
        {.trouble = health::Kind::kSnapshotEmpty}},
    {&MemberHealth::is_authenticator_silent, 7577, "Cluster authenticator silent",
        "fulmar_cluster_authenticator_silent", "1 while a member's Java authenticator does not answer.",
        {.trouble = health::Kind::kAuthenticatorSilent}},
    {&MemberHealth::are_logins_late, 7579, "Cluster logins late", "fulmar_cluster_logins_late",
        "1 for 30 s after a member with a Java authenticator has turned a login away for lack of time or room.",
        {.trouble = health::Kind::kLoginsLate}},
    {&MemberHealth::slow_vote, 7587, "Cluster slow vote, ns", "fulmar_cluster_slow_vote_seconds",
        "How long a member's disk has taken to store a vote, while that is over half of `election-timeout`, or else 0.",
        {.trouble = health::Kind::kDiskSlow, .add_figures = add_slow_vote}},
});

/// Returns the type id of a field's counter. It does not compile for a field without a row.
[[nodiscard]] consteval std::int32_t counter_of(HealthFact::Field field) {
    return std::ranges::find(kHealthFacts, field, &HealthFact::field)->counter;
}
inline constexpr std::int32_t kStandingCounter = counter_of(&MemberHealth::standing);

[[nodiscard]] health::Troubles troubles_of(const MemberHealth& health);
/// Returns the trouble of an even number of voters, or nothing for an odd number.
[[nodiscard]] std::optional<health::Trouble> even_voters(int voters);

}  // namespace fulmar::cluster
