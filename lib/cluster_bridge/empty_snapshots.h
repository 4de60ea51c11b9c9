/// Decides whether a snapshot counts to which the service has written nothing. A service with state loses it
/// by such a snapshot, and one without state fills its disk unless it counts (lib/decisions/0158).
/// threads: the member's.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "cluster_bridge/snapshot_frames.h"
#include "cluster_member/container_signs.h"
#include "health/member_health.h"

namespace fulmar::bridge {

class EmptySnapshots {
  public:
    /// A start replays all that is kept.
    static constexpr std::int64_t kLogMax = std::int64_t{16} << 30;

    /// setting: Options::empty_snapshots.
    explicit EmptySnapshots(std::optional<bool> setting) : setting_(setting) {}

    /// It gets each record of the snapshot that the member loads.
    void on_record(Bytes record) { has_accepted_ = may_lack_state(record, has_accepted_); }
    void on_loaded(bool is_empty) { is_newest_empty_ = has_started_empty_ = is_empty; }
    /// An automatic one that had failed counts after all.
    void on_spare_used() { accept_automatic(); }
    /// Call it once a second with a room that is known. A shortage then counts only if it lasts, or is
    /// there from the start.
    void note_room(std::int64_t room) {
        std::shift_left(rooms_.begin(), rooms_.end(), 1);
        rooms_.back() = room;
    }
    /// length: includes what the member has yet to fetch.  room: how much log the disk can hold.
    void on_disk(std::int64_t log_begin, std::int64_t length, std::int64_t room, std::int64_t interval) {
        room = std::max(room, std::ranges::max(rooms_));
        // No log is freed before the second snapshot from now.
        is_log_too_long_ = length > std::min(room / 2, kLogMax) || (room - length) / 3 < interval;
        is_log_whole_ = log_begin == 0;
    }
    void on_peers(std::span<const cluster::PeerHealth> peers) {
        has_peer_with_state_ = std::ranges::any_of(peers, [](const cluster::PeerHealth& peer) {
            return peer.standing == cluster::Standing::kVoter && peer.answers && peer.has_container &&
                   (peer.layer_state & cluster::kHasKeptState) != 0;
        });
        std::erase_if(needy_, [peers](const auto& each) {
            return std::ranges::find(peers, each.first, &cluster::PeerHealth::id) == peers.end();
        });
        for (const cluster::PeerHealth& peer : peers) {
            if (const Need need = need_of(peer); need != Need::kNone) {
                needy_[peer.id] = need;
            } else {
                needy_.erase(peer.id);
            }
        }
    }

    /// Returns why the snapshot that the container has just written must not be stored, or an empty text.
    [[nodiscard]] std::string_view judge(bool is_empty, bool is_commanded) {
        if (is_empty && emptiness() != cluster::Emptiness::kCounts &&
            (!is_commanded || setting_.has_value())) {
            return setting_.has_value()
                       ? "onTakeSnapshot wrote nothing: let it write the service's state, or set container.empty-snapshots = true for a service without state"
                       : "onTakeSnapshot wrote nothing: set container.empty-snapshots to true if the service has no state, and else to false, or its log is removed at 16 GiB or when a disk runs short";
        }
        if (is_empty && !is_commanded) {
            accept_automatic();
        }
        is_newest_empty_ = is_empty;
        has_accepted_ = has_accepted_ && is_empty;
        return {};
    }
    /// Returns a line that says why automatic ones have begun to count, or an empty text.
    [[nodiscard]] std::string take_notice() { return std::exchange(notice_, {}); }

    /// This member needs them to count. Only a quorum's snapshots free its log, so the others must know.
    [[nodiscard]] bool is_needed() const {
        return !setting_.has_value() &&
               (is_log_too_long_ || (has_accepted_ && is_newest_empty_ && !is_log_whole_));
    }
    [[nodiscard]] cluster::Emptiness emptiness() const {
        using enum cluster::Emptiness;
        if (setting_.has_value()) {
            return *setting_ ? kCounts : kNever;
        }
        return is_needed() || !needy_.empty() ? kCounts : kNotYet;
    }
    /// An automatic one has counted, and no snapshot since has had state.
    [[nodiscard]] bool has_accepted() const { return has_accepted_; }
    /// A start from the newest snapshot would lose state, for all that the member knows.
    [[nodiscard]] bool is_risky() const { return is_newest_empty_ && !setting_.value_or(false); }
    [[nodiscard]] bool has_started_empty() const { return has_started_empty_; }
    /// Another voter has the state that this member's start has lost.
    [[nodiscard]] bool has_lost_state() const { return has_started_empty_ && has_peer_with_state_; }
    /// Returns its bits of PeerHealth::layer_state.
    [[nodiscard]] std::uint8_t signs() const {
        return cluster::kJudgesEmptySnapshots | (is_needed() ? cluster::kNeedsEmptySnapshots : 0) |
               (setting_ == false && !has_started_empty_ ? cluster::kHasKeptState : 0) |
               (has_lost_state() ? cluster::kHasLostState : 0);
    }

  private:
    /// Why another member needs them to count.
    enum class Need : std::uint8_t {
        kNone,
        kRoom,          ///< is_needed() holds there.
        kOlderRelease,  ///< It cannot say whether it lacks room.
    };

    [[nodiscard]] Need need_of(const cluster::PeerHealth& peer) const {
        if (peer.standing == cluster::Standing::kRemoved || (peer.answers && !peer.has_container)) {
            return Need::kNone;
        }
        if (!peer.answers) {
            // One that lacks room says so again when it returns. An older one would fetch the whole log.
            const auto last = needy_.find(peer.id);
            return last != needy_.end() && last->second == Need::kOlderRelease ? last->second : Need::kNone;
        }
        if ((peer.layer_state & cluster::kJudgesEmptySnapshots) == 0) {
            return Need::kOlderRelease;
        }
        return (peer.layer_state & cluster::kNeedsEmptySnapshots) != 0 ? Need::kRoom : Need::kNone;
    }

    void accept_automatic() {
        is_newest_empty_ = true;
        if (std::exchange(has_accepted_, true) || setting_.has_value()) {
            return;
        }
        const bool is_older = !needy_.empty() && needy_.begin()->second == Need::kOlderRelease;
        notice_ =
            "empty snapshots of the Java service now free its log, because " +
            (needy_.empty() ? "this member" : "member " + std::to_string(needy_.begin()->first)) +
            (is_older ? " runs an older release: if the service has state, upgrade that member, and"
                      : " has a short disk, 16 GiB of log, or has freed its own: if the service has state,") +
            " restart all members with container.empty-snapshots = false";
    }

    const std::optional<bool> setting_;
    bool is_newest_empty_ = false;  // the last one that was loaded or has counted
    bool has_accepted_ = false;
    bool has_started_empty_ = false;
    bool has_peer_with_state_ = false;
    bool is_log_too_long_ = false;
    bool is_log_whole_ = true;
    std::array<std::int64_t, 6> rooms_{};
    std::map<raft::MemberId, Need> needy_;
    std::string notice_;
};

}  // namespace fulmar::bridge
