/// A program that runs one application, in steps, so that its owner keeps the loop and the signals.
///
///     auto status = program.begin(application, checks);
///     while (!status && !(status = program.poll())) {
///         program.wait();
///     }
///
/// A step that returns an exit status has printed the cause, and no other may follow it.
/// threads: one, except for stop().
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drivers/sequencer_runtime/lasting_client.h"
#include "drivers/sequencer_runtime/replica_flags.h"
#include "drivers/sequencer_runtime/start.h"
#include "drivers/sequencer_runtime/status_lines.h"

namespace fulmar::drivers {

class ReplicaProgram {
  public:
    struct Options {
        std::string group;
        std::uint32_t version = 0;
        std::vector<std::string> arguments;  ///< The first is the program's name.
        Interpreted interpreted{};
        /// May replace the driver's directory, which is empty unless the flags or the cluster file name it.
        std::function<Status(std::string& dir, const Sealing& sealing)> choose_driver{};
    };

    explicit ReplicaProgram(Options options);

    /// Reads the flags. A replay runs within it, and the check of a snapshot ends the process there. The
    /// application must outlive this object.
    [[nodiscard]] std::optional<int> begin(Application& application, SnapshotChecks checks);
    /// The same for an application whose constructor has thrown. The replica only tells the leader of that.
    [[nodiscard]] std::optional<int> begin_unconstructed(const std::string& why);
    [[nodiscard]] std::optional<int> poll();
    /// Idles if the last poll had no work.
    void wait(Instant deadline = Instant::never());
    /// Ends a wait or a replay, and has the next poll() leave the cluster.  threads: any, also a signal
    /// handler.
    void stop();

    [[nodiscard]] Instant now() { return client_.waiter().now(); }

  private:
    [[nodiscard]] bool is_stopped() const { return is_stopped_.load(std::memory_order_relaxed); }
    [[nodiscard]] std::optional<int> start(Instant now);
    [[nodiscard]] std::optional<int> await_trial(Instant now);
    void start_connect_timeout();
    [[nodiscard]] std::optional<int> on_failure();
    [[nodiscard]] std::optional<int> leave(std::optional<int> status);

    const Options options_;
    std::unique_ptr<Application> stand_in_;
    Application* application_ = nullptr;
    std::optional<ReplicaFlags> flags_;
    std::unique_ptr<sequencer::SnapshotChecker> checker_;
    std::unique_ptr<sequencer::SnapshotChecker::Check> trial_;  // null once it has passed
    FollowerOptions follower_options_;
    LastingClient client_;
    const Waker waker_ = client_.waiter().waker();
    StartAttempts attempts_;
    std::unique_ptr<Follower> follower_;  // null before the start, and after the end
    std::optional<StatusLines> lines_;
    Instant attempt_at_{};
    Instant end_at_ = Instant::never();
    Instant polled_at_{};
    bool may_await_switch_ = false;
    int work_ = 0;
    std::atomic<bool> is_stopped_ = false;
};

/// Runs the loop until an exit status, or until SIGINT or SIGTERM. Call it if begin() has returned none.
[[nodiscard]] int run_until_signal(const std::function<std::optional<int>()>& poll, ReplicaProgram& program);

}  // namespace fulmar::drivers
