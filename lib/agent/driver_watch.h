/// What a waiter watches of a driver: the agents that its thread polls.
/// threads: the waiter's.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include "agent/driver_core.h"
#include "wake/seat.h"

namespace fulmar::agent {

class DriverWatch final : public wake::SeatedWatch {
  public:
    /// The watch may outlive the driver.
    DriverWatch(DriverCore& core, Agents agents) : core_(core.self_), agents_(agents) {}
    ~DriverWatch() override;

    void announce() override;
    void plan(Instant now, wake::Nap& nap) override;
    void withdraw(std::span<const port::Readable> seen) override;

  private:
    std::unique_ptr<wake::Seat> take_seat() override;

    std::shared_ptr<DriverCore*> core_;  ///< points to null once the driver is closed
    Agents agents_;
    std::uint64_t additions_seen_ = 0;
};

}  // namespace fulmar::agent
