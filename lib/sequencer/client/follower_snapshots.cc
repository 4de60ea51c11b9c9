// A follower's snapshots: loading one at the start, and taking, storing and announcing the next ones.
#include <string>
#include <utility>

#include "sequencer/client/follower_core.h"

namespace fulmar {

Status Follower::Core::load_snapshot() {
    sequencer::HostLoad load(host_);
    FULMAR_TRY(was_there, snapshots_->load([&](std::span<const std::byte> bytes) {
        (void)client_.poll();  // the driver drops a client without a thread that is not polled for long
        return load.take(bytes);
    }));
    return was_there ? load.end() : Done{};
}

void Follower::Core::step_snapshot(Instant now) {
    if (is_storing_ && !snapshots_->is_busy()) {
        on_stored();
    }
    if (!taking_) {
        const bool is_due =
            now >= snapshot_at_ && host_.index() != stored_.index && host_.may_snapshot() && !is_storing_;
        if (!is_due) {
            return;
        }
        snapshot_at_ = now + options_.snapshot_interval;
        begun_ = {host_.index(), host_.position()};
        taking_.emplace(host_);
    }
    const Result<bool> is_done = taking_->step(snapshot_);
    if (!is_done) {
        on_failed_snapshot(is_done.error());
    } else if (*is_done) {
        snapshots_->store(begun_.index, std::exchange(snapshot_, {}));
        is_storing_ = true;
    } else {
        return;
    }
    snapshot_.clear();
    taking_.reset();
}

void Follower::Core::on_stored() {
    is_storing_ = false;
    if (const auto error = snapshots_->take_error()) {
        return on_failed_snapshot(*error);
    }
    stored_ = begun_;
    failed_snapshots_ = 0;
    counters_->set_failed_snapshots(0);
    for (const Member& member : members_) {
        if (member.writer != nullptr) {
            member.writer->on_snapshot(stored_.index, stored_.position);
        }
    }
}

void Follower::Core::on_failed_snapshot(const Error& why) {
    counters_->set_failed_snapshots(++failed_snapshots_);
    report({why.code, why.message + "; the replica goes on, and would restart from index " +
                          std::to_string(stored_.index)});
}

void Follower::Core::take_last_snapshot() {
    snapshots_->wait();
    snapshot_at_ = {};
    do {
        step_snapshot({});
    } while (taking_);
    snapshots_->wait();
    if (is_storing_) {
        on_stored();
    }
}

}  // namespace fulmar
