#include "apps/fulmar/site/machine/program_run.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <grp.h>
#include <poll.h>
#include <sstream>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "drivers/files/descriptor.h"
#include "drivers/files/whole_file.h"

namespace fulmar::site {
namespace {

constexpr const char* kPathOfServices = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

Words variables_for(const ProgramRun& run) {
    Words all = run.variables;
    const auto add = [&](const std::string& variable) {
        const std::string start = variable.substr(0, variable.find('=') + 1);
        if (std::ranges::none_of(run.variables, [&](const auto& own) { return own.starts_with(start); })) {
            all.push_back(variable);
        }
    };
    if (!run.inherits_variables) {
        add(std::string("PATH=") + kPathOfServices);
        return all;
    }
    for (char** each = environ; *each != nullptr; ++each) {
        add(*each);
    }
    return all;
}

std::vector<char*> pointers_to(Words& words) {
    std::vector<char*> pointers;
    for (std::string& word : words) {
        pointers.push_back(word.data());
    }
    pointers.push_back(nullptr);
    return pointers;
}

/// Takes what a program prints. A pipe would stay open in a daemon that the program starts.
class PrintedText {
  public:
    PrintedText() { (void)::fcntl(file_.get(), F_SETFL, O_APPEND); }

    [[nodiscard]] int descriptor() const { return file_.get(); }
    [[nodiscard]] std::string text() const {
        (void)::lseek(file_.get(), 0, SEEK_SET);
        auto bytes = drivers::read_to_end(file_.get(), "");
        return bytes ? *std::move(bytes) : "";
    }

  private:
    drivers::Descriptor file_{::memfd_create("printed", MFD_CLOEXEC)};
};

/// Runs between fork() and exec(), so it must not allocate.
bool prepare_child(const ProgramRun& run, int output, int errors) {
    sigset_t none;
    sigemptyset(&none);
    (void)::pthread_sigmask(SIG_SETMASK, &none, nullptr);
    (void)std::signal(SIGPIPE, SIG_DFL);
    return ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO) >= 0 &&
           ::dup2(output, STDOUT_FILENO) >= 0 && ::dup2(errors, STDERR_FILENO) >= 0 &&
           (run.folder.empty() || ::chdir(run.folder.c_str()) == 0) &&
           (!run.account || (::setsid() >= 0 && ::setgroups(0, nullptr) == 0 &&
                                ::setgid(run.account->group) == 0 && ::setuid(run.account->user) == 0));
}

/// Leaves the child uncollected, so that its id is not given to another process.
bool ends_within(pid_t child, Duration timeout) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::nanoseconds(timeout.ns);
    // A kernel without pidfd_open makes each poll() wait for its whole time.
    const drivers::Descriptor process(static_cast<int>(::syscall(SYS_pidfd_open, child, 0)));
    constexpr int kLookMilliseconds = 50;
    while (timeout.ns == 0 || std::chrono::steady_clock::now() < deadline) {
        siginfo_t facts{};
        if (::waitid(P_PID, static_cast<id_t>(child), &facts, WEXITED | WNOHANG | WNOWAIT) != 0 ||
            facts.si_pid != 0) {
            return true;
        }
        pollfd end{process.get(), POLLIN, 0};
        (void)::poll(&end, 1, kLookMilliseconds);
    }
    return false;
}

ProgramEnd not_started(const std::string& program, int error) {
    return {.errors = fmt::format("cannot run {}: {}", program, std::generic_category().message(error))};
}

}  // namespace

std::string ProgramEnd::reason() const {
    const std::size_t last = errors.find_last_not_of(" \t\r\n");
    if (last == std::string::npos) {
        return status < 0 ? "it was killed" : fmt::format("it has ended with status {}", status);
    }
    const std::size_t first = errors.rfind('\n', last) + 1;
    return errors.substr(first, last + 1 - first);
}

std::string find_program(const std::string& name) {
    if (name.find('/') != std::string::npos) {
        return name;
    }
    const char* const path = std::getenv("PATH");  // NOLINT(concurrency-mt-unsafe): nothing here sets it
    std::istringstream folders(fmt::format("{}:{}", path != nullptr ? path : "", kPathOfServices));
    std::error_code unknown;
    for (std::string folder; std::getline(folders, folder, ':');) {
        const std::filesystem::path file = std::filesystem::path(folder) / name;
        if (!folder.empty() && std::filesystem::is_regular_file(file, unknown) &&
            ::access(file.c_str(), X_OK) == 0) {
            return std::filesystem::absolute(file, unknown);
        }
    }
    return "";
}

ProgramEnd run_program(const ProgramRun& run) {
    const std::string program = find_program(run.words.front());
    if (program.empty()) {
        return {.errors = run.words.front() + " is not installed"};
    }
    Words words = run.words;
    words.front() = program;
    Words variables = variables_for(run);
    const std::vector<char*> arguments = pointers_to(words);
    const std::vector<char*> environment = pointers_to(variables);
    const PrintedText output;
    const PrintedText errors;
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) != 0) {
        return not_started(program, errno);
    }
    const drivers::Descriptor failure_reader(ends[0]);
    const drivers::Descriptor failure_writer(ends[1]);
    const pid_t child = ::fork();
    if (child < 0) {
        return not_started(program, errno);
    }
    if (child == 0) {
        if (prepare_child(run, output.descriptor(), errors.descriptor())) {
            ::execve(program.c_str(), arguments.data(), environment.data());
        }
        const int error = errno;
        ::_exit(::write(failure_writer.get(), &error, sizeof error) > 0 ? 1 : 2);
    }
    const bool has_ended = ends_within(child, run.timeout);
    if (!has_ended) {
        (void)::kill(child, SIGKILL);
    }
    if (run.account) {
        (void)::kill(-child, SIGKILL);
    }
    int status = -1;
    while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    if (int error = 0; ::read(failure_reader.get(), &error, sizeof error) > 0) {
        return not_started(program, error);
    }
    ProgramEnd end{WIFEXITED(status) ? WEXITSTATUS(status) : -1, output.text(), errors.text()};
    if (!has_ended) {
        end.errors += fmt::format("\nit has not ended within {} s", run.timeout.ns / seconds(1).ns);
    } else if (WIFSIGNALED(status) && end.errors.empty()) {
        end.errors = fmt::format("signal {} has ended it", WTERMSIG(status));
    }
    return end;
}

std::string own_program() {
    constexpr std::string_view kReplaced = " (deleted)";
    std::error_code unknown;
    const std::string path = std::filesystem::read_symlink("/proc/self/exe", unknown);
    return path.ends_with(kReplaced) ? path.substr(0, path.size() - kReplaced.size()) : path;
}

}  // namespace fulmar::site
