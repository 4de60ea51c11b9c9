#include "drivers/sequencer_runtime/process_checker.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <future>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>
#include <utility>

#include "base/units.h"
#include "config/text.h"
#include "drivers/sequencer_runtime/disk_file.h"
#include "drivers/sequencer_runtime/place_apart.h"
#include "drivers/sequencer_runtime/program_fork.h"
#include "drivers/workers/start_thread.h"
#include "sequencer/application/host_snapshot.h"

namespace fulmar::drivers {
namespace {

/// Marks the copy, and has the version as which it acts.
constexpr const char* kCheckVariable = "FULMAR_SNAPSHOT_CHECK";
/// It has Request::migrated_hash as a signed number.
constexpr const char* kMigratedVariable = "FULMAR_SNAPSHOT_CHECK_HASH";
constexpr const char* kBuildVariable = "FULMAR_SNAPSHOT_CHECK_BUILD";
/// The copy reports a mark for each piece of the file, and then one line, which is empty after success.
constexpr char kProgressMark = '\t';
/// The copy gets a quarter of a core that it shares with a busy process. The lowest priority would starve it.
constexpr int kCheckNicer = 5;
constexpr Duration kCheckLook = milliseconds(50);

const char* checked_version() {
    // secure_getenv() would hide it from a program with capabilities, whose copy would then be a replica.
    return std::getenv(kCheckVariable);  // NOLINT(concurrency-mt-unsafe)
}

struct CheckJob {
    sequencer::SnapshotChecker::Request request;
    Invocation invocation;
    Duration timeout;
    std::promise<void> placed{};
    std::promise<Status> result{};
    std::shared_ptr<std::atomic<bool>> is_abandoned = std::make_shared<std::atomic<bool>>(false);
};

Status check_not_begun(const std::string& why) {
    return fail(ErrorCode::kGeneric, why + "; see to the program's limits, or give --no-check-snapshots");
}

std::string describe_death(int status, const std::string& words, bool has_begun) {
    if ((WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) || words.ends_with("bad_alloc")) {
        return "was killed, probably for lack of memory; make room for the state once more, or give "
               "--no-check-snapshots";
    }
    const std::string how =
        (WIFSIGNALED(status) ? "died of signal " + std::to_string(WTERMSIG(status))
                             : "ended with status " + std::to_string(WEXITSTATUS(status))) +
        (has_begun ? " in the load" : " before follow()");
    return how + (words.empty() ? "" : " (" + sequencer::brief_cause(words) + ")") +
           "; start a corrected build" +
           (has_begun ? "" : " that asks is_snapshot_check(), or give --no-check-snapshots");
}

Status watch_check(ProgramCopy& copy, const CheckJob& job) {
    std::string line;
    bool has_begun = false;
    Duration silent{};
    Duration starved_before{};
    auto looked = std::chrono::steady_clock::now();
    while (!job.is_abandoned->load(std::memory_order_relaxed) &&
           silent - (copy.starved() - starved_before) < job.timeout) {
        line += copy.read(kCheckLook);
        const auto before = std::exchange(looked, std::chrono::steady_clock::now());
        // A longer pause means that this process was stopped, and probably the copy too.
        silent =
            silent + std::min(nanoseconds(std::chrono::nanoseconds(looked - before).count()), seconds(1));
        if (std::erase(line, kProgressMark) > 0) {
            has_begun = true;
            silent = {};
            starved_before = copy.starved();
        }
        if (line.ends_with('\n')) {
            line.pop_back();
            return line.empty() ? Status(Done{}) : fail(ErrorCode::kGeneric, line);
        }
        if (const auto& status = copy.end()) {
            return fail(ErrorCode::kGeneric,
                "the checking process " + describe_death(*status, copy.last_words(), has_begun));
        }
    }
    return fail(
        ErrorCode::kGeneric, "the checking process hung for " + base::duration_text(job.timeout) +
                                 (has_begun ? " in load_snapshot or state_hash" : " before follow()") +
                                 "; start a corrected build, or give a longer --check-timeout");
}

Status run_check(CheckJob& job) {
    job.invocation.environment.push_back(kCheckVariable + ("=" + std::to_string(job.request.acts_as)));
    if (const auto hash = job.request.migrated_hash) {
        job.invocation.environment.push_back(
            kMigratedVariable + ("=" + std::to_string(static_cast<std::int64_t>(*hash))));
    }
    const bool tries_fork = job.invocation.fork && !job.request.file;
    ProgramCopy copy;
    const Status started = copy.start(std::move(job.invocation),
        job.request.file ? static_cast<const DiskFile&>(*job.request.file).descriptor() : -1,
        job.request.is_urgent ? 0 : kCheckNicer);
    job.request.file.reset();  // The follower alone decides when an unfinished file goes.
    const Status checked = started ? watch_check(copy, job) : check_not_begun(started.error().message);
    return checked || !tries_fork
               ? checked
               : fail(ErrorCode::kGeneric,
                     checked.error().message +
                         "; the check runs in a fork, so use follow_checked() if loading needs the program's threads, open files or shared memory");
}

class ProcessCheck final : public sequencer::SnapshotChecker::Check {
  public:
    explicit ProcessCheck(const std::shared_ptr<CheckJob>& job)
        : is_abandoned_(job->is_abandoned), result_(job->result.get_future()) {
        try {
            std::thread watcher = start_thread([job, placed = job->placed.get_future()] {
                placed.wait();
                job->result.set_value(run_check(*job));
            });
            place_apart(watcher.native_handle());
            // A large process takes a while to die, and the replica must not wait for that.
            watcher.detach();
            job->placed.set_value();
        } catch (const std::system_error& error) {
            job->result.set_value(check_not_begun(std::string("cannot start a thread: ") + error.what()));
        }
    }
    ~ProcessCheck() override { is_abandoned_->store(true, std::memory_order_relaxed); }
    ProcessCheck(const ProcessCheck&) = delete;
    ProcessCheck& operator=(const ProcessCheck&) = delete;

