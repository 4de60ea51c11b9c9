/// Tells a daemon when to end because its driver's directory is gone. No new client reaches it then, so it
/// only serves those that it has.
/// threads: it looks once a second on a thread of its own. Any thread may ask.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <thread>

#include "apps/watch/driver_view.h"
#include "fulmar/error.h"

namespace fulmar::watch {

class LostDirectory {
  public:
    /// The driver runs.  program: how the names of the daemon's own clients begin.
    LostDirectory(const std::string& dir, std::string program);

    /// The directory is gone, and so are the driver's other clients, an archive's sessions and a leader's
    /// gateways. Once it is true, it stays true. It makes no system call.
    [[nodiscard]] bool is_abandoned() const { return is_abandoned_.load(std::memory_order_relaxed); }
    /// Returns the result of the last look, without a system call.
    [[nodiscard]] bool was_gone() const { return was_gone_.load(std::memory_order_relaxed); }
    /// Looks now. A daemon that has failed asks it, since it cannot make a stream without the directory.
    [[nodiscard]] bool is_gone() const;
    /// Returns the line with which the daemon ends.
    [[nodiscard]] Error error() const;

  private:
    void look();

    const std::string dir_;
    const std::string program_;
    const Result<DriverView> driver_;  // Its mapping outlives the file.
    const std::uint64_t inode_;
    // Both are relaxed, since they publish no other data.
    std::atomic<bool> was_gone_ = false;
    std::atomic<bool> is_abandoned_ = false;
    std::jthread thread_;
};

}  // namespace fulmar::watch
