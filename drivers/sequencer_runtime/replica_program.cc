#include "drivers/sequencer_runtime/replica_program.h"

#include <stdexcept>
#include <utility>

#include "drivers/output/escapes.h"
#include "drivers/output/output.h"
#include "drivers/sequencer_runtime/process_checker.h"
#include "drivers/sequencer_runtime/snapshot_folder.h"
#include "sequencer/client/replica/replica_start.h"

namespace fulmar::drivers {
namespace {

int print_failure(const Error& error) {
    print_error_line(error.message);
    return 1;
}

/// Returns null unless the replica has use for its unit's folder. It also runs without one.
std::unique_ptr<SnapshotFolder> quick_start_folder(const FollowerOptions& options, std::uint32_t version) {
    if (!options.snapshots.empty() || options.from_start || options.canary) {
        return nullptr;
    }
    auto folder = SnapshotFolder::of_unit(version);
    if (!folder) {
        print_error_line("the replica takes no quick-start snapshots: " + folder.error().message);
        return nullptr;
    }
    return *std::move(folder);
}

/// Stands for an application whose constructor has thrown, so that its replica tells the leader.
class Unconstructed final : public Application {
  public:
    /// It ends after so long even if its version is not active, so that a supervisor tries again.
    static constexpr Duration kLife = seconds(3);

    explicit Unconstructed(std::string why) : why_(std::move(why)) {}

    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override { refuse(); }
    void on_message(const Sequenced&, Turn&) override { refuse(); }
    bool take_snapshot(SnapshotWriter&, std::size_t) override { refuse(); }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { refuse(); }
    [[nodiscard]] std::uint64_t state_hash() const override { refuse(); }

  private:
    [[noreturn]] void refuse() const { throw std::runtime_error(why_); }