    [[nodiscard]] std::optional<Status> result() override {
        const bool is_ready = result_.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
        return is_ready ? std::optional<Status>(result_.get()) : std::nullopt;
    }
    void wait() override { result_.wait(); }

  private:
    const std::shared_ptr<std::atomic<bool>> is_abandoned_;
    const std::shared_future<Status> result_;
};

/// The descriptors of a copy.
int checked_file = ProgramCopy::kFile;
int report_to_replica = ProgramCopy::kReport;

/// In a fork, the program's objects may have these numbers for its own files. They get /dev/null, as its
/// other files do.
void move_own_descriptors() {
    for (int* const own : {&checked_file, &report_to_replica}) {
        (void)::dup2(STDOUT_FILENO, std::exchange(*own, ::dup(*own)));
    }
}

void tell_replica(const std::string& text) {
    if (::write(report_to_replica, text.data(), text.size()) < 0 && errno != EINTR) {
        (void)std::fprintf(stderr, "no replica awaits this check: unset %s\n", kCheckVariable);
        ::_exit(1);
    }
}

/// A fork lacks the program's other threads, its files and its shared memory. Saving and loading the fresh
/// state shows whether the application needs any of them.
Status try_round_trip(std::uint32_t version, Application& fresh) {
    constexpr int kCallsMax = 256;
    struct Records final : SnapshotWriter {
        std::vector<std::vector<std::byte>> all;
        void write(std::span<const std::byte> record) override { all.emplace_back(std::from_range, record); }
    } records;
    bool is_complete = false;
    // An exception fails each snapshot, which has an alarm of its own.
    (void)sequencer::try_call("take_snapshot", [&] {
        if (const std::optional<std::uint32_t> oldest = fresh.oldest_version()) {
            fresh.on_version(version = *oldest);
        }
        (void)fresh.state_hash();
        for (int calls = 0; !is_complete && calls < kCallsMax; ++calls) {
            is_complete = fresh.take_snapshot(records, sequencer::HostSnapshot::kStepBytes);
        }
    });
    Status loaded = Done{};
    FULMAR_TRY_VOID(sequencer::try_call("load_snapshot", [&] {
        for (const std::vector<std::byte>& record : records.all) {
            tell_replica({kProgressMark});
            loaded = loaded && is_complete && !record.empty() ? fresh.load_snapshot(record, version) : loaded;
        }
    }));
    return loaded;
}

bool is_trial() {
    return ::lseek(checked_file, 0, SEEK_END) == 0;
}

}  // namespace

ProcessChecker::ProcessChecker(Duration timeout, const Interpreted& program) : timeout_(timeout) {
    if (!program.arguments.empty()) {
        invocation_.arguments = program.arguments;
    }
    for (const std::string& variable : program.environment) {
        const std::string name = variable.substr(0, variable.find('=')) + "=";
        std::erase_if(
            invocation_.environment, [&](const std::string& each) { return each.starts_with(name); });
        invocation_.environment.push_back(variable);
    }
    if (!program.build.empty()) {
        invocation_.environment.push_back(kBuildVariable + ("=" + program.build));
    }
}

void ProcessChecker::fork_for(const std::string& group, std::uint32_t version, Application& fresh) {
    forks_[group] = std::make_shared<ProgramFork>([&] {
        move_own_descriptors();
        tell_replica({kProgressMark});
        if (const Status tried = is_trial() ? try_round_trip(version, fresh) : Done{}; !tried) {
            return tell_replica(sequencer::brief_cause(tried.error().message) + "\n");
        }
        serve_check(group, version, fresh, "");
    });
}

Status ProcessChecker::prepare(const std::string& group, std::uint32_t version, Application& fresh) {
    fork_for(group, version, fresh);
    const auto trial = begin({.group = group, .is_urgent = true});
    trial->wait();
    const Status tried = trial->result().value_or(Done{});
    return tried ? tried : Unexpected{failed_trial(group, tried.error())};
}

std::unique_ptr<sequencer::SnapshotChecker::Check> ProcessChecker::begin(Request request) {
    const auto fork = forks_.find(request.group);
    return std::make_unique<ProcessCheck>(std::make_shared<CheckJob>(CheckJob{std::move(request),
        fork != forks_.end() ? Invocation{.fork = fork->second} : invocation_, timeout_}));
}

Error failed_trial(const std::string& group, const Error& why) {
    return {why.code, "the snapshots of '" + group + "' cannot be checked: " + why.message +
                          "; see \"Snapshots are checked\" in CHANGELOG.md"};
}

void serve_check(std::string_view group, std::uint32_t version, Application& fresh, std::string_view build) {
    (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);  // A binary with capabilities has lost it.
    (void)::prctl(PR_SET_NAME, "fulmar-check");
    sequencer::SnapshotChecker::Request request{
        .file = std::make_shared<DiskFile>(checked_file, "the snapshot", 0, false),
        .group = std::string(group),
        .acts_as = static_cast<std::uint32_t>(config::parse_int64(checked_version()).value_or(version))};
    if (const char* hash = std::getenv(kMigratedVariable)) {  // NOLINT(concurrency-mt-unsafe)
        request.migrated_hash = static_cast<std::uint64_t>(config::parse_int64(hash).value_or(0));
    }
    const Status loaded = is_trial() ? Done{} : sequencer::load_and_compare(request, version, fresh, [] {
        tell_replica({kProgressMark});
    });
    const char* const running = std::getenv(kBuildVariable);  // NOLINT(concurrency-mt-unsafe)
    if (!loaded && running != nullptr && running != build) {
        tell_replica(
            "the program's files have changed since its start, so other code has checked it; restart the replica\n");
    } else {
        tell_replica((loaded ? "" : loaded.error().message) + "\n");
    }
    ::_exit(0);
}

}  // namespace fulmar::drivers

bool fulmar::is_snapshot_check() {
    return drivers::checked_version() != nullptr;
}
