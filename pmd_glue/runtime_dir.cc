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
void avoid_other_users_runtime_dir() {
    const char* const named = std::getenv("XDG_RUNTIME_DIR");
    const std::string usual = std::string(named != nullptr ? named : "/tmp") + "/dpdk";
    if (::getuid() == 0 || ::access(usual.c_str(), W_OK | X_OK) == 0 || errno != EACCES) {
        return;
    }
    const std::string own = "/tmp/fulmar-dpdk-" + std::to_string(::getuid());
    (void)::mkdir(own.c_str(), S_IRWXU);
    if (struct stat found{}; ::lstat(own.c_str(), &found) == 0 && found.st_uid == ::getuid()) {
        (void)::setenv("RUNTIME_DIRECTORY", own.c_str(), 0);
    }
}
// NOLINTEND(concurrency-mt-unsafe)

}  // namespace fulmar::pmd_glue
