#include "apps/fulmar/site/machine/ssh_line.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <iterator>
#include <spawn.h>
#include <sstream>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include "apps/fulmar/site/hosts.h"
#include "base/printable.h"
#include "drivers/memory_map/system_clock.h"

namespace fulmar::site {
namespace {

/// A dead machine holds up a denial for this long.
constexpr Duration kGreetingPatience = seconds(20);
/// A machine that works sends signs of life.
constexpr Duration kSilencePatience = seconds(60);
/// These end the wait for a machine that lives but is stuck.
constexpr Duration kSurveyPatience = seconds(180);
constexpr Duration kStepPatience = seconds(3600);
constexpr Duration kSshEndPatience = seconds(1);

constexpr std::size_t kSshErrorsKept = 2000;
/// Fulmar's status for an unknown verb, and the shell's for an unknown program.
constexpr int kNoSuchVerbStatus = 2;
constexpr int kNoSuchProgramStatus = 127;

/// SSH_CONNECTION tells the survey which card carries ssh, and sudo would drop it. On RHEL, sudo's path lacks
/// /usr/local/bin.
constexpr const char* kRemoteCommand =
    R"sh(if [ "$(id -u)" = 0 ]; then exec fulmar site machine; )sh"
    R"sh(elif command -v sudo >/dev/null; then exec sudo -n env "SSH_CONNECTION=${SSH_CONNECTION-}" )sh"
    R"sh("$(command -v fulmar || echo fulmar)" site machine; )sh"
    R"sh(else echo "the user is not root, and sudo is missing: log in as root, or install sudo" >&2; exit 1; fi)sh";

Instant ssh_clock() {
    return drivers::SystemClock().now();
}

Words ssh_command(const std::string& machine) {
    const char* const named = std::getenv("SSH");  // NOLINT(concurrency-mt-unsafe): nothing here sets it
    std::istringstream text(named != nullptr ? named : "");
    Words words(std::istream_iterator<std::string>(text), {});
    if (words.empty()) {
        words.emplace_back("ssh");
    }
    words.insert(words.end(), {machine, kRemoteCommand});
    return words;
}

/// Keeps one end of a new pipe, which does not block, and returns ssh's end.
drivers::Descriptor pipe_to_ssh(drivers::Descriptor& own, bool does_ssh_read) {
    std::array ends{-1, -1};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
        return {};
    }
    own = drivers::Descriptor(ends[does_ssh_read ? 1 : 0]);
    (void)::fcntl(own.get(), F_SETFL, O_NONBLOCK);
    return drivers::Descriptor(ends[does_ssh_read ? 0 : 1]);
}

/// Appends what has arrived, and closes the pipe at its end. Returns whether there was anything.
bool read_from_ssh(drivers::Descriptor& from, std::string& text) {
    std::array<char, 65536> chunk;  // NOLINT(cppcoreguidelines-pro-type-member-init): read() fills it
    const ssize_t length = from.is_open() ? ::read(from.get(), chunk.data(), chunk.size()) : 0;
    if (length > 0) {
        text.append(chunk.data(), static_cast<std::size_t>(length));
    } else if (length == 0 || (errno != EAGAIN && errno != EINTR)) {
        from = {};
    }
    return length > 0;
}

/// ssh has the terminal open while it asks for a password, or about a host's key.
bool asks_the_operator(pid_t process) {
    std::error_code error;
    for (std::filesystem::directory_iterator each(fmt::format("/proc/{}/fd", process), error), end;
         !error && each != end; each.increment(error)) {
        if (std::error_code ignored; std::filesystem::read_symlink(each->path(), ignored) == "/dev/tty") {
            return true;
        }
    }
    return false;
}

Error other_release_error(const std::string& finding) {
    return {ErrorCode::kNotSupported,
        fmt::format("{}: install this release of Fulmar, {}, there", finding, own_greeting().version)};
}

}  // namespace

