#include "drivers/sequencer_runtime/program_fork.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <tuple>

namespace fulmar::drivers {
namespace {

/// Asks for a copy. The descriptors of `setup` travel beside it.
struct ForkOrder {
    CopySetup setup;
    std::array<char, 1024> variables{};  ///< Each ends with a zero.
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof setup.descriptors)> control{};
    iovec data{this, sizeof setup + sizeof variables};
    msghdr message{
        .msg_iov = &data, .msg_iovlen = 1, .msg_control = control.data(), .msg_controllen = control.size()};
};

/// The numbers of the descriptors stay taken, so that the program's objects reach no other file through them.
void give_up_descriptors(int kept) {
    const int null = ::open("/dev/null", O_RDWR);
    std::vector<int> numbers;
    for (const auto& each : std::filesystem::directory_iterator("/proc/self/fd")) {
        numbers.push_back(std::stoi(each.path().filename()));
    }
    for (int number = 0; number <= ProgramCopy::kReport; ++number) {
        numbers.push_back(number);  // Those that arrive must lie above these.
    }
    for (const int number : numbers) {
        (void)::dup2(number == kept ? kept : null, number);
    }
}

void give_up_shared_memory() {
    std::ifstream maps("/proc/self/maps");
    for (std::string line; std::getline(maps, line);) {
        char* end = nullptr;
        const std::uintptr_t from = std::strtoull(line.c_str(), &end, 16);
        const std::uintptr_t to = std::strtoull(end + 1, &end, 16);
        if (end[2] == 'w' && end[4] == 's') {
            // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel gives addresses as text
            std::ignore = ::mmap(reinterpret_cast<void*>(from), to - from, PROT_NONE,
                MAP_FIXED | MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        }
    }
}

/// It ends with the other side of the socket.
[[noreturn]] void serve_forks(int socket, const std::function<void()>& run) noexcept {
    (void)::prctl(PR_SET_NAME, "fulmar-fork");
    block_only_group_signals();
    socket = ::fcntl(socket, F_DUPFD, ProgramCopy::kReport + 1);
    give_up_descriptors(socket);
    give_up_shared_memory();
    for (;;) {
        ForkOrder order;
        const ssize_t length = TEMP_FAILURE_RETRY(::recvmsg(socket, &order.message, 0));
        if (length <= 0 || order.message.msg_controllen != order.control.size()) {
            ::_exit(0);
        }
        auto& descriptors = order.setup.descriptors;
        std::memcpy(descriptors.data(), CMSG_DATA(CMSG_FIRSTHDR(&order.message)), sizeof descriptors);
        const auto copy = static_cast<pid_t>(::syscall(SYS_clone, CLONE_PARENT | SIGCHLD, 0, 0, 0, 0));
        if (copy == 0) {
            (void)::close(socket);
            for (char* each = order.variables.data(); *each != '\0'; each += std::strlen(each) + 1) {
                (void)::putenv(each);  // NOLINT(concurrency-mt-unsafe): a fork has one thread
            }
            if (order.setup.apply()) {
                run();
            }
            ::_exit(1);
        }
        const pid_t answer = copy < 0 ? -errno : copy;
        std::ranges::for_each(descriptors, ::close);
        (void)::send(socket, &answer, sizeof answer, MSG_NOSIGNAL);
    }
}

}  // namespace

ProgramFork::ProgramFork(const std::function<void()>& run) {
    std::array ends{-1, -1};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) == 0) {
        process_ = ::fork();
    }
    if (process_ == 0) {
        serve_forks(ends[1], run);
    }
    error_ = errno;
    socket_ = Descriptor(ends[0]);
    (void)::close(ends[1]);
}

ProgramFork::~ProgramFork() {
    if (process_ > 0 && ::waitpid(process_, nullptr, WNOHANG) == 0) {
        (void)::kill(process_, SIGKILL);
        (void)TEMP_FAILURE_RETRY(::waitpid(process_, nullptr, 0));
    }
}

pid_t ProgramFork::launch(const CopySetup& setup, const std::vector<std::string>& variables) {
    ForkOrder order{setup};
    std::string joined;
    for (const std::string& each : variables) {
        joined += each + '\0';
    }
    joined.copy(order.variables.data(), order.variables.size() - 2);
    cmsghdr& rights = *CMSG_FIRSTHDR(&order.message);
    rights = {CMSG_LEN(sizeof setup.descriptors), SOL_SOCKET, SCM_RIGHTS};
    std::memcpy(CMSG_DATA(&rights), setup.descriptors.data(), sizeof setup.descriptors);
    const std::scoped_lock lock(mutex_);
    pid_t copy = process_ > 0 ? -ESRCH : -error_;
    if (process_ > 0 && TEMP_FAILURE_RETRY(::sendmsg(socket_.get(), &order.message, MSG_NOSIGNAL)) > 0) {
        (void)TEMP_FAILURE_RETRY(::recv(socket_.get(), &copy, sizeof copy, 0));
    }
    errno = std::max(-copy, 0);
    return std::max(copy, -1);
}

}  // namespace fulmar::drivers
