// Preloaded into a program under test, it lets no sleep end by its timeout while the file that
// FROZEN_TIMERS_FILE names exists. Only an event wakes the program then.
#undef _FORTIFY_SOURCE  // It would define ppoll inline.
#include <cstdlib>
#include <ctime>
#include <poll.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

namespace {

constexpr timespec kThawLook{0, 20'000'000};
constexpr long kSignalSetLength = 8;

bool is_frozen() {
    static const char* const path = std::getenv("FROZEN_TIMERS_FILE");
    return path != nullptr && ::access(path, F_OK) == 0;
}

int poll_for(pollfd* sources, nfds_t count, timespec timeout, const sigset_t* mask) {
    return static_cast<int>(::syscall(SYS_ppoll, sources, count, &timeout, mask, kSignalSetLength));
}

}  // namespace

extern "C" int ppoll(pollfd* sources, nfds_t count, const timespec* timeout, const sigset_t* mask) {
    if (timeout == nullptr) {
        return static_cast<int>(::syscall(SYS_ppoll, sources, count, nullptr, mask, kSignalSetLength));
    }
    int ready = poll_for(sources, count, *timeout, mask);
    while (ready == 0 && (timeout->tv_sec != 0 || timeout->tv_nsec != 0) && is_frozen()) {
        ready = poll_for(sources, count, kThawLook, mask);
    }
    return ready;
}

extern "C" int nanosleep(const timespec* length, timespec* left) {
    const auto result = static_cast<int>(::syscall(SYS_nanosleep, length, left));
    while (result == 0 && is_frozen()) {
        (void)poll_for(nullptr, 0, kThawLook, nullptr);
    }
    return result;
}

/// A frozen timer is disarmed.
extern "C" int timerfd_settime(int timer, int flags, const itimerspec* value, itimerspec* old) noexcept {
    const itimerspec never{};
    return static_cast<int>(::syscall(SYS_timerfd_settime, timer, flags, is_frozen() ? &never : value, old));
}
