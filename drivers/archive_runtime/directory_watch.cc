#include "drivers/archive_runtime/directory_watch.h"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>

namespace fulmar::drivers {

DirectoryWatch::DirectoryWatch(const DirectoryLock& lock)
    : lock_(lock), thread_([this](const std::stop_token& stop) { watch(stop); }) {}

void DirectoryWatch::watch(const std::stop_token& stop) {
    std::mutex mutex;
    std::condition_variable_any stopped;
    std::unique_lock held(mutex);
    while (
        !stopped.wait_for(held, stop, std::chrono::seconds(1), [&stop] { return stop.stop_requested(); })) {
        if (lock_.is_lost()) {
            is_lost_.store(true, std::memory_order_relaxed);
            return;
        }
    }
}

Error DirectoryWatch::error(std::string_view advice) const {
    return {ErrorCode::kGeneric, lock_.directory() + " or its " + DirectoryLock::kFileName +
                                     " was deleted, moved or replaced while in use, so a restart might not "
                                     "find what is written now: " +
                                     std::string(advice)};
}

}  // namespace fulmar::drivers
