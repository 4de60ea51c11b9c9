/// Where one thread blocks on Linux.
#pragma once

#include <poll.h>
#include <span>
#include <vector>

#include "port/wakeups.h"

namespace fulmar::drivers {

class SystemBlocker final : public port::Blocker {
  public:
    SystemBlocker();
    ~SystemBlocker() override;
    SystemBlocker(const SystemBlocker&) = delete;
    SystemBlocker& operator=(const SystemBlocker&) = delete;

    bool block(std::span<port::Readable> descriptors, Duration timeout) override;
    void interrupt() override;
    void yield() override;
    [[nodiscard]] int descriptor() override;
    [[nodiscard]] bool delegate(std::span<const port::Readable> descriptors, Duration timeout) override;
    void forget(int descriptor) override;

  private:
    [[nodiscard]] bool add_to_epoll(int descriptor) const;

    const int event_;  ///< -1: the system gave none, and no sleep is longer than a millisecond
    std::vector<pollfd> polled_;
    // Only for another event loop:
    int epoll_ = -1;
    int timer_ = -1;
    std::vector<int> delegated_;
};

}  // namespace fulmar::drivers
