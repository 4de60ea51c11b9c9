#include "drivers/sequencer_runtime/tool_process.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include "drivers/sequencer_runtime/disk_file.h"

namespace fulmar::drivers {

Result<std::unique_ptr<ToolProcess>> ToolProcess::start(
    std::vector<std::string> words, std::string_view input, bool is_detached) {
    auto tool = std::make_unique<ToolProcess>();
    // The input is a file, so that neither process waits for the other to read.
    tool->input_ = ::memfd_create("fulmar-tool-input", MFD_CLOEXEC);
    std::array<int, 2> ends{};
    if (tool->input_ < 0 || ::pwrite(tool->input_, input.data(), input.size(), 0) != std::ssize(input) ||
        ::pipe2(ends.data(), O_CLOEXEC) != 0) {
        return file_error("make the input and output of", words.front());
    }
    tool->output_ = ends[0];
    (void)::fcntl(
        ends[0], F_SETPIPE_SZ, static_cast<int>(4 * kReadLength));  // A smaller pipe is only slower.

    std::vector<char*> arguments(words.size() + 1);
    for (std::size_t at = 0; at < words.size(); ++at) {
        arguments[at] = words[at].data();
    }
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_adddup2(&actions, tool->input_, STDIN_FILENO);
    ::posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    ::posix_spawnattr_setflags(&attributes, is_detached ? POSIX_SPAWN_SETSID : 0);
    pid_t process = 0;
    const int failure =
        ::posix_spawnp(&process, arguments.front(), &actions, &attributes, arguments.data(), environ);
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&actions);
    ::close(ends[1]);
    if (failure != 0) {
        return fail(ErrorCode::kGeneric, "cannot run " + words.front() + ": " +
                                             std::generic_category().message(failure) +
                                             "; put the `fulmar` tool into PATH, or name it with --tool");
    }
    tool->process_ = process;
    return tool;
}

ToolProcess::~ToolProcess() {
    if (process_ > 0 && !has_ended_ && ::waitpid(process_, nullptr, WNOHANG) == 0) {
        ::kill(process_, SIGKILL);  // It writes no file, so it leaves nothing behind.
    }
    for (const int descriptor : {input_, output_}) {
        if (descriptor >= 0) {
            ::close(descriptor);
        }
    }
    while (process_ > 0 && ::waitpid(process_, nullptr, 0) < 0 && errno == EINTR) {
    }
}

std::span<const std::byte> ToolProcess::read() {
    ssize_t count = 0;
    do {
        count = ::read(output_, buffer_.data(), buffer_.size());
    } while (count < 0 && errno == EINTR);
    has_ended_ = count == 0;
    return std::span(buffer_).first(count < 0 ? 0 : static_cast<std::size_t>(count));
}

bool ToolProcess::has_succeeded() {
    int status = -1;
    while (::waitpid(process_, &status, 0) < 0 && errno == EINTR) {
    }
    process_ = 0;
    return status == 0;
}

}  // namespace fulmar::drivers
