/// Notices that a locked directory was deleted, moved or replaced. Its owner would go on writing to open
/// files that no restart finds, so it has to end.
/// threads: it checks once a second on a thread of its own, because a file system may block. Any thread may
/// ask.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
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

    /// From the next check on, this file of the directory must stay in its place too. Call it at most once.
    /// `name` outlives the watch.
    void watch_file(std::string_view name);
    [[nodiscard]] bool is_file_lost() const { return is_file_lost_.load(std::memory_order_relaxed); }

  private:
    void watch(const std::stop_token& stop);
    void check_file();

    const DirectoryLock& lock_;
    std::atomic<bool> is_lost_ = false;       // relaxed, since it publishes no other data
    std::atomic<bool> is_file_lost_ = false;  // relaxed, as is_lost_
    std::string_view file_;
    std::atomic<bool> has_file_ = false;
    std::optional<std::uint64_t> inode_;  // the file's, at the first check
    std::jthread thread_;
};

}  // namespace fulmar::drivers
