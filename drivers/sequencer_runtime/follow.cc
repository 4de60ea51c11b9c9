// The main() of a program that runs one application.
#include <atomic>
#include <chrono>
#include <csignal>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <unistd.h>
#include <utility>

#include "drivers/driver_runtime/idle.h"
#include "drivers/flags/flags.h"
#include "drivers/output/escapes.h"
#include "drivers/output/output.h"
#include "drivers/sequencer_runtime/connection_flags.h"
#include "drivers/sequencer_runtime/process_checker.h"
#include "drivers/sequencer_runtime/rehearsal_flags.h"
#include "drivers/sequencer_runtime/start.h"
#include "drivers/sequencer_runtime/status_lines.h"
#include "fulmar/sequencer.h"
#include "fulmar/waiter.h"

namespace fulmar {
namespace {

std::atomic<bool> must_end{false};

void end_on_signal() {
    const auto end = [](int) { must_end.store(true, std::memory_order_relaxed); };
    (void)std::signal(SIGINT, end);
    (void)std::signal(SIGTERM, end);
    // The application may print too, and a closed pipe must not kill it. A handler that it has installed
    // stays.
    if (const auto before = std::signal(SIGPIPE, SIG_IGN); before != SIG_DFL) {
        (void)std::signal(SIGPIPE, before);
    }
}

/// The default replica name, which is unique: host and process id.
std::string default_replica_name() {
    char host[64] = {};
    (void)::gethostname(host, sizeof host - 1);
    return std::string(host) + "-" + std::to_string(::getpid());
}

int print_error(const Error& error) {
    drivers::print_error_line(error.message);
    return 1;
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

std::optional<int> exit_status(EndReason reason, std::optional<int> halt_status) {
    if (reason == EndReason::kOtherHistory || reason == EndReason::kMustRestart) {
        return kRestartStatus;
    }
    return reason == EndReason::kHalted || reason == EndReason::kRetired ? halt_status : 1;
}

struct CheckFlags {
    bool is_on = false;
    bool is_off = false;
    std::int64_t timeout_s = 30;

    void add_to(drivers::Flags& command) {
        command.add_flag("--check-snapshots", is_on,
            std::string(
                "Run this program again for each snapshot, to load it and compare the state before it counts") +
                (is_on ? " (default)" : ""));
        command
            .add_flag("--no-check-snapshots", is_off,
                "Check no snapshots, which saves the memory of a second state")
            ->excludes({"--check-snapshots"});
        command
            .add_time("--check-timeout", timeout_s, "Seconds without progress after which such a check fails")
            ->capture_default_str()
            ->in_range(1, 86'400);
    }
    [[nodiscard]] std::unique_ptr<sequencer::SnapshotChecker> checker() const {
        return is_on && !is_off ? std::make_unique<drivers::ProcessChecker>(seconds(timeout_s)) : nullptr;
    }
};

/// Returns the exit status, or nothing if the process must outlive a halt.
std::optional<int> run_replica(std::string_view group, std::uint32_t version, Application& application,
    int argc, char** argv, CheckFlags checks, bool is_unconstructed) {
    if (is_snapshot_check()) {
        drivers::serve_check(group, version, application);
    }
    if (argc == 2 && std::string_view(argv[1]) == "--identify") {
        std::string line = R"({"application":)";
        drivers::append_json_string(group, line);
        drivers::print_line(line + R"(,"version":)" + std::to_string(version) + "}");
        return 0;
    }
    ClientOptions driver;
    driver.name = group;
    driver.on_error = [](const Error& error) { (void)print_error(error); };
    FollowerOptions options;
    options.replica = default_replica_name();
    options.sequencer.on_error = driver.on_error;
    bool is_standby = false;
    bool is_json = false;

    drivers::Flags command(
        "Runs '" + std::string(group) +
        "' on a sequencer's order. Start several: they compute the same, and the order has each "
        "message once.");
    drivers::ConnectionFlags connection;
    connection.add_to(command);
    std::int64_t timeout_s = 0;
    command
        .add_time("--connect-timeout", timeout_s,
            "Seconds to wait for the driver, and then for the cluster, at the start (default: 0, for ever)")
        ->in_range(0, 86'400);
    command.add_option(
        "--replica", options.replica, "A unique name for this replica (default: host and process id)");
    command.add_option("--snapshots", options.snapshots,
        "This replica's own folder, a cache of snapshots that makes restarts quicker (default: none; it fetches one from the members)");
    command.add_flag("--from-start", options.from_start,
        "Neither load snapshots from the members nor send them any; without --snapshots, replay the whole order at each start");
    std::string start = "oldest";
    command
        .add_option("--start", start,
            "Where the application begins if the cluster does not know it yet: at the oldest index that is kept, or now")
        ->capture_default_str()
        ->one_of({"oldest", "now"});
    std::int64_t interval_s = 60;
    command
        .add_time("--snapshot-interval", interval_s,
            "Time between two snapshots in the folder, such as 30s or 5m; a number alone counts seconds")
        ->capture_default_str()
        ->positive();
    checks.add_to(command);
    constexpr int kNotGiven = -1;
    int halt_status = kNotGiven;
    command
        .add_option("--halt-status", halt_status,
            "Exit status after `fulmar sequencer halt` or `retire` (default: 1; with a cluster file the process stays until it is stopped, so that no supervisor undoes the halt)")
        ->in_range(0, 255);
    command.add_flag(
        "--standby", is_standby, "Compute the same, and write nothing before `fulmar sequencer promote`");
    command.add_flag("--await-switch", options.awaits_switch,
        "While another version is active, stay empty until `fulmar sequencer switch` hands over to this one (default with a cluster file)");
    bool runs_beside = false;
    command.add_flag("--no-await-switch", runs_beside,
        "Before the application's first switch, run beside another version, and take over when that has ended");
    command.add_flag("--optional", options.is_optional,
        "Gateways neither wait for this application nor are refused because of it; give it to all replicas");
    command.add_flag("--eager", options.is_eager,
        "On the leader's driver, answer before the request is committed, which saves one sync; the application must have no effects outside the order");
    command.add_option("--build", options.build,
        "Names this build; another one tries an event again at which this one has ended (default: taken from the binary)");
    std::string idle_word = "wake";
    const std::map<std::string, config::IdleStrategy> strategies{{"wake", config::IdleStrategy::kWake},
        {"backoff", config::IdleStrategy::kBackoff}, {"yield", config::IdleStrategy::kYield},
        {"spin", config::IdleStrategy::kSpin}};
    command
        .add_option("--idle", idle_word,
            "What it does without work: sleep until it is woken, back off, yield, or spin on a core of its own")
        ->capture_default_str()
        ->one_of({"backoff", "spin", "wake", "yield"});
    command.add_flag("--json", is_json, "Print index and state once a second, as JSON lines");
    command.add_flag_callback(
        "--timestamps", [] { drivers::stamp_lines(true); }, drivers::kTimestampsHelp);
    command.footer("With --identify alone, it prints its application's name and version as JSON, and ends.");
    drivers::RehearsalFlags rehearsal(command, connection);
    if (const auto status = command.parse(argc, argv)) {
        return *status;
    }
    if (halt_status == kRestartStatus) {
        drivers::print_error_line(
            "warning: --halt-status 75 also means \"start me again\", so a supervisor cannot tell a halt from that: choose another, such as 3");
    }
    if (rehearsal.is_replay()) {
        return rehearsal.run_replay(group, version, application, checks.checker().get());
    }
    if (const Status applied = connection.apply(driver, options.sequencer); !applied) {
        return print_error(applied.error());
    }
    if (const Status can_decode = rehearsal.decoding().check(); !can_decode) {
        return print_error(can_decode.error());
    }
    options.canary = rehearsal.is_canary();
    // Released command lines have no cluster file, and keep their meaning (lib/decisions/0105).
    options.awaits_switch = options.awaits_switch || (connection.file && !runs_beside && !options.canary);
    std::optional<int> after_halt = connection.file ? std::nullopt : std::optional(1);
    if (halt_status != kNotGiven) {
        after_halt = halt_status;
    }
    options.writes = !is_standby;
    options.start = start == "now" ? FirstIndex::kNow : FirstIndex::kOldest;
    options.on_progress = drivers::print_error_line;
    options.snapshot_interval = seconds(interval_s);
    options.waits_for_cluster = timeout_s == 0;
    if (timeout_s > 0) {
        options.sequencer.connect_timeout = seconds(timeout_s);
    }
    end_on_signal();
    drivers::start_output();

    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(timeout_s);
    const auto is_late = [&] { return timeout_s > 0 && std::chrono::steady_clock::now() >= deadline; };
    auto client = drivers::await_start(std::move(driver), options.sequencer,
        [&] { return must_end.load(std::memory_order_relaxed) || is_late(); });
    if (!client) {
        return print_error(client.error());
    }
    if (*client == nullptr) {
        return is_late() ? print_error({ErrorCode::kGeneric,
                               "no media driver, or no route to the members, within --connect-timeout"})
                         : 0;
    }
    EndReason refusal = EndReason::kNone;
    auto follower = drivers::join_checked(**client, std::move(options), refusal, checks.checker());
    if (!follower) {
        return print_error(follower.error());
    }
    (*follower)->add(group, version, application);
    drivers::StatusLines lines(**follower, group, is_json, rehearsal.decoding());
    Waiter waiter(**client);
    drivers::Idle idle(strategies.at(idle_word), microseconds(100));
    const Instant end_at = is_unconstructed ? (*client)->now() + Unconstructed::kLife : Instant::never();
    while (!must_end.load(std::memory_order_relaxed)) {
        const Instant now = (*client)->now();
        if (now >= end_at) {
            return 1;
        }
        const int work = (*follower)->poll(now);
        if ((*follower)->error()) {
            lines.finish();
            const EndReason reason = (*follower)->end_reason();
            if (reason != EndReason::kDriverGone) {  // the client's on_error has printed that one
                (void)print_error(*(*follower)->error());
            }
            return exit_status(reason, after_halt);
        }
        lines.update(now);
        idle.idle(work, waiter, work > 0 ? now : (*follower)->next_due(now));
    }
    lines.finish();
    (*follower)->close();
    return 0;
}

/// A start ends a halt, and many supervisors restart a process after any exit status. So a halted one stays.
/// It has left its driver by then, whose end must not end it either.
int run_program(std::string_view group, std::uint32_t version, Application& application, int argc,
    char** argv, CheckFlags checks, bool is_unconstructed = false) {
    if (const auto status = run_replica(group, version, application, argc, argv, checks, is_unconstructed)) {
        return *status;
    }
    drivers::print_error_line("this process does nothing until it is stopped or restarted");
    while (!must_end.load(std::memory_order_relaxed)) {
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return 0;
}

}  // namespace

int follow(std::string_view group, std::uint32_t version, Application& application, int argc, char** argv) {
    return run_program(group, version, application, argc, argv, {});
}

int follow_checked(std::string_view group, std::uint32_t version,
    const std::function<std::unique_ptr<Application>()>& make, int argc, char** argv) {
    std::unique_ptr<Application> application;
    try {
        application = make();
    } catch (const std::exception& thrown) {
        drivers::print_error_line("the constructor of '" + std::string(group) + "' threw: " + thrown.what());
        Unconstructed stand_in(thrown.what());
        return run_program(group, version, stand_in, argc, argv, {.is_on = true}, true);
    }
    if (application == nullptr) {
        return print_error(
            {ErrorCode::kGeneric, "follow_checked() has got a null pointer: give it an application"});
    }
    return run_program(group, version, *application, argc, argv, {.is_on = true});
}

}  // namespace fulmar
