#include "drivers/workers/worker_threads.h"

#include <pthread.h>
#include <system_error>
#include <utility>

#include "drivers/workers/start_thread.h"

namespace fulmar::drivers {

WorkerThreads::~WorkerThreads() {
    {
        const std::lock_guard lock(mutex_);
        is_closing_ = true;
    }
    changed_.notify_all();
    for (std::thread& thread : threads_) {
        thread.join();
    }
}

void WorkerThreads::run(std::function<void()> job) {
    bool needs_thread = false;
    {
        const std::lock_guard lock(mutex_);
        jobs_.push_back(std::move(job));
        needs_thread = jobs_.size() > idle_ && threads_.size() < kThreadsMax;
    }
    if (needs_thread) {
        try {
            threads_.push_back(start_thread([this] { work(); }));
        } catch (const std::system_error&) {
            if (threads_.empty()) {
                const auto alone = std::exchange(jobs_, {});  // nobody else is there to touch them
                for (const auto& each : alone) {
                    each();
                }
                return;
            }
        }
    }
    changed_.notify_one();
}

void WorkerThreads::work() {
    (void)::pthread_setname_np(::pthread_self(), "fulmar-file");
    std::unique_lock lock(mutex_);
    for (;;) {
        ++idle_;
        changed_.wait(lock, [this] { return !jobs_.empty() || is_closing_; });
        --idle_;
        if (jobs_.empty()) {
            return;
        }
        const auto job = std::move(jobs_.front());
        jobs_.pop_front();
        lock.unlock();
        job();
        lock.lock();
    }
}

}  // namespace fulmar::drivers
