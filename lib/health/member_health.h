/// What a member knows about its own health and the cluster's. The status, the counters and the readiness
/// probe all show this one value. Their readers rebuild it as far as they can, and judge it as the member
/// does.
/// threads: values.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/time.h"
#include "health/link_facts.h"
#include "health/trouble.h"
#include "raft/types.h"

namespace fulmar::cluster {

/// Whether the cluster can count on a member. The numbers are in counters and in messages between members.
enum class Standing : std::uint8_t {
    kVoter = 0,        ///< It votes, and has the committed log.
    kCatchingUp = 1,   ///< It lacks a part of the committed log, or has not applied the log since its start.
    kLearner = 2,      ///< The leader is taking it in. It votes when it has caught up.
    kOtherDisk = 3,    ///< The log knows it by another disk. It needs `fulmar cluster replace`.
    kUnreachable = 4,  ///< It does not answer.
    kRemoved = 5,      ///< It is configured, but not in the membership.
    kPermanentLearner = 6,  ///< It has the committed log, and gets no vote until an operator promotes it.
};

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

/// A member tells the others these fields of its MemberHealth, as bits. They are in counters too.
enum Sign : std::uint8_t {
    kSignDiskLow = 1,
    kSignLacksIngress = 2,
    kSignRanInMemory = 4,
    kSignSought = 8,
    kSignStopped = 16,
    kSignStalled = 32
};

/// Why a leader that has work waiting gets none done. The numbers are in counters.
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

struct PeerHealth {
    raft::MemberId id = raft::kNobody;
    Standing standing = Standing::kUnreachable;
    /// That member's clock minus this member's. It is empty if the member is silent or of an older build.
    std::optional<Duration> clock_difference;
    bool answers = false;
    std::uint8_t signs = 0;  ///< A member that is silent or of an older build has none.
    std::uint8_t layer_state = 0;
    std::int64_t behind = 0;  ///< Only a leader knows it.

    [[nodiscard]] bool has(Sign sign) const { return (signs & sign) != 0; }
};

/// How near a backup's claim on the log is to its limit. The numbers are in counters.
enum class BackupClaimState : std::uint8_t {
    kFine = 0,
    kHalf = 1,
    kFourFifths = 2,
    kLost = 3,  ///< It has given way, and its log is removed.
};

struct BackupHealth {
    std::string name;
    std::int64_t bytes = 0;  ///< the log that it holds
    BackupClaimState state = BackupClaimState::kFine;
    std::int64_t limit = 0;  ///< at which its claim gives way, if that is known
};

struct MemberHealth {
    raft::MemberId id = raft::kNobody;
    std::string addresses;  ///< of all members, as `--members` takes them
    Standing standing = Standing::kCatchingUp;
    bool has_leader = false;
    bool leads = false;
    Stall stall = Stall::kNone;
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
    bool has_differences = false;
    bool is_new = false;  ///< Its log has no membership yet.
    bool may_found = true;
    std::optional<raft::MemberId> caller;  ///< It knows this new member from an existing cluster.
    /// With an empty directory this member could found a second cluster (founding.h).
    bool may_found_alone = false;
    /// This member leads, its last clients have timed out, and none has come since.
    bool has_lost_clients = false;
    /// This member leads and has no live session, and its answers reach no client that asks for one.
    bool are_answers_lost = false;
    /// The address at which clients reach this member is gone, or its interface has no link.
    bool lacks_ingress = false;
    bool is_sought = false;  ///< This member does not lead, and clients look for a leader here.
    /// This member leads, and its clients have fallen silent while they look for a leader at another member.
    bool is_out_of_reach = false;
    bool is_stopped = false;       ///< This member leads, and has found a cause that stops the service.
    std::uint8_t layer_state = 0;  ///< See Layer::state_for_peers().
    /// The committed log that it lacks, or 0 unless that has lasted.  units: bytes
    std::int64_t behind = 0;

    /// No quorum's clocks are within kClockDifferenceMax of this member's.
    bool is_clock_wrong = false;
    /// The cluster's time is so far ahead of the members' clocks, as it is after they were set back.
    Duration time_ahead{};

    /// The free space of the member's disk, or -1 while it is not known.  units: bytes
    std::int64_t disk_free = -1;
    /// The disk has less room than the log needs until its next snapshot.
    bool is_disk_low = false;
    /// The write-ahead ring could not be made, so each commit takes more flushes.
    bool lacks_ring = false;

    /// The cluster's time at the newest snapshot on this member, or 0.  units: ns since 1970
    std::int64_t snapshot_time_ns = 0;
    bool is_snapshot_failing = false;
    /// Why this member's last snapshot failed. It is empty if none has, or a later one succeeded.
    std::string snapshot_failure;
    /// So many queries failed, because a service threw or its answer was too long.
    std::int64_t failed_queries = 0;

    /// It is empty where a layer limits the log, since that layer then watches the claims.
    std::vector<BackupHealth> backups;
    /// How long each backup that seems to have stopped has been silent. Only a leader knows it.
    std::map<std::string, Duration> silent_backups;

    /// The silent members with which the driver gets no link, because one end refuses the other.
    std::map<raft::MemberId, health::AddressRefusal> refusals;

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
    /// A lack of a leader or of voters is a trouble of its own.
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

[[nodiscard]] health::Troubles troubles_of(const MemberHealth& health);
/// Returns nothing for an odd number.
[[nodiscard]] std::optional<health::Trouble> even_voters(int voters);

}  // namespace fulmar::cluster
