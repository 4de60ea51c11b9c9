// Preloaded into a program under test, it sets that program's wall clock, and nobody else's: by as many
// seconds as the file that CLOCK_SHIFT_FILE names holds, from when there is one.
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <sys/syscall.h>
#include <unistd.h>

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
    const auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock, time));
    static const char* const path = std::getenv("CLOCK_SHIFT_FILE");
    if (result != 0 || path == nullptr || (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE)) {
        return result;
    }
    if (std::FILE* file = std::fopen(path, "re")) {
        long seconds = 0;
        if (std::fscanf(file, "%ld", &seconds) == 1) {
            time->tv_sec += seconds;
        }
        (void)std::fclose(file);
    }
    return result;
}

// OpenSSL compares certificates with this one.
extern "C" time_t time(time_t* out) noexcept {
    timespec now{};
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return out != nullptr ? *out = now.tv_sec : now.tv_sec;
}
