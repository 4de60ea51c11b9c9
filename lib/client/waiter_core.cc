#include "client/waiter_core.h"

#include <algorithm>
#include <utility>

#include "fulmar/idle.h"

namespace fulmar {

namespace {
constexpr Duration kSpinTime = microseconds(100);
constexpr Duration kSpinWithoutYield = microseconds(1);
/// No time slice of Linux's scheduler is shorter.
constexpr Duration kLongYield = microseconds(700);
/// Long yields that are further apart come from passing work, and not from a thread that spins.
constexpr Duration kLongYieldsApart = milliseconds(10);
/// A sleep that ends sooner might have been spun through, if the other side had spun too.
constexpr Duration kShortSleep = microseconds(200);
constexpr std::uint32_t kSpinPenaltyMax = 256;
/// Before it looks in growing intervals, a thread yields as often as the back-off of the driver's threads.
constexpr std::uint32_t kYieldsBeforeLooks = 100;
constexpr std::size_t kDescriptorsExpected = 32;
}  // namespace

void Waiter::Core::Spin::on_work() {
    if (until_ != Instant::never()) {
        until_ = Instant::never();
        penalty_ -= penalty_ > 1 ? 1 : 0;
    }
    is_due_ = is_promising_;
}

bool Waiter::Core::Spin::goes_on(Instant now) {
    if (std::exchange(is_due_, false)) {
        until_ = now + kSpinTime;
    }
    if (until_ != Instant::never() && now >= until_) {
        until_ = Instant::never();
        is_promising_ = false;
        penalty_ = std::min(penalty_ * 2, kSpinPenaltyMax);
        skips_ = penalty_;
    }
    return until_ != Instant::never();
}

bool Waiter::Core::Spin::should_yield(Instant now) const {
    return until_ - now < kSpinTime - kSpinWithoutYield;
}

void Waiter::Core::Spin::on_woken(Duration slept) {
    until_ = Instant::never();
    const bool is_short = slept < kShortSleep;
    skips_ -= is_short && skips_ > 0 ? 1 : 0;
    is_promising_ = is_short && skips_ == 0;
}

void Waiter::Core::Yields::on_yield(Instant begin, Instant end) {
    if (end - begin > kLongYield) {
        if (begin - paused_until_ > kLongYieldsApart) {
            pause_.reset();
        }
        paused_until_ = end + pause_.next();
    }
}

Waiter::Core::Core(port::Clock& clock, port::Wakeups* wakeups)
    : clock_(clock), look_(microseconds(1), kLookInterval) {
    if (wakeups != nullptr) {
        shared_ = std::make_shared<Waker::Core>();
        shared_->blocker = wakeups->make_blocker();
        nap_.descriptors.reserve(kDescriptorsExpected);
    }
}

Waiter::Core::~Core() = default;

void Waiter::Core::watch(std::unique_ptr<wake::Watched> watched) {
    withdraw({});
    watched_.push_back(std::move(watched));
}

void Waiter::Core::watch(int descriptor) {
    if (descriptor >= 0 && std::ranges::find(descriptors_, descriptor) == descriptors_.end()) {
        descriptors_.push_back(descriptor);
    }
}

void Waiter::Core::forget(int descriptor) {
    std::erase(descriptors_, descriptor);
    if (is_delegated_) {
        // Its number may be that of another file by the next sleep.
        std::erase_if(nap_.descriptors, [&](const auto& each) { return each.descriptor == descriptor; });
    }
    if (shared_ != nullptr) {
        shared_->blocker->forget(descriptor);
    }
}

void Waiter::Core::forget_watched() {
    end_delegated_sleep();
    withdraw({});
    for (const port::Readable& each : nap_.descriptors) {
        shared_->blocker->forget(each.descriptor);
    }
    nap_.descriptors.clear();
    watched_.clear();
}

void Waiter::Core::idle(int work, Instant deadline) {
    if (prepare(work, deadline)) {
        end_sleep(shared_->blocker->block(nap_.descriptors, nap_.until - slept_at_));
    }
}

bool Waiter::Core::may_block(int work, Instant deadline) {
    if (!prepare(work, deadline)) {
        return false;
    }
    is_delegated_ = shared_->blocker->delegate(nap_.descriptors, nap_.until - slept_at_);
    if (!is_delegated_) {
        // The caller is about to poll again, so a short sleep here keeps it from spinning.
        end_sleep(shared_->blocker->block(nap_.descriptors, std::min(nap_.until - slept_at_, kLookInterval)));
    }
    return is_delegated_;
}

void Waiter::Core::end_delegated_sleep() {
    if (std::exchange(is_delegated_, false)) {
        end_sleep(shared_->blocker->block(nap_.descriptors, Duration{}));
    }
}

bool Waiter::Core::prepare(int work, Instant deadline) {
    if (shared_ == nullptr) {
        return false;
    }
    end_delegated_sleep();
    if (work > 0) {
        // Writers pay a fence for each message, so a long round counts as several.
        if (busy_rounds_ < kBusyRounds) {
            busy_rounds_ = std::min(busy_rounds_ + static_cast<std::uint32_t>(work) / 2, kBusyRounds - 1);
        }
        on_work();
        return false;
    }
    const Instant now = clock_.now();
    if (is_announced_) {
        return plan(now, deadline);
    }
    if (!lingers(now)) {
        for (const auto& watched : watched_) {
            watched->announce();
        }
        is_announced_ = true;
        busy_rounds_ = 0;
    }
    return false;
}

bool Waiter::Core::lingers(Instant now) {
    if (nap_.must_look ? yields_ >= kYieldsBeforeLooks : !spin_.goes_on(now)) {
        return false;
    }
    if (!nap_.must_look && !spin_.should_yield(now)) {
        cpu_relax();
        return true;
    }
    if (!yielding_.are_allowed(now)) {
        return false;
    }
    ++yields_;
    shared_->blocker->yield();
    yielding_.on_yield(now, clock_.now());
    return true;
}

void Waiter::Core::on_work() {
    withdraw({});
    spin_.on_work();
    look_.reset();
    yields_ = 0;
    if (busy_rounds_ < kBusyRounds && ++busy_rounds_ == kBusyRounds) {
        for (const auto& watched : watched_) {
            watched->show_busy();
        }
    }
}

bool Waiter::Core::plan(Instant now, Instant deadline) {
    nap_.until = earlier(deadline, now + kSleepMax);
    nap_.must_look = false;
    nap_.descriptors.clear();
    for (const auto& watched : watched_) {
        watched->plan(now, nap_);
    }
    if (nap_.until <= now) {
        return false;
    }
    for (const int descriptor : descriptors_) {
        nap_.end_on(descriptor);
    }
    const Instant look = nap_.must_look ? now + look_.next() : Instant::never();
    ends_with_look_ = look < nap_.until;
    nap_.end_by(look);
    slept_at_ = now;
    if (!shared_->flag.lie_down()) {
        shared_->flag.wake_up();
        return false;
    }
    return true;
}

void Waiter::Core::end_sleep(bool is_woken) {
    shared_->flag.wake_up();
    withdraw(nap_.descriptors);
    ++(is_woken ? counts_.woken : ends_with_look_ ? counts_.looks : counts_.timed_out);
    spin_.on_woken(is_woken ? clock_.now() - slept_at_ : kShortSleep);
}

void Waiter::Core::withdraw(std::span<const port::Readable> seen) {
    if (std::exchange(is_announced_, false)) {
        for (const auto& watched : watched_) {
            watched->withdraw(seen);
        }
    }
}

}  // namespace fulmar
