/// Notices that a locked directory was deleted, moved or replaced. Its owner would go on writing to open
/// files that no restart finds, so it has to end.
/// threads: it checks once a second on a thread of its own, because a file system may block. Any thread may
/// ask.
#pragma once

#include <atomic>
#include <string_view>
#include <thread>

#include "drivers/archive_runtime/directory_lock.h"
#include "fulmar/error.h"

namespace fulmar::drivers {

class DirectoryWatch {
  public:
    /// The lock outlives the watch.
    explicit DirectoryWatch(const DirectoryLock& lock);

    /// Once it is true, it stays true. It makes no system call.
    [[nodiscard]] bool is_lost() const { return is_lost_.load(std::memory_order_relaxed); }
    /// Returns the line with which the owner ends.
    [[nodiscard]] Error error(std::string_view advice) const;

  private:
    void watch(const std::stop_token& stop);

    const DirectoryLock& lock_;
    std::atomic<bool> is_lost_ = false;  // relaxed, since it publishes no other data
    std::jthread thread_;
};

}  // namespace fulmar::drivers
