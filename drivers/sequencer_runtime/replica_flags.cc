#include "drivers/sequencer_runtime/replica_flags.h"

#include <algorithm>
#include <unistd.h>
#include <utility>
#include <vector>

#include "drivers/output/output.h"

namespace fulmar::drivers {
namespace {

/// The default replica name, which is unique: host and process id.
std::string default_replica_name() {
    char host[64] = {};
    (void)::gethostname(host, sizeof host - 1);
    return std::string(host) + "-" + std::to_string(::getpid());
}

}  // namespace

ReplicaFlags::ReplicaFlags(std::string_view group, SnapshotChecks checks, Interpreted program)
    : checks_(checks),
      program_(std::move(program)),
      command_("Runs '" + std::string(group) +
               "' on a sequencer's order. Start several: they compute the same, and the order has each "
               "message once."),
      options_{.replica = default_replica_name(), .build = program_.build} {
    connection_.add_to(command_);
    command_
        .add_time("--connect-timeout", timeout_s_,
            "Seconds to wait for the driver, and then for the cluster, at the start (default: 0, for ever)")
        ->in_range(0, 86'400);
    command_.add_option(
        "--replica", options_.replica, "A unique name for this replica (default: host and process id)");
    add_snapshot_flags();
    add_role_flags();
    command_.add_option("--cpu", cpu_,
        "Pin the thread that runs the application to this processor, and keep the others off its core; auto: an isolated one (default: the cluster file's, or not pinned)");
    command_
        .add_option("--idle", idle_,
            "What it does without work: sleep until it is woken, back off, yield, or spin on a core of its own (default: wake, and spin with --cpu)")
        ->one_of({"backoff", "spin", "wake", "yield"});
    command_.add_flag("--json", is_json_, "Print index and state once a second, as JSON lines");
    command_.add_flag_callback(
        "--timestamps", [] { stamp_lines(true); }, kTimestampsHelp);
    command_.footer("With --identify alone, it prints its application's name and version as JSON, and ends.");
    rehearsal_.emplace(command_, connection_);
}

void ReplicaFlags::add_snapshot_flags() {
    command_.add_option("--snapshots", options_.snapshots,
        "This replica's own folder, a cache of snapshots that makes restarts quicker (default: none; it fetches one from the members)");
    command_.add_flag("--from-start", options_.from_start,
        "Neither load snapshots from the members nor send them any; without --snapshots, replay the whole order at each start");
    command_
        .add_option("--start", start_,
            "Where the application begins if the cluster does not know it yet: at the first index, which must still be kept, at the oldest index that is kept, or now")
        ->capture_default_str()
        ->one_of({"first", "oldest", "now"});
    command_
        .add_time("--snapshot-interval", interval_s_,
            "Time between two snapshots in the folder, such as 30s or 5m; a number alone counts seconds")
        ->capture_default_str()
        ->positive();
    command_.add_flag("--check-snapshots", wants_checks_,
        std::string("Check each snapshot by running this program again, to load it and compare the state") +
            (checks_ == SnapshotChecks::kInFork ? " (default: a fork does that)" : " (default)"));
    command_
        .add_flag("--no-check-snapshots", wants_no_checks_,
            "Check no snapshots, which saves the memory of a second state")
        ->excludes({"--check-snapshots"});
    command_
        .add_time(
            "--check-timeout", check_timeout_s_, "Seconds without progress after which such a check fails")
        ->capture_default_str()
        ->in_range(1, 86'400);
}

void ReplicaFlags::add_role_flags() {
    command_
        .add_option("--halt-status", halt_status_,
            "Exit status after `fulmar sequencer halt` or `retire` (default: 1; with a cluster file a retired process stays until it is stopped, so that no supervisor starts it again with an empty state)")
        ->in_range(0, 255);
    command_.add_flag(
        "--standby", is_standby_, "Compute the same, and write nothing before `fulmar sequencer promote`");
    command_
        .add_flag("--standby-until-vote", awaits_vote_,
            "Be a standby while the member whose driver it uses has no vote, and write from then on")
        ->excludes({"--standby"});
    command_.add_flag("--await-switch", options_.awaits_switch,
        "While another version is active, stay empty until `fulmar sequencer switch` hands over to this one (default)");
    command_.add_flag("--no-await-switch", options_.runs_beside,
        "Before the application's first switch, run beside another version, and take over when that has ended");
    command_.add_flag("--optional", options_.is_optional,
        "Gateways neither wait for this application nor are refused because of it; give it to all replicas");
    command_.add_flag("--eager", options_.is_eager,
        "On the leader's driver, answer before the request is committed, which saves one sync; the application must have no effects outside the order");
    command_.add_option("--build", options_.build,
        "Names this build; another one tries an event again at which this one has ended (default: taken from the binary)");
}

std::optional<int> ReplicaFlags::parse(std::span<const std::string> arguments) {
    std::vector<const char*> words(arguments.size());
    std::ranges::transform(arguments, words.begin(), &std::string::c_str);
    if (const auto status = command_.parse(static_cast<int>(words.size()), words.data())) {
        return status;
    }
    if (checks_ == SnapshotChecks::kImpossible && (wants_checks_ || keeps_snapshots())) {
        print_error_line(
            "the application has no state hash, so a field that its snapshots forget would be lost unnoticed: hash "
            "every field, as in Python `def state_hash(self): h = fulmar.RunningHash(); "
            "h.add(self.cash, self.loans); return h.value`, in Java by stateHash(), and in C by state_hash, or take no snapshots with "
            "--from-start; see \"Applications need a state hash\" in CHANGELOG.md");
        return 2;
    }
    return std::nullopt;
}

Result<FollowerOptions> ReplicaFlags::apply(ClientOptions& driver) const {
    FollowerOptions options = options_;
    FULMAR_TRY_VOID(connection_.apply(driver, options.sequencer));
    FULMAR_TRY_VOID(rehearsal_->decoding().check());
    options.canary = rehearsal_->is_canary();
    options.checks_snapshots = false;  // make_checker() has done that part.
    options.awaits_switch =
        options.awaits_switch || (connection_.file && !options.runs_beside && !options.canary);
    options.writes = !is_standby_ && !awaits_vote_;
    options.start = start_ == "now"      ? FirstIndex::kNow
                    : start_ == "oldest" ? FirstIndex::kOldest
                                         : FirstIndex::kFirst;
    options.snapshot_interval = seconds(interval_s_);
    options.waits_for_cluster = timeout_s_ == 0;
    if (timeout_s_ > 0) {
        options.sequencer.connect_timeout = seconds(timeout_s_);
    }
    return options;
}

bool ReplicaFlags::keeps_snapshots() const {
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): the constructor sets it
    return !rehearsal_->is_replay() && !rehearsal_->is_canary() && takes_snapshots(options_);
}

std::unique_ptr<sequencer::SnapshotChecker> ReplicaFlags::make_checker(
    const std::string& group, std::uint32_t version, Application& fresh) const {
    if (wants_no_checks_ || checks_ == SnapshotChecks::kImpossible) {
        return nullptr;
    }
    auto checker = std::make_unique<ProcessChecker>(seconds(check_timeout_s_), program_);
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): the constructor sets it
    const bool has_checks = keeps_snapshots() || rehearsal_->is_replay() || rehearsal_->is_canary();
    if (checks_ == SnapshotChecks::kInFork && !wants_checks_ && has_checks) {
        checker->fork_for(group, version, fresh);
    }
    return checker;
}

PollingWishes ReplicaFlags::wishes() const {
    const ClusterFile file = connection_.file.value_or(ClusterFile{});
    if (!file.port.empty()) {
        print_error_line("unused setting: port in " + file.path + ": a replica uses its member's driver");
    }
    return {.cpu = cpu_.value_or(file.cpu), .idle = idle_};
}

std::optional<int> ReplicaFlags::halt_status(bool is_retired) const {
    if (halt_status_ != kNotGiven) {
        return halt_status_;
    }
    return is_retired && connection_.file ? std::nullopt : std::optional(1);
}

}  // namespace fulmar::drivers