    const std::string why_;
};

}  // namespace

ReplicaProgram::ReplicaProgram(Options options) : options_(std::move(options)) {}

std::optional<int> ReplicaProgram::begin(Application& application, SnapshotChecks checks) {
    application_ = &application;
    if (is_snapshot_check()) {
        serve_check(options_.group, options_.version, application, options_.interpreted.build);
    }
    if (options_.arguments.size() == 2 && options_.arguments[1] == "--identify") {
        std::string line = R"({"application":)";
        append_json_string(options_.group, line);
        print_line(line + R"(,"version":)" + std::to_string(options_.version) + "}");
        return 0;
    }
    flags_.emplace(options_.group, checks, options_.interpreted);
    if (const auto status = flags_->parse(options_.arguments)) {
        return status;
    }
    checker_ = flags_->make_checker(options_.group, options_.version, application);
    if (flags_->rehearsal().is_replay()) {
        return flags_->rehearsal().run_replay(
            options_.group, options_.version, application, checker_.get(), [this] { return is_stopped(); });
    }
    ClientOptions& driver = client_.options();
    auto options = flags_->apply(driver);
    if (!options) {
        return print_failure(options.error());
    }
    follower_options_ = *std::move(options);
    client_.sealing() = flags_->sealing();
    driver.name = options_.group;
    driver.on_error = [](const Error& error) { (void)print_failure(error); };
    follower_options_.sequencer.on_error = driver.on_error;
    follower_options_.on_progress = print_error_line;
    start_output();
    if (const Status chosen =
            options_.choose_driver ? options_.choose_driver(driver.dir, client_.sealing()) : Done{};
        !chosen) {
        return print_failure(chosen.error());
    }
    const std::string party = "replica " + options_.group + "/" + follower_options_.replica;
    PollingWishes wishes = flags_->wishes();
    wishes.rests = follower_options_.awaits_switch;  // Otherwise it warns of a shared core first.
    may_await_switch_ = sequencer::awaits_switch(follower_options_);
    if (const Status placed = client_.place(std::move(wishes), party, driver.on_error); !placed) {
        return print_failure(placed.error());
    }
    if (checker_ && !stand_in_ && flags_->keeps_snapshots()) {
        trial_ = checker_->begin({.group = options_.group, .is_urgent = true});
    }
    start_connect_timeout();
    return std::nullopt;
}

void ReplicaProgram::start_connect_timeout() {
    if (!follower_options_.waits_for_cluster) {
        end_at_ = client_.waiter().now() + follower_options_.sequencer.connect_timeout;
    }
}

std::optional<int> ReplicaProgram::await_trial(Instant now) {
    attempt_at_ = now + milliseconds(2);
    const std::optional<Status> tried = trial_->result();
    if (!tried) {
        return std::nullopt;
    }
    trial_.reset();
    start_connect_timeout();
    return *tried ? std::nullopt : leave(print_failure(failed_trial(options_.group, tried->error())));
}

std::optional<int> ReplicaProgram::begin_unconstructed(const std::string& why) {
    print_error_line("the constructor of '" + options_.group + "' threw: " + why);
    stand_in_ = std::make_unique<Unconstructed>(why);
    return begin(*stand_in_, SnapshotChecks::kInNewRun);
}

std::optional<int> ReplicaProgram::poll() {
    work_ = 0;
    if (is_stopped()) [[unlikely]] {
        if (follower_) {
            lines_->finish();
            follower_->close();
        }
        return leave(0);
    }
    const Instant now = client_.waiter().now();
    if (!follower_) [[unlikely]] {
        return now < attempt_at_ ? std::nullopt : trial_ ? await_trial(now) : start(now);
    }
    if (now >= end_at_) [[unlikely]] {
        return leave(1);
    }
    work_ = follower_->poll(now);
    if (follower_->error()) [[unlikely]] {
        return on_failure();
    }
    lines_->update(now);
    // Two builds of an application have one core. The one that awaits its switch stays empty.
    client_.set_resting(may_await_switch_ && follower_->index() == 0);
    polled_at_ = now;
    return std::nullopt;
}

void ReplicaProgram::wait(Instant deadline) {
    if (follower_) [[likely]] {
        client_.idle(work_, work_ > 0 ? polled_at_ : earlier(deadline, follower_->next_due(polled_at_)));
    } else if (!is_stopped()) {
        client_.waiter().idle(0, earlier(deadline, attempt_at_));
    }
}

void ReplicaProgram::stop() {
    is_stopped_.store(true, std::memory_order_relaxed);  // relaxed: a flag alone
    waker_.wake();
}

std::optional<int> ReplicaProgram::start(Instant now) {
    if (now >= end_at_) {
        return leave(print_failure(
            {ErrorCode::kGeneric, "no media driver, or no route to the members, within --connect-timeout"}));
    }
    attempt_at_ = now + StartAttempts::kPause;
    const Result<bool> is_connected = attempts_.attempt(client_, follower_options_.sequencer);
    if (!is_connected || !*is_connected) {
        return is_connected ? std::nullopt : leave(print_failure(is_connected.error()));
    }
    EndReason refusal = EndReason::kNone;
    auto quick_starts = quick_start_folder(follower_options_, options_.version);
    auto follower = join_checked(*client_.get(), std::move(follower_options_), refusal, std::move(checker_),
        flags_->awaits_vote(), std::move(quick_starts));
    if (!follower) {
        return leave(print_failure(follower.error()));
    }
    follower_ = *std::move(follower);
    follower_->add(options_.group, options_.version, *application_);
    lines_.emplace(*follower_, options_.group, flags_->is_json(), flags_->rehearsal().decoding());
    end_at_ = stand_in_ ? client_.waiter().now() + Unconstructed::kLife : Instant::never();
    work_ = 1;
    return std::nullopt;
}

std::optional<int> ReplicaProgram::on_failure() {
    lines_->finish();
    const EndReason reason = follower_->end_reason();
    if (reason != EndReason::kDriverGone) {  // the client's on_error has printed that one
        (void)print_failure(*follower_->error());
    }
    if (reason == EndReason::kOtherHistory || reason == EndReason::kMustRestart) {
        return leave(kRestartStatus);
    }
    if (reason != EndReason::kHalted && reason != EndReason::kRetired) {
        return leave(1);
    }
    // A start ends a retirement, and many supervisors restart a process after any exit status. So a retired
    // one may stay. It leaves its driver, whose end must not end it either.
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): a replica that runs has flags
    const std::optional<int> status = leave(flags_->halt_status(reason == EndReason::kRetired));
    if (!status) {
        print_error_line("this process does nothing until it is stopped or restarted");
    }
    return status;
}

std::optional<int> ReplicaProgram::leave(std::optional<int> status) {
    trial_.reset();
    lines_.reset();
    follower_.reset();
    client_.set_resting(true);
    client_.disconnect();
    attempt_at_ = Instant::never();
    return status;
}

}  // namespace fulmar::drivers
