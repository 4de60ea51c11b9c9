// A follower's snapshots: loading one at the start, and taking, storing and announcing the next ones.
#include <string>
#include <utility>

#include "base/plant.h"
#include "sequencer/client/follower_core.h"

namespace fulmar {

Status Follower::Core::load_snapshot() {
    sequencer::HostLoad load(host_);
    FULMAR_TRY(was_found, snapshots_->load([&](std::span<const std::byte> bytes) {
        (void)client_.poll();  // keeps a client without its own thread alive during a long load
        return load.take(bytes);
    }));
    return was_found ? load.end() : Done{};
}

void Follower::Core::step_snapshot(Instant now) {
    if (is_storing_ && !snapshots_->is_busy()) {
        on_stored();
    }
    if (!in_progress_) {
        const bool is_due =
            now >= snapshot_at_ && host_.index() != stored_.index && host_.may_snapshot() && !is_storing_;
        if (!is_due) {
            return;
        }
        snapshot_at_ = now + options_.snapshot_interval;
        pending_ = {host_.index(), host_.position()};
        in_progress_.emplace(host_);
    }
    const Result<bool> is_done = in_progress_->step(snapshot_);
    if (!is_done) {
        on_failed_snapshot(is_done.error());
    } else if (*is_done) {
        FULMAR_ASSERT(host_.index() == pending_.index, "no message is applied during a snapshot");
        FULMAR_ASSERT(!is_storing_, "one snapshot is stored at a time");
        snapshots_->store(pending_.index, std::exchange(snapshot_, {}));
        is_storing_ = true;
    } else {
        return;
    }
    snapshot_.clear();
    in_progress_.reset();
}

void Follower::Core::on_stored() {
    FULMAR_ASSERT(is_storing_ && !in_progress_, "a snapshot is taken only after the previous one is stored");
    is_storing_ = false;
    if (const auto error = snapshots_->take_error()) {
        return on_failed_snapshot(*error);
    }
    FULMAR_SIM_ASSERT(pending_.position >= stored_.position, "snapshots move forward in the log");
    stored_ = pending_;
    failed_snapshots_ = 0;
    counters_->set_failed_snapshots(0);
    for (const Hosted& hosted : hosted_) {
        if (hosted.writer != nullptr) {
            hosted.writer->on_snapshot(stored_.index, stored_.position);
        }
    }
}

void Follower::Core::on_failed_snapshot(const Error& why) {
    counters_->set_failed_snapshots(++failed_snapshots_);
    for (const Hosted& hosted : hosted_) {
        if (hosted.writer != nullptr) {
            hosted.writer->on_failed_snapshot(pending_.position, why.message);
        }
    }
    report({why.code, why.message + "; the replica continues, and would restart from index " +
                          std::to_string(stored_.index)});
}

void Follower::Core::take_last_snapshot() {
    snapshots_->wait();
    snapshot_at_ = {};
    do {
        step_snapshot({});
    } while (in_progress_);
    snapshots_->wait();
    if (is_storing_) {
        on_stored();
    }
}

}  // namespace fulmar