Status SshLine::open() {
    FULMAR_TRY_VOID(check_machine(machine_));
    Words words = ssh_command(machine_);
    std::vector<char*> arguments;
    for (std::string& word : words) {
        arguments.push_back(word.data());
    }
    arguments.push_back(nullptr);

    const std::array ends{
        pipe_to_ssh(input_, true), pipe_to_ssh(output_, false), pipe_to_ssh(errors_, false)};
    posix_spawn_file_actions_t actions;
    int error = ::posix_spawn_file_actions_init(&actions);
    for (int number = 0; const drivers::Descriptor& end : ends) {
        if (error == 0) {
            error =
                end.is_open() ? ::posix_spawn_file_actions_adddup2(&actions, end.get(), number++) : EMFILE;
        }
    }
    pid_t process = 0;
    error = error != 0 ? error
                       : ::posix_spawnp(&process, arguments[0], &actions, nullptr, arguments.data(), environ);
    (void)::posix_spawn_file_actions_destroy(&actions);
    if (error != 0) {
        return fail(ErrorCode::kGeneric,
            fmt::format("cannot run {}: {}; install it, or name another command in the variable SSH",
                words[0], std::generic_category().message(error)));
    }
    process_ = process;
    status_ = -1;
    is_greeted_ = false;
    received_.clear();
    return Done{};
}

void SshLine::ask(MachineRequest request) {
    if (const Status opened = broken_ || output_.is_open() ? Done{} : open(); !opened) {
        broken_ = opened.error();
    }
    is_asking_ = true;
    asks_for_survey_ = request.survey.has_value();
    request_ = broken_ ? "" : to_wire(std::move(request));
    sent_ = 0;
    error_text_.clear();
    asked_at_ = heard_at_ = ssh_clock();
}

void SshLine::add_events(std::vector<pollfd>& events) const {
    events.push_back({is_greeted_ && sent_ < request_.size() ? input_.get() : -1, POLLOUT, 0});
    events.push_back({output_.get(), POLLIN, 0});
    events.push_back({errors_.get(), POLLIN, 0});
}

std::optional<Result<MachineAnswer>> SshLine::advance() {
    if (!broken_) {
        auto answer = receive();
        if (answer && *answer) {
            is_asking_ = false;
            std::string().swap(request_);
            return Result<MachineAnswer>(**std::move(answer));
        }
        const Status goes_on = answer ? check_time() : Status(Unexpected{answer.error()});
        if (goes_on) {
            send();
            return std::nullopt;
        }
        broken_ = goes_on.error();
    }
    close();
    return Result<MachineAnswer>(Unexpected{*broken_});
}

/// Only a program that has greeted gets the secrets.
void SshLine::send() {
    if (!is_greeted_ || sent_ == request_.size() || !input_.is_open()) {
        return;
    }
    if (const ssize_t length = ::write(input_.get(), &request_[sent_], request_.size() - sent_); length > 0) {
        sent_ += static_cast<std::size_t>(length);
        heard_at_ = ssh_clock();
    } else if (errno != EAGAIN && errno != EINTR) {
        input_ = {};
    }
}

/// A process that ssh has left behind may keep the pipes open.
Result<std::optional<MachineAnswer>> SshLine::receive() {
    const bool has_ended = reap({});
    collect_errors();
    if (read_from_ssh(output_, received_)) {
        heard_at_ = is_greeted_ ? ssh_clock() : heard_at_;
        return take_lines();
    }
    if (has_ended || !output_.is_open()) {
        return Unexpected{why_ended()};
    }
    return std::optional<MachineAnswer>();
}

