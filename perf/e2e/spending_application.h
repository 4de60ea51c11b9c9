/// An application that takes its time, while everything else in its thread goes on.
/// threads: the measuring thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <ctime>
#include <functional>
#include <span>
#include <utility>

#include "fulmar/application.h"
#include "fulmar/time.h"

namespace fulmar::perf {

/// With members in this process one thread does everything, and time is what that thread has had: then the
/// figures show who waits for whom, and not what else the machine does.
class Watch {
  public:
    explicit Watch(bool is_of_thread) : clock_(is_of_thread ? CLOCK_THREAD_CPUTIME_ID : CLOCK_MONOTONIC) {}
    Instant read() {
        timespec t{};
        clock_gettime(clock_, &t);
        return now_ = Instant{std::int64_t{t.tv_sec} * 1'000'000'000 + t.tv_nsec};
    }
    /// When it was read last.
    [[nodiscard]] Instant now() const { return now_; }

  private:
    clockid_t clock_;
    Instant now_;
};

/// Answers each message with the same bytes. It can spend time on each: then everybody else goes on
/// meanwhile, as if it had a core of its own.
class SpendingApplication final : public Application {
  public:
    /// others: reads the watch, too.
    SpendingApplication(const Watch& watch, std::function<void()> others)
        : watch_(watch), others_(std::move(others)) {}

    void set_cost(double ns) { cost_ns_ = ns; }
    /// It has nothing to do now, so that the next message finds it at rest.
    void rest() { busy_until_ns_ = std::max(busy_until_ns_, static_cast<double>(watch_.now().ns)); }

    void on_message(const Sequenced& message, Turn& turn) override {
        busy_until_ns_ += cost_ns_;
        while (cost_ns_ > 0 && static_cast<double>(watch_.now().ns) < busy_until_ns_) {
            others_();
        }
        turn.reply(message.bytes);
    }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(bytes_of(std::byte{}));  // Without a record it would count as a stub.
        return true;
    }
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> /*record*/, std::uint32_t) override {
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }

  private:
    const Watch& watch_;
    std::function<void()> others_;
    double cost_ns_ = 0;
    double busy_until_ns_ = 0;
};

}  // namespace fulmar::perf
