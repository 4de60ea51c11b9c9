#include "pmd_glue/cpu_claims.h"

#include <cerrno>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace fulmar::pmd_glue {
namespace {

bool is_locked_by_other(int fd, int kind) {
    return ::flock(fd, kind | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

}  // namespace

CpuClaims& CpuClaims::operator=(CpuClaims&& other) noexcept {
    std::swap(root_, other.root_);
    std::swap(locks_, other.locks_);
    return *this;
}

int CpuClaims::open_folder(int cpu) const {
    const std::string path = root_ + "/sys/devices/system/cpu/cpu" + std::to_string(cpu);
    return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

bool CpuClaims::take(int cpu) {
    const int fd = locks_.contains(cpu) ? -1 : open_folder(cpu);
    if (fd < 0) {
        return true;
    }
    if (is_locked_by_other(fd, LOCK_EX)) {
        ::close(fd);
        return false;
    }
    locks_.emplace(cpu, fd);
    return true;
}

bool CpuClaims::is_taken(int cpu) const {
    const int fd = locks_.contains(cpu) ? -1 : open_folder(cpu);
    if (fd < 0) {
        return false;
    }
    const bool is_locked = is_locked_by_other(fd, LOCK_SH);
    ::close(fd);
    return is_locked;
}

void CpuClaims::release() {
    for (const auto& [cpu, fd] : std::exchange(locks_, {})) {
        ::close(fd);
    }
}

}  // namespace fulmar::pmd_glue
