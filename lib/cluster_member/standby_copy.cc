#include "cluster_member/standby_copy.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::cluster {

/// A plain cluster's snapshot has the whole state. A member that has just started may not have applied its
/// record yet, so its zone counts too.
bool StandbyCopy::is_standby() const {
    const MemberOptions& options = parts_.options;
    const raft::Member* own = parts_.node.membership().find(options.id);
    return options.layer.reads_log && own != nullptr && !own->is_voter &&
           (!options.zone.empty() ||
               role_in(parts_.state.member_records(), options.id) != MemberRole::kVoter);
}

void StandbyCopy::look(std::int64_t disk_free, std::int64_t awaited_bytes) {
    const Starts starts = is_standby() ? parts_.state.starts() : Starts::kHeld;
    is_current_ = starts == Starts::kHeld && awaited_bytes == 0;
    const bool has_copy = parts_.node.log_end() > 0;
    is_nearly_full_ = disk_free >= 0 && disk_free < parts_.options.disk_reserve() / 2;
    lacks_room_ = !is_current_ && has_copy &&
                  (starts == Starts::kNoRoom ||
                      (disk_free >= 0 && disk_free < awaited_bytes + parts_.options.disk_reserve()));
    if (starts == Starts::kHeld) {
        usable_until_ = parts_.state.position();
    } else if (!is_guarding()) {
        usable_until_ = -1;
    }
    if (starts == Starts::kHeld && marks_.old_copy_end) {
        first_usable_ = std::min(first_usable_, usable_until_);
    }
    if (dropping_ != nullptr ||
        (marks_.old_copy_end && (first_usable_ <= parts_.node.durable() || !is_guarding()))) {
        drop_old_copy();
    }
}

void StandbyCopy::drop_old_copy() {
    if (dropping_ == nullptr) {
        dropping_ = std::make_unique<NameChanges>(parts_.storage, marks_.steps_to_drop());
    }
    dropping_->poll();
    if (!dropping_->is_done()) {
        return;
    }
    if (const auto done = std::exchange(dropping_, nullptr); !done->error()) {
        marks_ = {};
    } else if (parts_.options.on_error) {
        parts_.options.on_error(*done->error());
    }
}

bool StandbyCopy::holds_files() const {
    return is_guarding() && parts_.state.starts() != Starts::kHeld && !FULMAR_PLANTED(kLastStartRemoved);
}

StandbyCopy::Install StandbyCopy::how_to_install() const {
    if (!is_guarding() || parts_.node.log_end() == 0 || FULMAR_PLANTED(kCatchUpErases)) {
        return Install::kReplaceLog;
    }
    if (marks_.old_copy_end) {
        return usable_until_ >= 0 || dropping_ != nullptr ? Install::kWait : Install::kReplaceLog;
    }
    return lacks_room_ ? Install::kWait : Install::kKeepLog;
}

UsableCopy StandbyCopy::report() const {
    return {std::max(usable_until_, marks_.old_copy_end.value_or(-1)), is_standby() && !is_current_};
}

}  // namespace fulmar::cluster
