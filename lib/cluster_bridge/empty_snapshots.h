/// Decides whether a snapshot counts to which the service has written nothing. A service with state loses it
/// by such a snapshot, and one without state fills its disk unless it counts (lib/decisions/0158).
/// threads: the member's.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "cluster_bridge/snapshot_frames.h"

namespace fulmar::bridge {

class EmptySnapshots {
  public:
    /// setting: Options::empty_snapshots.
    explicit EmptySnapshots(std::optional<bool> setting) : setting_(setting) {}

    /// It gets each record of the snapshot that the member loads.
    void on_record(Bytes record) { has_accepted_ = may_lack_state(record, has_accepted_); }
    void on_loaded(bool is_empty) { is_newest_empty_ = is_empty; }
    /// room: how much log the disk can hold. is_needed_by_peer: is_needed() of another member.
    void on_disk(std::int64_t log_length, std::int64_t room, std::int64_t interval, bool is_needed_by_peer) {
        // No log is freed before the second snapshot from now.
        const std::int64_t left = room - log_length;
        is_short_of_room_ = interval > 0 && (left < log_length || left / 3 < interval);
        is_needed_by_peer_ = is_needed_by_peer;
    }

    /// Returns why the snapshot that the container has just written must not be stored, or an empty text.
    [[nodiscard]] std::string_view judge(bool is_empty, bool is_commanded) {
        if (is_empty && !counts_unasked() && (!is_commanded || setting_.has_value())) {
            return setting_.has_value()
                       ? "onTakeSnapshot wrote nothing: let it write the service's state, or set container.empty-snapshots = true for a service without state"
                       : "onTakeSnapshot wrote nothing: set container.empty-snapshots to true if the service has no state, and else to false, or its log is removed when the disk is half full";
        }
        is_newest_empty_ = is_empty;
        has_accepted_ = is_empty && (has_accepted_ || !is_commanded);
        return {};
    }

    /// This member needs them to count. Only a quorum's snapshots free its log, so the others must know.
    [[nodiscard]] bool is_needed() const {
        return !setting_.has_value() && (is_short_of_room_ || (has_accepted_ && is_newest_empty_));
    }
    [[nodiscard]] bool counts_unasked() const { return setting_.value_or(is_needed() || is_needed_by_peer_); }
    /// An automatic one has counted, and no snapshot since has had state.
    [[nodiscard]] bool has_accepted() const { return has_accepted_; }
    /// A start from the newest snapshot would lose state, for all that the member knows.
    [[nodiscard]] bool is_risky() const { return is_newest_empty_ && !setting_.value_or(false); }

  private:
    const std::optional<bool> setting_;
    bool is_newest_empty_ = false;  // the last one that was loaded or has counted
    bool has_accepted_ = false;
    bool is_short_of_room_ = false;
    bool is_needed_by_peer_ = false;
};

}  // namespace fulmar::bridge
