#include "pmd_glue/runtime_dir.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <string>
#include <string_view>
#include <sys/file.h>
#include <sys/stat.h>
#include <system_error>
#include <time.h>
#include <unistd.h>
#include <utility>

namespace fulmar::pmd_glue {
namespace {

/// A process makes its folder some time before it can lock it.  units: seconds
constexpr time_t kNewFolder = 60;

int open_folder(const std::filesystem::path& path) {
    return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/// Removes it unless another process holds it.
void remove_unused(const std::filesystem::path& path, int fd) {
    if (::flock(fd, LOCK_EX | LOCK_NB) == 0) {
        std::error_code ignored;
        std::filesystem::remove_all(path, ignored);
    }
}

[[nodiscard]] bool is_new(int fd) {
    struct stat folder {};
    return ::fstat(fd, &folder) != 0 || ::time(nullptr) - folder.st_mtime < kNewFolder;
}

/// Whether it is of a driver, and of none that runs here. Earlier builds hold no lock.
[[nodiscard]] bool is_of_the_dead(std::string_view name) {
    constexpr std::string_view kPrefix = "fulmar-";
    if (name.substr(0, kPrefix.size()) != kPrefix) {
        return false;
    }
    const std::string pid(name.substr(kPrefix.size()));
    const bool is_number =
        !pid.empty() && std::ranges::all_of(pid, [](char c) { return c >= '0' && c <= '9'; });
    std::error_code ignored;
    return is_number && !std::filesystem::exists("/proc/" + pid, ignored);
}

/// Returns 0 if DPDK can make its folders in `parent`, and else the reason.
[[nodiscard]] int runtime_dir_obstacle(const std::string& parent) {
    const auto obstacle = [](const std::string& path) {
        return ::faccessat(AT_FDCWD, path.c_str(), W_OK | X_OK, AT_EACCESS) == 0 ? 0 : errno;
    };
    const int reason = obstacle(parent + "/dpdk");
    return reason == ENOENT ? obstacle(parent) : reason;
}

}  // namespace

void RuntimeDir::hold(const std::filesystem::path& path) {
    path_ = path;
    fd_ = open_folder(path);
    if (fd_ >= 0) {
        (void)::flock(fd_, LOCK_SH | LOCK_NB);
    }
}

void RuntimeDir::remove_stale_neighbours() const {
    std::error_code ignored;
    for (const auto& entry : std::filesystem::directory_iterator(path_.parent_path(), ignored)) {
        if (entry.path() == path_ || !is_of_the_dead(entry.path().filename().string())) {
            continue;
        }
        if (const int fd = open_folder(entry.path()); fd >= 0) {
            if (!is_new(fd)) {
                remove_unused(entry.path(), fd);
            }
            (void)::close(fd);
        }
    }
}

void RuntimeDir::remove() {
    if (const int fd = std::exchange(fd_, -1); fd >= 0) {
        remove_unused(path_, fd);
        (void)::close(fd);
    }
}

// NOLINTBEGIN(concurrency-mt-unsafe): DPDK offers no other way.  source: eal_create_runtime_dir
Result<std::string> choose_runtime_dir(const std::string& spare) {
    const char* const chosen = std::getenv("RUNTIME_DIRECTORY");
    const char* const users = std::getenv("XDG_RUNTIME_DIR");
    const std::string usual = chosen != nullptr  ? chosen
                              : ::getuid() == 0  ? "/var/run"
                              : users != nullptr ? users
                                                 : "/tmp";
    const int reason = runtime_dir_obstacle(usual);
    if (reason == 0) {
        return std::string();
    }
    // A socket's address has 108 bytes, and DPDK adds /dpdk/fulmar-PID/dpdk_telemetry.v2.
    constexpr std::size_t kPathMax = 68;
    for (const std::string& parent : {std::string("/tmp"), spare, std::string("/dev/shm")}) {
        const std::string own = parent + "/fulmar-dpdk-" + std::to_string(::geteuid());
        if (chosen != nullptr || parent.empty() || own.size() > kPathMax) {
            continue;
        }
        (void)::mkdir(own.c_str(), S_IRWXU);
        if (struct stat found{}; ::lstat(own.c_str(), &found) == 0 && found.st_uid == ::geteuid() &&
                                 runtime_dir_obstacle(own) == 0) {
            (void)::setenv("RUNTIME_DIRECTORY", own.c_str(), 0);
            return own;
        }
    }
    return fail(ErrorCode::kGeneric, "DPDK cannot make its runtime folder in " + usual +
                                         "/dpdk: " + std::generic_category().message(reason) +
                                         "; set RUNTIME_DIRECTORY to a folder that this user may write");
}
// NOLINTEND(concurrency-mt-unsafe)

}  // namespace fulmar::pmd_glue
