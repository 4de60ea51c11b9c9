#include "drivers/archive_runtime/directory_lock.h"

#include <array>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <string>
#include <sys/file.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

#include "drivers/files/own_files.h"
#include "drivers/storage_file/directory.h"

namespace fulmar::drivers {
namespace {

/// Returns the descriptor, or -1 with errno set.
int open_lock_file(const std::string& directory, const std::string& path) {
    if (const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, kOwnFileMode); fd >= 0) {
        if (const auto opened = Directory::open(directory)) {
            give_to_owner(opened->fd(), fd);
        }
        return fd;
    }
    const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, kOwnFileMode);
    // A file that another user has left can still be locked.
    const bool is_foreign = fd < 0 && errno == EACCES && ::access(directory.c_str(), W_OK) == 0;
    return is_foreign ? ::open(path.c_str(), O_RDONLY | O_CLOEXEC) : fd;
}

}  // namespace

Result<DirectoryLock> DirectoryLock::take(const std::string& directory, const std::string& file_name) {
    FULMAR_TRY_VOID(close_to_others(directory));
    const std::string path = directory + "/" + file_name;
    const int fd = open_lock_file(directory, path);
    if (fd < 0) {
        return fail(ErrorCode::kGeneric, "cannot write " + path + ": " +
                                             std::generic_category().message(errno) +
                                             ": give it a directory that this user may write");
    }
    if (::flock(fd, LOCK_EX | LOCK_NB) != 0) {
        if (const int error = errno; error != EWOULDBLOCK) {
            ::close(fd);
            return fail(
                ErrorCode::kGeneric, "cannot lock " + path + ": " + std::generic_category().message(error) +
                                         ": use a file system with locks; on NFS, start its lock service");
        }
        std::array<char, 32> owner{};
        const auto length = ::pread(fd, owner.data(), owner.size() - 1, 0);
        ::close(fd);
        return fail(
            ErrorCode::kGeneric, directory + " is in use by another process" +
                                     (length > 0 ? " (process " + std::string(owner.data()) + ")" : "") +
                                     ": stop it first; two processes cannot share a directory");
    }
    const std::string pid = std::to_string(::getpid());
    if (::ftruncate(fd, 0) != 0 || ::pwrite(fd, pid.data(), pid.size(), 0) < 0) {
        // The lock holds all the same; only the message of who comes next is poorer.
    }
    std::error_code failed;
    const std::filesystem::path absolute = std::filesystem::absolute(directory, failed);
    return DirectoryLock(failed ? directory : absolute.string(), file_name, fd);
}

bool DirectoryLock::is_lost() const {
    struct stat named {};
    struct stat locked {};
    if (::stat((directory_ + "/" + file_name_).c_str(), &named) != 0 || ::fstat(fd_, &locked) != 0) {
        // Other errors do not say that the file is gone. A disk that fails shows when it is written.
        return errno == ENOENT || errno == ENOTDIR || errno == ESTALE || errno == ENOTCONN;
    }
    return named.st_dev != locked.st_dev || named.st_ino != locked.st_ino;
}

DirectoryLock::~DirectoryLock() {
    if (fd_ >= 0) {
        ::close(fd_);
    }
}

}  // namespace fulmar::drivers
