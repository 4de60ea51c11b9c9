/// One end of a measurement: a client, and the driver under it: our own, polled by the same thread, or one
/// that runs elsewhere. threads: the measuring thread.
#pragma once

#include <csignal>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <sched.h>
#include <string>

#include "drivers/driver_runtime/idle.h"
#include "fulmar/client.h"
#include "fulmar/driver.h"
#include "fulmar/result.h"
#include "fulmar/waiter.h"
#include "perf/e2e/options.h"

namespace fulmar::perf {

/// For the other end to come.
inline constexpr Duration kConnectTimeout = seconds(20);

class Node {
  public:
    /// `beside` is polled with each round: the other end, where it is in this process.
    static Result<std::unique_ptr<Node>> open(const Options& options, std::function<void()> beside = {});
    ~Node();

    /// One duty cycle of driver (when inline) and client.
    void poll() {
        if (beside_) {
            flush();
            beside_();
        }
        const Instant now = clock_now();
        if (driver_ != nullptr) {
            driver_->poll(now);
        }
        if (now >= next_client_poll_) {
            client_->poll(now);
            next_client_poll_ = now + kClientPollInterval;
        }
        now_ = now;
    }
    /// Has an inline driver send what was just offered.
    void flush() {
        if (driver_ != nullptr) {
            driver_->flush();
        }
    }
    /// After a round: where a driver elsewhere and both ends do not have a core each, one that found no work
    /// sleeps until it is woken, and at most until `due`.
    void rest(int work, Instant due = Instant::never()) {
        if (shares_cores_) {
            sleep(work, due);
        }
    }
    /// The same where a cluster's members may need this core. An inline driver's device may wake nobody.
    void rest_beside_members(int work, Instant due) {
        if (driver_ != nullptr) {
            idle_.idle(work);
        } else {
            sleep(work, due);
        }
    }
    /// Time of the last poll.
    [[nodiscard]] Instant now() const { return now_; }
    [[nodiscard]] Client& client() { return *client_; }
    [[nodiscard]] MediaDriver* driver() { return driver_.get(); }
    [[nodiscard]] const std::string& device() const { return device_; }

    static Instant clock_now();
    static double epoch_s();

  private:
    /// The client's events can wait this long; data does not pass through it.
    static constexpr Duration kClientPollInterval = microseconds(20);
    /// The tests have timeouts and keep-alives for which they name no deadline.
    static constexpr Duration kSleepMax = milliseconds(1);

    Node() = default;
    void sleep(int work, Instant due) {
        if (!waiter_) {
            waiter_.emplace(*client_);
        }
        next_client_poll_ = work > 0 ? next_client_poll_ : Instant{};
        waiter_->idle(work, earlier(due, now_ + kSleepMax));
    }

    std::optional<cpu_set_t> former_cores_;  // The thread gets them back at the end.
    std::unique_ptr<MediaDriver> driver_;
    std::unique_ptr<Client> client_;
    std::string device_;
    std::function<void()> beside_;
    Instant now_;
    Instant next_client_poll_;
    bool shares_cores_ = false;
    std::optional<Waiter> waiter_;
    drivers::SharedCoreBackoff idle_{microseconds(20)};
};

/// SIGTERM, SIGINT or SIGHUP arrived.
[[nodiscard]] bool stop_requested();
void watch_signals();
/// A line a second on a terminal, for runs longer than two.
class Progress {
  public:
    Progress(Instant start, std::string what, bool quiet);
    void show(Instant now, std::int64_t done, std::int64_t of);
    ~Progress();

  private:
    Instant next_;
    std::string what_;
    bool enabled_;
    bool shown_ = false;
};

}  // namespace fulmar::perf