Result<std::optional<MachineAnswer>> SshLine::take_lines() {
    for (std::size_t end = 0; (end = received_.find('\n')) != std::string::npos;) {
        const std::string line = received_.substr(0, end);
        received_.erase(0, end + 1);
        if (line.empty()) {
            continue;
        }
        if (is_greeted_) {
            std::optional<MachineAnswer> answer = answer_in(line);
            if (!answer || sent_ < request_.size() ||
                (!answer->error && answer->survey.has_value() != asks_for_survey_)) {
                return fail(ErrorCode::kGeneric,
                    "its answer is malformed: let nothing else print into its ssh session, and install the same release of Fulmar there");
            }
            return answer;
        }
        // Any other line is a login script's.
        if (const std::optional<MachineGreeting> greeting = greeting_in(line)) {
            if (greeting->site_protocol != kMachineProtocol) {
                return Unexpected{other_release_error(
                    fmt::format("its Fulmar {:.40} deploys by another protocol", greeting->version))};
            }
            is_greeted_ = true;
            heard_at_ = ssh_clock();
        }
    }
    if (received_.size() > kLongestWireLine) {
        return fail(ErrorCode::kGeneric, "its answer is too long: look at what prints into its ssh session");
    }
    return std::optional<MachineAnswer>();
}

Status SshLine::check_time() {
    const Instant now = ssh_clock();
    if (!is_greeted_ && asks_the_operator(process_)) {
        asked_at_ = heard_at_ = now;
    }
    const auto too_late = [&](const char* what, Duration patience) {
        return fail(ErrorCode::kGeneric, fmt::format("it {} {} s: {}", what, patience.ns / seconds(1).ns,
                                             last_error(fmt::format("try `ssh {}`", machine_))));
    };
    if (const Duration patience = is_greeted_ ? kSilencePatience : kGreetingPatience;
        now - heard_at_ > patience) {
        return too_late(is_greeted_ ? "has been silent for" : "does not answer within", patience);
    }
    if (const Duration patience = asks_for_survey_ ? kSurveyPatience : kStepPatience;
        now - asked_at_ > patience) {
        return too_late("is still busy after", patience);
    }
    return Done{};
}

void SshLine::collect_errors() {
    if (read_from_ssh(errors_, error_text_) && error_text_.size() > kSshErrorsKept) {
        error_text_.erase(0, error_text_.size() - kSshErrorsKept);
    }
}

std::string SshLine::last_error(const std::string& otherwise) const {
    const std::string text = error_text_.substr(0, error_text_.find_last_not_of(" \r\n") + 1);
    return text.empty() ? otherwise : base::printable(text.substr(text.rfind('\n') + 1));
}

Error SshLine::why_ended() {
    (void)reap(kSshEndPatience);
    collect_errors();
    if (!is_greeted_ && (status_ == kNoSuchVerbStatus || status_ == kNoSuchProgramStatus)) {
        return other_release_error(status_ == kNoSuchVerbStatus ? "its `fulmar` is of an older release"
                                                                : "it has no `fulmar` in root's PATH");
    }
    const std::string ending =
        status_ < 0 ? "ssh has ended" : fmt::format("ssh has ended with status {}", status_);
    return {ErrorCode::kGeneric, (is_greeted_ ? "the connection is lost: " : "") +
                                     last_error(fmt::format("{}; try `ssh {}`", ending, machine_))};
}

bool SshLine::reap(Duration patience) {
    for (const Instant end = ssh_clock() + patience; process_ > 0; (void)::poll(nullptr, 0, 2)) {
        int status = 0;
        if (const pid_t ended = ::waitpid(process_, &status, WNOHANG); ended != 0) {
            status_ = ended > 0 && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
            process_ = 0;
        }
        if (process_ == 0 || ssh_clock() >= end) {
            break;
        }
    }
    return process_ == 0;
}

void SshLine::hang_up() {
    input_ = {};
    if (process_ > 0 && is_asking_) {
        (void)::kill(process_, SIGTERM);
    }
}

void SshLine::close() {
    hang_up();
    if (!reap(kSshEndPatience)) {
        (void)::kill(process_, SIGKILL);
        (void)::waitpid(std::exchange(process_, 0), nullptr, 0);
    }
    output_ = {};
    errors_ = {};
}

}  // namespace fulmar::site
