#include "pmd_glue/control_thread.h"

#include <chrono>
#include <pthread.h>
#include <utility>

#include "pmd_glue/signal_scope.h"

namespace fulmar::pmd_glue {

ControlThread::ControlThread(Duration interval, std::function<void()> round)
    : interval_(interval), round_(std::move(round)) {
    const AllSignalsBlocked quiet;
    thread_ = std::thread([this] { run(); });
}

ControlThread::~ControlThread() {
    {
        const std::lock_guard lock(mutex_);
        is_over_ = true;
    }
    changed_.notify_one();
    thread_.join();
}

void ControlThread::wake() {
    {
        const std::lock_guard lock(mutex_);
        is_woken_ = true;
    }
    changed_.notify_one();
}

void ControlThread::run() {
    (void)::pthread_setname_np(::pthread_self(), "fulmar-control");
    std::unique_lock lock(mutex_);
    while (true) {
        changed_.wait_for(
            lock, std::chrono::nanoseconds(interval_.ns), [this] { return is_over_ || is_woken_; });
        if (is_over_) {
            return;
        }
        is_woken_ = false;
        lock.unlock();
        round_();
        lock.lock();
    }
}

}  // namespace fulmar::pmd_glue
