#include "apps/fulmar/start/child.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <sstream>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <system_error>
#include <termios.h>
#include <unistd.h>
#include <utility>

#include "config/text.h"

namespace fulmar::cli {

namespace {

/// A longer line is printed in parts. It is also about the most that one look takes.  units: bytes
constexpr std::size_t kChildLineMax = std::size_t{64} * 1024;
constexpr int kCannotRun = 127;

bool can_run(const std::string& path) {
    std::error_code unknown;
    return ::access(path.c_str(), X_OK) == 0 && std::filesystem::is_regular_file(path, unknown);
}

/// A program flushes each line that it prints to a terminal, but not to a pipe.
bool open_terminal(std::array<int, 2>& ends) {
    ends[0] = ::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
    ends[1] = ::unlockpt(ends[0]) == 0 ? ::ioctl(ends[0], TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC) : -1;
    termios plain{};
    if (::tcgetattr(ends[1], &plain) != 0) {
        ::close(ends[0]);
        return false;
    }
    ::cfmakeraw(&plain);
    (void)::tcsetattr(ends[1], TCSANOW, &plain);
    return true;
}

}  // namespace

Result<std::string> find_program(const std::string& name) {
    if (name.find('/') != std::string::npos) {
        return can_run(name) ? Result<std::string>(name)
                             : fail(ErrorCode::kGeneric,
                                   config::quoted(name) + " is no program: build it first, with `make`");
    }
    // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets the environment
    const char* const path = std::getenv("PATH");
    std::istringstream folders(path == nullptr ? "" : path);
    for (std::string folder; std::getline(folders, folder, ':');) {
        if (std::string found = std::filesystem::path(folder.empty() ? "." : folder) / name; can_run(found)) {
            return found;
        }
    }
    return fail(ErrorCode::kGeneric,
        config::quoted(name) +
            " is not in PATH: " + (can_run(name) ? "write ./" + name : "install it, or give its path"));
}

std::string describe_end(int status) {
    if (WIFEXITED(status)) {
        return "has ended with status " + std::to_string(WEXITSTATUS(status));
    }
    return "was ended by signal " + std::to_string(WTERMSIG(status));
}

Child::~Child() {
    if (is_running()) {
        signal(SIGKILL);
        (void)::waitpid(process_, nullptr, 0);
    }
    if (output_ >= 0) {
        ::close(output_);
    }
}

Status Child::start() {
    std::vector<char*> words;
    for (const std::string& word : options_.words) {
        words.push_back(const_cast<char*>(word.c_str()));  // execv changes none.
    }
    words.push_back(nullptr);
    const auto cannot = [&] {
        return fail(ErrorCode::kGeneric,
            options_.words[0] + " cannot be started: " + std::generic_category().message(errno));
    };
    std::array<int, 2> ends{};
    if (!open_terminal(ends) && ::pipe2(ends.data(), O_CLOEXEC) != 0) {
        return cannot();
    }
    const pid_t parent = ::getpid();
    const pid_t process = ::fork();
    if (process == 0) {
        // The tool has other threads, so only calls that are safe in a signal handler follow.
        (void)::signal(SIGINT, SIG_DFL);
        (void)::signal(SIGTERM, SIG_DFL);
        (void)::setpgid(0, 0);
        (void)::prctl(PR_SET_PDEATHSIG, options_.orphan_signal);
        (void)::fcntl(options_.inherited, F_SETFD, 0);
        (void)::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
        (void)::dup2(ends[1], STDOUT_FILENO);
        (void)::dup2(ends[1], STDERR_FILENO);
        if (::getppid() == parent) {
            ::execv(words[0], words.data());
        }
        ::_exit(kCannotRun);
    }
    Status started = process < 0 ? Status(cannot()) : Done{};
    ::close(ends[1]);
    if (!started) {
        ::close(ends[0]);
        return started;
    }
    (void)::setpgid(process, process);  // It may be signalled before it has done that itself.
    (void)::fcntl(ends[0], F_SETFL, O_NONBLOCK);
    process_ = process;
    output_ = ends[0];
    return Done{};
}

void Child::signal(int number) const {
    if (is_running()) {
        (void)::kill(-process_, number);
    }
}

void Child::read() {
    std::array<char, 4096> part{};
    for (const std::size_t enough = unread_.size() + kChildLineMax;
         output_ >= 0 && unread_.size() < enough;) {
        const ssize_t got = ::read(output_, part.data(), part.size());
        if (got > 0) {
            unread_.append(part.data(), static_cast<std::size_t>(got));
        } else if (got == 0 || errno == EIO) {  // A terminal says the latter at its end.
            ::close(std::exchange(output_, -1));
        } else {
            return;
        }
    }
}

std::vector<std::string> Child::take_lines() {
    read();
    const std::size_t whole = unread_.rfind('\n') + 1;
    const bool is_complete = output_ < 0 || unread_.size() - whole >= kChildLineMax;
    const std::size_t end = is_complete ? unread_.size() : whole;
    std::istringstream text(unread_.substr(0, end));
    unread_.erase(0, end);
    std::vector<std::string> lines;
    for (std::string line; std::getline(text, line);) {
        lines.push_back(std::move(line));
    }
    return lines;
}

std::optional<int> Child::reap() {
    // The id stays reserved until the rest of its group is killed.
    siginfo_t ended{};
    if (!is_running() ||
        ::waitid(P_PID, static_cast<id_t>(process_), &ended, WEXITED | WNOHANG | WNOWAIT) != 0 ||
        ended.si_pid == 0) {
        return std::nullopt;
    }
    signal(SIGKILL);
    int status = 0;
    (void)::waitpid(std::exchange(process_, 0), &status, 0);
    read();
    if (output_ >= 0) {
        ::close(std::exchange(output_, -1));
    }
    return status;
}

}  // namespace fulmar::cli
