#include "drivers/sequencer_runtime/program_copy.h"

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <fcntl.h>
#include <fstream>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include "drivers/sequencer_runtime/program_fork.h"
#include "pmd_glue/polling_core.h"

namespace fulmar::drivers {
namespace {

constexpr const char* kRunningBinary = "/proc/self/exe";
constexpr int kNotExecuted = 127;
constexpr std::size_t kPipeCapacity = std::size_t{64} * 1024;

/// The command line may have relative paths, such as an interpreter's script, and the program may move on.
const std::array<char, PATH_MAX> first_directory = [] {
    std::array<char, PATH_MAX> path{};
    return ::getcwd(path.data(), path.size()) != nullptr ? path : std::array<char, PATH_MAX>{};
}();

struct Launch {
    std::vector<char*> arguments;
    std::vector<char*> environment;
    CopySetup setup;
};

std::vector<char*> pointers_to(std::vector<std::string>& words) {
    std::vector<char*> pointers(words.size() + 1);
    std::ranges::transform(words, pointers.begin(), [](std::string& word) { return word.data(); });
    return pointers;
}

/// It runs in the parent's memory, so it makes only system calls.
void become_copy(const Launch& launch) {
    if (!launch.setup.apply()) {
        return;
    }
    [[maybe_unused]] const int stays_if_gone = ::chdir(first_directory.data());
    if (int next = ProgramCopy::kReport + 1;
        ::syscall(SYS_close_range, next, ~0U, 0) != 0) {  // from Linux 5.9
        for (const int limit = ::getdtablesize(); next < limit; ++next) {
            (void)::close(next);
        }
    }
    block_only_group_signals();
    (void)::execve(kRunningBinary, launch.arguments.data(), launch.environment.data());
}

/// fork() would stop all threads while it copies a large state's page tables. posix_spawn() cannot tie the
/// child's life to the parent's.
[[gnu::noinline]] pid_t launch_copy(const Launch& launch) {
    const pid_t process = ::vfork();  // NOLINT(clang-analyzer-security.insecureAPI.vfork)
    if (process == 0) {
        become_copy(launch);  // NOLINT(clang-analyzer-unix.Vfork)
        ::_exit(kNotExecuted);
    }
    return process;
}

std::string drain_pipe(int descriptor) {
    std::string bytes(kPipeCapacity, '\0');
    bytes.resize(
        static_cast<std::size_t>(std::max<ssize_t>(::read(descriptor, bytes.data(), bytes.size()), 0)));
    return bytes;
}

}  // namespace

void block_only_group_signals() {
    sigset_t signals;
    (void)::sigemptyset(&signals);
    for (const int each : {SIGINT, SIGTERM, SIGHUP}) {
        (void)::sigaddset(&signals, each);
    }
    (void)::pthread_sigmask(SIG_SETMASK, &signals, nullptr);
}

bool CopySetup::apply() const {
    (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);
    (void)::setpriority(PRIO_PROCESS, 0, nice);
    if (cpus) {
        (void)::sched_setaffinity(0, sizeof *cpus, &*cpus);
    }
    const rlimit none{1, 1};  // With 0, Linux would still pipe a core file to a program.
    (void)::setrlimit(RLIMIT_CORE, &none);
    for (int next = 0; const int descriptor : descriptors) {
        (void)::dup2(descriptor, next++);
    }
    return ::getppid() == parent;
}

Invocation Invocation::of_this_process() {
    Invocation invocation;
    // main() may have kept some arguments from follow().
    std::ifstream line("/proc/self/cmdline");
    for (std::string word; std::getline(line, word, '\0');) {
        invocation.arguments.push_back(word);
    }
    for (char** each = environ; each != nullptr && *each != nullptr; ++each) {
        invocation.environment.emplace_back(*each);
    }
    return invocation;
}

ProgramCopy::~ProgramCopy() {
    if (process_ > 0 && !end_ && ::waitpid(process_, nullptr, WNOHANG) == 0) {
        (void)::kill(process_, SIGKILL);
        while (::waitpid(process_, nullptr, 0) < 0 && errno == EINTR) {
        }
    }
    std::ranges::for_each(owned_, ::close);
}

int ProgramCopy::own(int descriptor) {
    if (descriptor < 0) {
        return -1;
    }
    const int moved = ::fcntl(descriptor, F_DUPFD_CLOEXEC, kReport + 1);
    (void)::close(descriptor);
    return moved < 0 ? -1 : owned_.emplace_back(moved);
}

std::array<int, 2> ProgramCopy::make_pipe() {
    std::array ends{-1, -1};
    if (::pipe2(ends.data(), O_CLOEXEC) == 0) {
        (void)::fcntl(ends[0], F_SETFL, O_NONBLOCK);
    }
    return {own(ends[0]), own(ends[1])};
}

Status ProgramCopy::start(Invocation invocation, int file, int nicer) {
    const int null = own(::open("/dev/null", O_RDWR | O_CLOEXEC));
    const auto errors = make_pipe();
    const auto report = make_pipe();
    errors_ = errors[0];
    report_ = report[0];
    const CopySetup setup{
        {null, null, errors[1], own(::fcntl(file < 0 ? null : file, F_DUPFD_CLOEXEC, 0)), report[1]},
        std::max(::getpriority(PRIO_PROCESS, 0), 0) + nicer, ::getpid(), pmd_glue::spare_cpus()};
    const bool has_descriptors = std::min({std::ranges::min(setup.descriptors), errors_, report_}) >= 0;
    if (has_descriptors && invocation.fork) {
        process_ = invocation.fork->launch(setup, invocation.environment);
    } else if (has_descriptors && ::access(kRunningBinary, X_OK) == 0) {
        process_ =
            launch_copy({pointers_to(invocation.arguments), pointers_to(invocation.environment), setup});
    }
    if (process_ < 0) {
        const std::string why = std::system_category().message(errno);
        return fail(ErrorCode::kGeneric, invocation.fork
                                             ? "cannot fork: " + why + ": restart this replica if that lasts"
                                             : std::string("cannot run ") + kRunningBinary + ": " + why);
    }
    // If memory runs out, the kernel is to end the copy and not this process.
    // This file of a process with keys belongs to root until the exec has ended, and no event tells of that.
    const std::string score = "/proc/" + std::to_string(process_) + "/oom_score_adj";
    for (int tries = 0; tries < 100 && !(std::ofstream(score) << "1000" << std::flush); ++tries) {
        (void)::poll(nullptr, 0, 1);
    }
    return Done{};
}

std::string ProgramCopy::read(Duration timeout) {
    std::array<pollfd, 2> pipes{{{report_, POLLIN, 0}, {errors_, POLLIN, 0}}};
    (void)::poll(pipes.data(), pipes.size(), static_cast<int>(timeout.ns / milliseconds(1).ns));
    if (int status = 0; !end_ && ::waitpid(process_, &status, WNOHANG) != 0) {
        end_ = status;
    }
    said_ += drain_pipe(errors_);
    said_.erase(0, said_.size() - std::min(said_.size(), kPipeCapacity));
    return drain_pipe(report_);
}

std::string ProgramCopy::last_words() const {
    const std::string lines = said_.substr(0, said_.find_last_not_of('\n') + 1);
    return lines.substr(lines.rfind('\n') + 1);
}

Duration ProgramCopy::starved() const {
    std::int64_t running_ns = 0;
    std::int64_t waiting_ns = 0;
    std::ifstream("/proc/" + std::to_string(process_) + "/schedstat") >> running_ns >> waiting_ns;
    return nanoseconds(waiting_ns);
}

}  // namespace fulmar::drivers
