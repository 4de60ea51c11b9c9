/// What a waiter watches of a client. A seat is taken at the first announcement, so a waiter that never
/// sleeps costs writers nothing. Without a seat, or with a driver that has no bells, the thread keeps
/// looking.
/// threads: the waiter's.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include "fulmar/waiter.h"
#include "wake/seat.h"
#include "wake/watched.h"

namespace fulmar::client {

class Conductor;

/// The driver's events and the conductor's timer, for a thread that only polls the conductor.
class EventsWatch final : public wake::SeatedWatch {
  public:
    explicit EventsWatch(std::shared_ptr<Conductor> conductor) : conductor_(std::move(conductor)) {}

    void plan(Instant now, wake::Nap& nap) override;

  private:
    std::unique_ptr<wake::Seat> take_seat() override;

    std::shared_ptr<Conductor> conductor_;
};

/// The client's logs as well, for a program's thread.
class StreamsWatch final : public wake::SeatedWatch {
  public:
    StreamsWatch(std::shared_ptr<Conductor> conductor, Waker waker)
        : conductor_(std::move(conductor)), waker_(std::move(waker)) {}
    ~StreamsWatch() override;

    void plan(Instant now, wake::Nap& nap) override;

  private:
    std::unique_ptr<wake::Seat> take_seat() override;

    std::shared_ptr<Conductor> conductor_;
    Waker waker_;
    std::uint64_t additions_seen_ = 0;
};

}  // namespace fulmar::client
