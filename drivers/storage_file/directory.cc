#include "drivers/storage_file/directory.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <dirent.h>
#include <fcntl.h>
#include <memory>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "drivers/files/own_files.h"

namespace fulmar::drivers {

namespace {

using Code = port::StorageCompletion::Code;

Code code_of(int error) {
    switch (error) {
        case ENOENT: return Code::kNotFound;
        case EEXIST: return Code::kExists;
        case ENOSPC:
        case EDQUOT:
        case EFBIG: return Code::kNoSpace;
        default: return Code::kIo;
    }
}

/// Repeats a call that a signal interrupted; 0 or the errno.
template <class Call>
int error_of(Call&& call) {
    while (call() < 0) {
        if (errno != EINTR) {
            return errno;
        }
    }
    return 0;
}

/// Without the file system's help, allocating means writing to each block. Object mounts take writes only in
/// order.
int allocate(int fd, std::uint64_t length, Directory::Use use) {
    if (length == 0) {
        return 0;
    }
    const auto size = static_cast<off_t>(length);
    const int error = error_of([fd, size] { return ::fallocate(fd, 0, 0, size); });
    if (error != EOPNOTSUPP) {
        return error;
    }
    return use == Directory::Use::kAdd ? 0 : ::posix_fallocate(fd, 0, size);
}

int write_zeros(int fd, std::uint64_t offset, std::uint64_t length) {
    static constexpr std::array<std::byte, 65'536> kZeros{};
    while (length > 0) {
        const auto count = std::min<std::uint64_t>(length, kZeros.size());
        const ssize_t written = ::pwrite(fd, kZeros.data(), count, static_cast<off_t>(offset));
        if (written < 0 && errno != EINTR) {
            return errno;
        }
        if (written > 0) {
            offset += static_cast<std::uint64_t>(written);
            length -= static_cast<std::uint64_t>(written);
        }
    }
    return 0;
}

struct CloseDirectory {
    void operator()(DIR* stream) const { (void)::closedir(stream); }
};

/// Whether the file system of `fd` says that it has so much left. One that keeps no count has.
bool has_room(int fd, std::uint64_t length) {
    struct statvfs facts {};
    return ::fstatvfs(fd, &facts) != 0 || facts.f_blocks == 0 ||
           length <= std::uint64_t{facts.f_bavail} * facts.f_frsize;
}

/// Renames without replacing where RENAME_NOREPLACE is unknown. Returns 0 or the errno.
int rename_in_steps(int directory, const char* from, const char* to) {
    if (::linkat(directory, from, directory, to, 0) == 0) {
        return ::unlinkat(directory, from, 0) != 0 ? errno : 0;
    }
    // Object mounts have no links either. The lock keeps other processes from taking the name in between.
    if (errno == EEXIST || ::flock(directory, LOCK_EX | LOCK_NB) != 0) {
        return errno;
    }
    struct stat facts {};
    int error = ::fstatat(directory, to, &facts, AT_SYMLINK_NOFOLLOW) == 0 ? EEXIST : errno;
    if (error == ENOENT) {
        error = ::renameat(directory, from, directory, to) != 0 ? errno : 0;
    }
    (void)::flock(directory, LOCK_UN);
    return error;
}

std::string subfolder() {
    return std::string(port::kOldCopyFolder.substr(0, port::kOldCopyFolder.size() - 1));
}

int open_subfolder(int directory) {
    return ::openat(directory, subfolder().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
}

void remove_empty_folder_of(int directory, const std::string& name) {
    if (name.starts_with(port::kOldCopyFolder)) {
        (void)::unlinkat(directory, subfolder().c_str(), AT_REMOVEDIR);
    }
}

}  // namespace

SystemOutcome SystemOutcome::failed(const std::string& what, int error) {
    return {code_of(error), what + ": " + std::generic_category().message(error),
        error == EMFILE || error == ENFILE};
}

Result<Directory> Directory::open(const std::string& path, Use use) {
    const int fd = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return fail(ErrorCode::kGeneric,
            "cannot open directory " + path + ": " + std::generic_category().message(errno));
    }
    return Directory(fd, use);
}

Directory::Directory(Directory&& other) noexcept : fd_(std::exchange(other.fd_, -1)), use_(other.use_) {}

Directory::~Directory() {
    if (fd_ >= 0) {
        (void)::close(fd_);
    }
}

SystemOutcome Directory::open_file(const std::string& name, OpenFile& out) const {
    // O_NONBLOCK: a pipe of that name shall not hold us up. It means nothing for a file.
    const int access = use_ == Use::kChange ? O_RDWR : O_RDONLY;
    const int fd = ::openat(fd_, name.c_str(), access | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        return SystemOutcome::failed("cannot open " + name, errno);
    }
    struct stat facts {};
    const int error = ::fstat(fd, &facts) != 0 ? errno : 0;
    if (error != 0 || !S_ISREG(facts.st_mode)) {
        (void)::close(fd);
        return error != 0 ? SystemOutcome::failed("cannot open " + name, error)
                          : SystemOutcome{Code::kIo, "cannot open " + name + ": not a regular file"};
    }
    out = {fd, facts.st_ino, static_cast<std::uint64_t>(facts.st_size)};
    return {};
}

SystemOutcome Directory::create_file(const std::string& name, std::uint64_t length, OpenFile& out) const {
    const int fd =
        ::openat(fd_, name.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, kOwnFileMode);
    if (fd < 0) {
        return SystemOutcome::failed("cannot create " + name, errno);
    }
    give_to_owner(fd_, fd);
    struct stat facts {};
    // Asked before it is tried: a file system takes all that is left before it says that it does not suffice,
    // and whoever else writes there fails meanwhile.
    int error = has_room(fd, length) ? allocate(fd, length, use_) : ENOSPC;
    if (error == 0 && ::fstat(fd, &facts) != 0) {
        error = errno;
    }
    if (error != 0) {
        (void)::unlinkat(fd_, name.c_str(), 0);
        (void)::close(fd);
        return SystemOutcome::failed(
            "cannot create " + name + " with " + std::to_string(length) + " bytes", error);
    }
    out = {fd, facts.st_ino, length};
    return {};
}

SystemOutcome Directory::rename(const std::string& name, const std::string& new_name) const {
    const char* from = name.c_str();
    const char* to = new_name.c_str();
    int error = ::renameat2(fd_, from, fd_, to, RENAME_NOREPLACE) != 0 ? errno : 0;
    if (error == EINVAL || error == ENOSYS || error == EOPNOTSUPP) {
        error = rename_in_steps(fd_, from, to);
    }
    return error == 0 ? SystemOutcome{}
                      : SystemOutcome::failed("cannot rename " + name + " to " + new_name, error);
}

SystemOutcome Directory::replace(const std::string& name, const std::string& new_name) const {
    const bool enters = new_name.starts_with(port::kOldCopyFolder);
    const bool uses_folder = enters || name.starts_with(port::kOldCopyFolder);
    if (enters && ::mkdirat(fd_, subfolder().c_str(), kOwnFolderMode) == 0 && ::fsync(fd_) != 0) {
        return SystemOutcome::failed("cannot make " + subfolder(), errno);
    }
    const Directory folder(uses_folder ? open_subfolder(fd_) : -1, use_);
    // A sync of the directory does not cover its subfolder.
    if ((uses_folder && folder.fd_ < 0) || ::renameat(fd_, name.c_str(), fd_, new_name.c_str()) != 0 ||
        (uses_folder && ::fsync(folder.fd_) != 0)) {
        return SystemOutcome::failed("cannot put " + name + " in the place of " + new_name, errno);
    }
    enters ? give_to_owner(fd_, folder.fd_) : remove_empty_folder_of(fd_, name);
    return {};
}

SystemOutcome Directory::remove(const std::string& name) const {
    if (::unlinkat(fd_, name.c_str(), 0) != 0) {
        return SystemOutcome::failed("cannot remove " + name, errno);
    }
    remove_empty_folder_of(fd_, name);
    return {};
}

SystemOutcome Directory::list(std::vector<port::DirectoryEntry>& out, const std::string& prefix) const {
    // A stream of its own: one over fd_ itself would share its place with the next.
    const int fd = ::openat(fd_, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const std::unique_ptr<DIR, CloseDirectory> stream(fd < 0 ? nullptr : ::fdopendir(fd));
    if (!stream) {
        const int error = errno;
        if (fd >= 0) {
            (void)::close(fd);
        }
        return SystemOutcome::failed("cannot list the directory", error);
    }
    for (;;) {
        errno = 0;
        const dirent* entry = ::readdir(stream.get());  // NOLINT(concurrency-mt-unsafe): the stream is ours
        if (entry == nullptr) {
            return errno == 0 ? SystemOutcome{} : SystemOutcome::failed("cannot list the directory", errno);
        }
        const std::string name(&entry->d_name[0]);
        struct stat facts {};
        if (::fstatat(fd_, name.c_str(), &facts, AT_SYMLINK_NOFOLLOW) != 0) {
            if (errno == ENOENT) {
                continue;  // removed by somebody since
            }
            return SystemOutcome::failed("cannot list " + name, errno);
        }
        if (S_ISREG(facts.st_mode)) {
            out.push_back({prefix + name, static_cast<std::uint64_t>(facts.st_size)});
        } else if (S_ISDIR(facts.st_mode) && prefix.empty() && name == subfolder()) {
            if (SystemOutcome listed = Directory(open_subfolder(fd_), use_).list(out, name + "/");
                !listed.ok()) {
                return listed;
            }
        }
    }
}

SystemOutcome Directory::free_space(std::uint64_t& out) const {
    struct statvfs facts {};
    if (::fstatvfs(fd_, &facts) != 0) {
        return SystemOutcome::failed("cannot determine the free space", errno);
    }
    out = std::uint64_t{facts.f_bavail} * facts.f_frsize;
    return {};
}

void give_to_owner(int directory_fd, int fd) {
    struct stat directory {};
    if (::geteuid() == 0 && ::fstat(directory_fd, &directory) == 0 && directory.st_uid != 0) {
        // A file system that refuses this chooses the owners itself.
        [[maybe_unused]] const int refused = ::fchown(fd, directory.st_uid, directory.st_gid);
    }
}

SystemOutcome zero_range(int fd, std::uint64_t offset, std::uint64_t length, bool frees_blocks) {
    if (length == 0) {
        return {};
    }
    const int mode = frees_blocks ? FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE : FALLOC_FL_ZERO_RANGE;
    int error = error_of([fd, mode, offset, length] {
        return ::fallocate(fd, mode, static_cast<off_t>(offset), static_cast<off_t>(length));
    });
    if (error == EOPNOTSUPP) {
        error = write_zeros(fd, offset, length);
    }
    return error == 0 ? SystemOutcome{} : SystemOutcome::failed("cannot zero", error);
}

SystemOutcome resize_file(int fd, std::uint64_t length) {
    const int error = error_of([fd, length] { return ::ftruncate(fd, static_cast<off_t>(length)); });
    return error == 0 ? SystemOutcome{} : SystemOutcome::failed("cannot resize", error);
}

SystemOutcome evict_file(int fd) {
    const int error = ::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    return error == 0 ? SystemOutcome{} : SystemOutcome::failed("cannot drop cached pages", error);
}

}  // namespace fulmar::drivers
