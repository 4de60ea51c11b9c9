#include "drivers/memory_map/system_blocker.h"

#include <algorithm>
#include <cerrno>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <utility>

namespace fulmar::drivers {

namespace {

constexpr std::size_t kPolledExpected = 64;

timespec timespec_of(Duration length) {
    return {length.ns / seconds(1).ns, length.ns % seconds(1).ns};
}

void close_if_open(int descriptor) {
    if (descriptor >= 0) {
        (void)::close(descriptor);
    }
}

}  // namespace

SystemBlocker::SystemBlocker() : event_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    polled_.reserve(kPolledExpected);
}

SystemBlocker::~SystemBlocker() {
    close_if_open(event_);
    close_if_open(epoll_);
    close_if_open(timer_);
}

bool SystemBlocker::block(std::span<port::Readable> descriptors, Duration timeout) {
    polled_.clear();
    for (const port::Readable& each : descriptors) {
        polled_.push_back({each.descriptor, POLLIN, 0});
    }
    polled_.push_back({event_, POLLIN, 0});
    const timespec length = timespec_of(event_ >= 0 ? timeout : std::min(timeout, milliseconds(1)));
    const int ready = ::ppoll(polled_.data(), polled_.size(), &length, nullptr);
    for (std::size_t i = 0; i < descriptors.size(); ++i) {
        descriptors[i].is_ready = polled_[i].revents != 0;
    }
    if (polled_.back().revents != 0) {
        eventfd_t count = 0;
        (void)::eventfd_read(event_, &count);
    }
    return ready != 0;
}

void SystemBlocker::interrupt() {
    const int saved = errno;  // A signal handler may call this.
    (void)::eventfd_write(event_, 1);
    errno = saved;
}

void SystemBlocker::yield() {
    (void)::sched_yield();
}

int SystemBlocker::descriptor() {
    if (epoll_ < 0) {
        epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
        timer_ = ::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
        if (!add_to_epoll(timer_) || !add_to_epoll(event_)) {
            close_if_open(std::exchange(epoll_, -1));
            close_if_open(std::exchange(timer_, -1));
        }
    }
    return epoll_;
}

bool SystemBlocker::add_to_epoll(int descriptor) const {
    epoll_event event{};
    event.events = EPOLLIN;
    return ::epoll_ctl(epoll_, EPOLL_CTL_ADD, descriptor, &event) == 0;
}

bool SystemBlocker::delegate(std::span<const port::Readable> descriptors, Duration timeout) {
    if (descriptor() < 0) {
        return false;
    }
    for (std::size_t i = delegated_.size(); i-- > 0;) {
        if (std::ranges::find(descriptors, delegated_[i], &port::Readable::descriptor) == descriptors.end()) {
            forget(delegated_[i]);
        }
    }
    for (const port::Readable& each : descriptors) {
        if (std::ranges::find(delegated_, each.descriptor) == delegated_.end()) {
            if (!add_to_epoll(each.descriptor)) {
                return false;
            }
            delegated_.push_back(each.descriptor);
        }
    }
    // Setting the timer also clears its last expiry.
    const itimerspec timer{{}, timespec_of(timeout)};
    return ::timerfd_settime(timer_, 0, &timer, nullptr) == 0;
}

void SystemBlocker::forget(int descriptor) {
    if (std::erase(delegated_, descriptor) > 0) {
        (void)::epoll_ctl(epoll_, EPOLL_CTL_DEL, descriptor, nullptr);
    }
}

}  // namespace fulmar::drivers
