// Preloaded into a program under test, it limits receive buffers as Linux does with its usual
// net.core.rmem_max. A network namespace cannot have its own value of that setting.
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

extern "C" int setsockopt(int fd, int level, int name, const void* value, socklen_t length) noexcept {
    static constexpr int kUsualLimit = 208 * 1024;
    if (level == SOL_SOCKET && name == SO_RCVBUF && length == sizeof(int) &&
        *static_cast<const int*>(value) > kUsualLimit) {
        value = &kUsualLimit;
    }
    return static_cast<int>(::syscall(SYS_setsockopt, fd, level, name, value, length));
}
