#include "sequencer/leader/work_budget.h"

#include <algorithm>
#include <utility>

#include "sequencer/order/pace.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kWorkInEntry = milliseconds(20);

}  // namespace

void WorkBudget::on_handled(std::uint64_t index, Instant now) {
    const Pending* newest = nullptr;
    for (; first_ < batches_.size(); ++first_) {
        Pending& batch = batches_[first_];
        const auto left = static_cast<std::int64_t>(batch.last - std::min(batch.last, index));
        if (const std::int64_t handled = batch.left - left; handled > 0) {
            batch.left = left;
            batch.ahead += handled;
            pending_ -= handled;
            newest = &batch;
        }
        if (left > 0) {
            break;
        }
    }
    if (newest == nullptr) {
        return;
    }
    measure(*newest, now);
    uncommitted_ = std::max(uncommitted_, first_);
    if (2 * first_ >= batches_.size()) {
        batches_.erase(batches_.begin(), batches_.begin() + static_cast<std::ptrdiff_t>(first_));
        uncommitted_ -= std::exchange(first_, 0);
    }
}

void WorkBudget::measure(const Pending& batch, Instant now) {
    const Duration took = now - batch.taken_at;
    const bool is_committed = batch.committed_at < now;  // An eager replica may answer before that.
    const Duration after_commit = is_committed ? now - batch.committed_at : Duration{};
    // Only a message without a queue before it can show that the way has become longer.
    round_trip_ = std::min(after_commit, batch.ahead <= kMin ? round_trip_ + queue_time_ : round_trip_);
    const Duration target = took - (after_commit - round_trip_) + queue_time_;
    const Pace pace{batch.ahead, took};
    const std::int64_t wanted = std::clamp(pace.within(target), kMin, std::max(2 * batch.ahead, kUnusedMax));
    size_ = took < target ? std::max(size_, wanted) : std::min(size_, wanted);
    needed_ = std::max(needed_, wanted);
    entry_max_ = Pace{batch.ahead, is_committed ? after_commit : took}.within(kWorkInEntry);
    wait_ = std::min(took, target);
    handled_at_ = now;
}

void WorkBudget::age(Instant now) {
    if (now >= age_at_) {
        age_at_ = now + seconds(1);
        size_ = std::clamp(needed_ > 0 ? needed_ : kUnusedMax, size_ / 2, size_);
        needed_ = 0;
    }
}

}  // namespace fulmar::sequencer
