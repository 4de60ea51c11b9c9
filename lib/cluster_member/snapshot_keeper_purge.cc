// Which log and which snapshots a member keeps.
#include <algorithm>
#include <functional>
#include <string>

#include "base/assert.h"
#include "base/plant.h"
#include "cluster_member/snapshot_keeper.h"

namespace fulmar::cluster {
namespace {

// So many snapshots stay between the one where the kept log starts and the last two. A layer's log is purged
// only up to a snapshot, so it needs many. A plain cluster's snapshots may be large.
constexpr std::size_t kBetweenMaxOfLayer = 8;
constexpr std::size_t kBetweenMaxOfBackups = 2;

}  // namespace

/// A quorum of voters holds a snapshot of this position, or a later one; -1: of none.
std::int64_t SnapshotKeeper::counted() {
    positions_.clear();
    for (const raft::Member& member : node_.membership().members) {
        if (member.is_voter) {
            const auto held = held_.find(member.id);
            positions_.push_back(member.id == options_.id ? shelf_.newest()
                                 : held != held_.end()    ? held->second
                                                          : -1);
        }
    }
    std::sort(positions_.begin(), positions_.end(), std::greater<>());
    return positions_[node_.membership().quorum() - 1];
}

std::int64_t SnapshotKeeper::log_room() const {
    if (disk_free_ < 0) {
        return INT64_MAX;
    }
    // Only whole segments are removed, so one more may stay than is allowed.
    return std::max<std::int64_t>(
        length_at_free_ + disk_free_ - options_.disk_reserve() - options_.segment_length, 0);
}

/// Returns the lowest position that a backup claims and that is still there, or INT64_MAX.
std::int64_t SnapshotKeeper::backups_need_from() const {
    std::int64_t lowest = INT64_MAX;
    for (const BackupClaim& backup : state_.backups()) {
        if (backup.position >= log_.begin_position()) {
            lowest = std::min(lowest, backup.position);
        }
    }
    return lowest;
}

/// Returns the position from which claims keep the log, within their limits.
std::int64_t SnapshotKeeper::claimed_from() const {
    if (state_.limits_own_log()) {
        return state_.log_needed_from();
    }
    return std::min(std::max(state_.log_needed_from(), log_.end() - log_allowed()),
        std::max(backups_need_from(), backups_floor()));
}

std::int64_t SnapshotKeeper::backups_floor() const {
    return log_.end() - log_for_backups().limit;
}

/// Returns the last place at or before `position` from which this member can rebuild its state: a snapshot in
/// the log, or 0. If there is none, it returns the first such place, or -1.
std::int64_t SnapshotKeeper::start_for(std::int64_t position) const {
    const std::int64_t before = shelf_.at_or_before(position);
    if (before >= log_.begin_position()) {
        return before;
    }
    return log_.begin_position() == 0 ? 0 : oldest();
}

std::optional<std::int64_t> SnapshotKeeper::join_position() const {
    if (node_.role() != raft::Role::kLeader || loading_ != nullptr) {
        return std::nullopt;
    }
    if (has_state_in_log_only()) {
        return 0;  // The member replays the log, and installs no snapshot.
    }
    return keeps_history() && !FULMAR_PLANTED(kPromotedWithoutLog) ? start_for(claimed_from()) : -1;
}

/// A state that is still being rebuilt has the claims of an earlier time, or those of the first level.
bool SnapshotKeeper::knows_claims() const {
    // After an empty snapshot, an earlier leader may have said 0 at any level. Nobody corrects that for a
    // leader.
    const bool may_have_been_empty = options_.make_external || !options_.services_with_state.empty();
    const bool is_told_of_claims =
        join_at_ > 0 || (join_at_ == 0 && !(may_have_been_empty && node_.role() == raft::Role::kLeader));
    return loading_ == nullptr && state_.position() >= std::min(end_at_opening_, log_.end()) &&
           (!is_told_of_claims || state_.history().level >= Level::kHistory);
}

bool SnapshotKeeper::keeps_whole_log() {
    // Users of Aeron expect that they can give up their newest snapshot, also if it is their first.
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): it is tested on this line
    return (empty_ && shelf_.log_begin(counted()) <= *empty_) ||
           (options_.make_external && log_.begin_position() == 0 && shelf_.at_or_before(counted() - 1) < 0);
}

void SnapshotKeeper::tidy(Instant now) {
    if (!knows_claims() || copy_.holds_files() || keeps_whole_log()) {
        return;
    }
    const std::int64_t all_before = counted();
    const std::int64_t unneeded = std::min({shelf_.log_begin(all_before), state_.position(), claimed_from()});
    if (!keeps_history()) {
        purge(unneeded, now);
        return shelf_.tidy(all_before);
    }
    const std::int64_t start = start_for(unneeded);
    if (state_.limits_own_log()) {
        purge(start <= unneeded ? start : 0, now);
        shelf_.tidy(all_before, start, kBetweenMaxOfLayer);
    } else {
        // The limit for backups holds even where no snapshot is.
        purge(std::min(std::max(start, backups_floor()), unneeded), now);
        shelf_.tidy(all_before, start, kBetweenMaxOfBackups);
    }
}

/// Returns the position from which followers that are catching up hold the log, or INT64_MAX.
std::int64_t SnapshotKeeper::catchups_need_from(Instant now) {
    for (const MemberAddress& member : options_.members) {
        const std::int64_t acknowledged = node_.acknowledged_by(member.id);
        if (const auto begin = catchup_.replay_begin(member.id)) {
            holds_.note(member.id, std::max(*begin, acknowledged), now);
        } else if (acknowledged >= shelf_.newest()) {
            holds_.release(member.id);
        }
    }
    // A follower that is slower than the log grows must not fill the disk.
    const std::int64_t layer_max = std::min(options_.layer.log_max, INT64_MAX / 2) * 2;
    const std::int64_t most = std::min(log_room(), state_.limits_own_log() ? layer_max : INT64_MAX);
    return holds_.held_from(std::max(log_.begin_position(), log_.end() - most), now);
}

void SnapshotKeeper::purge(std::int64_t position, Instant now) {
    const std::int64_t before = log_.begin_position();
    position = std::min(position, catchups_need_from(now));
    if (position <= before || log_.is_closed()) {
        return;
    }
    FULMAR_ASSERT(position <= shelf_.newest() && position <= state_.position(),
        "only log that is applied and that a snapshot covers is purged");
    FULMAR_SIM_ASSERT(position <= claimed_from(), "claimed log is kept");
    log_.purge(position);
    if (const std::int64_t begin = log_.begin_position(); begin > before && options_.on_notice) {
        options_.on_notice("member " + std::to_string(options_.id) + " purged " +
                           std::to_string(begin - before) +
                           " bytes of its log, which now begins at position " + std::to_string(begin) +
                           " and holds " + std::to_string(log_.end() - begin) + " bytes");
    }
}

}  // namespace fulmar::cluster
