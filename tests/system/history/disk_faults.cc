// Preloaded into a program: the calls that $DISK_FAULTS names fail as on a file system that lacks them.
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

template <class... Arguments>
int call_or_fail(const char* name, int error, long number, Arguments... arguments) {
    const char* failing = ::secure_getenv("DISK_FAULTS");
    if (failing != nullptr && std::strstr(failing, name) != nullptr) {
        errno = error;
        return -1;
    }
    return static_cast<int>(::syscall(number, arguments...));
}

}  // namespace

#pragma GCC visibility push(default)
extern "C" {

int flock(int fd, int operation) noexcept {
    return call_or_fail("flock", ENOLCK, SYS_flock, fd, operation);
}

int linkat(int from_fd, const char* from, int to_fd, const char* to, int flags) noexcept {
    return call_or_fail("linkat", EPERM, SYS_linkat, from_fd, from, to_fd, to, flags);
}

int renameat2(int from_fd, const char* from, int to_fd, const char* to, unsigned flags) noexcept {
    return call_or_fail("renameat2", EINVAL, SYS_renameat2, from_fd, from, to_fd, to, flags);
}
}
#pragma GCC visibility pop
