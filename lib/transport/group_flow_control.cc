#include "transport/group_flow_control.h"

#include <algorithm>
#include <functional>

#include "base/plant.h"

namespace fulmar::transport {

std::int64_t GroupFlowControl::lowest() const {
    std::int64_t lowest = INT64_MAX;
    for (std::size_t i = 0; i < count_; ++i) {
        lowest = std::min(lowest, receivers_[i].limit);
    }
    if (FULMAR_PLANTED(kGroupFollowsFastest)) {
        for (std::size_t i = 0; i < count_; ++i) {
            lowest = std::max(lowest, receivers_[i].limit);
        }
    }
    return setup_limit_ ? std::min(lowest, *setup_limit_) : lowest;
}

std::int64_t GroupFlowControl::lowest_of_quorum() const {
    FULMAR_SIM_ASSERT(
        options_.size_min > 0 && has_required_receivers(), "only a complete quorum sets the limit");
    std::array<std::int64_t, kReceiversMax> limits{};
    const auto end = std::transform(receivers_.begin(), receivers_.begin() + count_, limits.begin(),
        [](const Receiver& receiver) { return receiver.limit; });
    const auto last = limits.begin() + options_.size_min - 1;
    std::nth_element(limits.begin(), last, end, std::greater<>());
    return *last;
}

std::int64_t GroupFlowControl::limit_of_group(std::int64_t limit) const {
    if (options_.is_free && count_ > 0) {
        return kNoLimit;
    }
    if (count_ == 0 || !has_required_receivers()) {
        return limit;
    }
    return std::max(limit, options_.is_quorum ? lowest_of_quorum() : lowest());
}

/// Limits are not compared, because a receiver whose window is small never reaches those of the others.
bool GroupFlowControl::may_join(std::int64_t position, std::int32_t window) const {
    if (count_ == 0 || count_ == kReceiversMax || options_.is_quorum || options_.is_free) {
        return count_ < kReceiversMax;
    }
    if (setup_limit_ && position + window >= *setup_limit_ - window) {
        return true;  // The sender has stood still for it, however far the others have got.
    }
    const Receiver& slowest = *std::min_element(receivers_.begin(), receivers_.begin() + count_,
        [](const Receiver& a, const Receiver& b) { return a.position < b.position; });
    return slowest.position - position <= std::max<std::int64_t>(window, slowest.limit - slowest.position);
}

std::int64_t GroupFlowControl::on_status_message(
    Instant now, const wire::StatusMessage& message, std::int64_t position, std::int64_t limit) {
    const bool is_leaving = (message.flags & wire::flag::kSmEndOfStream) != 0;
    const std::int64_t receiver_limit = position + message.receiver_window;
    if (is_leaving) {
        remove(message.receiver_id);
    } else if (is_waited_for(message)) {
        std::size_t index = 0;
        while (index < count_ && receivers_[index].id != message.receiver_id) {
            ++index;
        }
        if (index < count_) {
            receivers_[index].position = std::max(receivers_[index].position, position);
            receivers_[index].limit = std::max(receivers_[index].limit, receiver_limit);
            receivers_[index].heard = now;
        } else if (may_join(position, message.receiver_window)) {
            FULMAR_SIM_ASSERT(count_ < kReceiversMax, "no receiver joins a full group");
            receivers_[count_++] = {message.receiver_id, position, receiver_limit, now};
            options_.receivers.set_release(static_cast<std::int64_t>(count_));
            setup_limit_.reset();
        }
    }
    if (!has_required_receivers()) {
        return limit;
    }
    if (count_ > 0) {
        return limit_of_group(limit);
    }
    // Where nobody is waited for, whoever listens may pull the stream on.
    return std::max(limit, std::min(receiver_limit, setup_limit_.value_or(receiver_limit)));
}

std::int64_t GroupFlowControl::on_idle(Instant now, std::int64_t limit) {
    for (std::size_t i = 0; i < count_;) {
        if (now - receivers_[i].heard > options_.receiver_timeout && !FULMAR_PLANTED(kDeadReceiverStays)) {
            erase(i);
        } else {
            ++i;
        }
    }
    if (setup_limit_ && now > setup_until_) {
        setup_limit_.reset();
    }
    return limit_of_group(limit);
}

void GroupFlowControl::on_setup(Instant now, const wire::StatusMessage& request, std::int64_t limit) {
    if (!setup_limit_ && !options_.is_quorum && !options_.is_free && is_waited_for(request)) {
        setup_limit_ = limit;
        setup_until_ = now + options_.receiver_timeout;
    }
}

void GroupFlowControl::remove(std::int64_t receiver_id) {
    for (std::size_t i = 0; i < count_; ++i) {
        if (receivers_[i].id == receiver_id) {
            erase(i);
            return;
        }
    }
}

void GroupFlowControl::erase(std::size_t index) {
    receivers_[index] = receivers_[--count_];
    options_.receivers.set_release(static_cast<std::int64_t>(count_));
}

void GroupFlowControl::forgive(Duration silence) {
    for (std::size_t i = 0; i < count_; ++i) {
        receivers_[i].heard = receivers_[i].heard + silence;
    }
    setup_until_ = setup_until_ + silence;
}

}  // namespace fulmar::transport
