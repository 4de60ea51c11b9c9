/// The sleeper's side of a doorbell. See layout/doorbells.h for the protocol.
/// threads: one owner.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include "wake/bells.h"
#include "wake/watched.h"

namespace fulmar::wake {

/// Sets or clears seats in a word of listeners. relaxed: see layout::kSettleTime.
inline void listen(std::byte* word, std::uint64_t seats) {
    base::atomic_at<std::uint64_t>(word, 0).fetch_or(seats, std::memory_order_relaxed);
}
inline void stop_listening(std::byte* word, std::uint64_t seats) {
    base::atomic_at<std::uint64_t>(word, 0).fetch_and(~seats, std::memory_order_relaxed);
}

class Seat {
  public:
    enum class Row : std::uint8_t { kNear, kFar };

    /// Null: all seats of that row are taken.
    [[nodiscard]] static std::unique_ptr<Seat> take(const std::shared_ptr<Bells>& bells, Row row) {
        const std::size_t first = row == Row::kNear ? 0 : kRowLength;
        for (std::size_t index = first; index < first + kRowLength; ++index) {
            if (auto pipe = bells->pipes().take(index)) {
                return std::make_unique<Seat>(bells, index, std::move(pipe));
            }
        }
        return nullptr;
    }

    Seat(std::shared_ptr<Bells> bells, std::size_t index, std::unique_ptr<port::Pipe> pipe)
        : bells_(std::move(bells)),
          index_(index),
          pipe_(std::move(pipe)),
          doorbell_(bells_->file().doorbell(index)) {
        clear();  // The last owner may have died.
    }
    ~Seat() { clear(); }
    Seat(const Seat&) = delete;
    Seat& operator=(const Seat&) = delete;

    /// This seat in a word of listeners.
    [[nodiscard]] std::uint64_t bit() const { return std::uint64_t{1} << index_ % kRowLength; }
    void listen_to(layout::Topic topic) { listen(bells_->file().listeners(topic), bit()); }
    /// Call this when the seat has begun to listen to something after its first announcement.
    void unsettle() { settling_ = Settling::kNew; }

    void announce() {
        if (std::exchange(is_rung_, false)) {
            pipe_->drain();
        }
        if (std::exchange(is_busy_, false)) {
            unsettle();
        }
        doorbell_.announce(++sleeps_);
    }
    void plan(Instant now, Nap& nap) {
        nap.end_on(pipe_->descriptor());
        if (settling_ == Settling::kNew) {
            settled_at_ = now + layout::kSettleTime;
            settling_ = Settling::kPolling;
        }
        if (settling_ == Settling::kPolling) {
            nap.end_by(now);  // One poll must begin after settled_at_.
            settling_ = now >= settled_at_ ? Settling::kLastLook : Settling::kPolling;
        } else if (settling_ == Settling::kLastLook) {
            // This look bounds the delay on a machine whose stores take longer.
            const Instant last_look = settled_at_ + milliseconds(1);
            nap.end_by(last_look);
            settling_ = now >= last_look ? Settling::kSettled : Settling::kLastLook;
        }
    }
    void withdraw(std::span<const port::Readable> seen) {
        doorbell_.show_awake();
        is_rung_ = is_rung_ || is_ready(seen, pipe_->descriptor());
    }
    void show_busy() {
        doorbell_.show_busy();
        is_busy_ = true;
    }

  private:
    static constexpr std::size_t kRowLength = layout::BellsFile::kNearSeats;
    enum class Settling : std::uint8_t { kNew, kPolling, kLastLook, kSettled };

    void clear() {
        doorbell_.show_busy();
        for (std::size_t i = 0; i < layout::kTopics; ++i) {
            const auto topic = static_cast<layout::Topic>(i);
            if ((topic == layout::Topic::kFarEvents) == (index_ >= kRowLength)) {
                stop_listening(bells_->file().listeners(topic), bit());
            }
        }
    }

    std::shared_ptr<Bells> bells_;
    std::size_t index_;
    std::unique_ptr<port::Pipe> pipe_;
    layout::Doorbell doorbell_;
    std::uint64_t sleeps_ = 0;
    Instant settled_at_;
    Settling settling_ = Settling::kNew;
    bool is_busy_ = true;
    bool is_rung_ = false;  ///< the pipe is emptied before the next sleep, where no message waits for that
};

/// Something watched that has a seat from its first announcement on. Without one, its thread keeps looking.
class SeatedWatch : public Watched {
  public:
    void announce() override {
        if (!std::exchange(has_asked_for_seat_, true)) {
            seat_ = take_seat();
        }
        if (seat_ != nullptr) {
            seat_->announce();
        }
    }
    void withdraw(std::span<const port::Readable> seen) override {
        if (seat_ != nullptr) {
            seat_->withdraw(seen);
        }
    }
    void show_busy() override {
        if (seat_ != nullptr) {
            seat_->show_busy();
        }
    }

  protected:
    /// Returns a seat that listens to all that it needs, or null.
    virtual std::unique_ptr<Seat> take_seat() = 0;

    [[nodiscard]] bool has_asked_for_seat() const { return has_asked_for_seat_; }
    [[nodiscard]] Seat* seat() const { return seat_.get(); }
    void plan_seat(Instant now, Nap& nap) {
        if (seat_ != nullptr) {
            seat_->plan(now, nap);
        } else {
            nap.must_look = true;
        }
    }

  private:
    std::unique_ptr<Seat> seat_;
    bool has_asked_for_seat_ = false;
};

}  // namespace fulmar::wake
