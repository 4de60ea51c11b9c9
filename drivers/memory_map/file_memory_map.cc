#include "drivers/memory_map/file_memory_map.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <linux/magic.h>
#include <mutex>
#include <optional>
#include <pthread.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>

#include "base/bytes.h"
#include "base/owning_process.h"
#include "drivers/files/descriptor.h"
#include "drivers/files/own_files.h"
#include "drivers/memory_map/cgroups.h"
#include "drivers/memory_map/mapped_files.h"
#include "drivers/memory_map/system_wakeups.h"
#include "drivers/memory_map/transparent_pages.h"

namespace fulmar::drivers {

namespace {

constexpr std::size_t kPageBytes = 4096;  // the smallest

/// It is here because every program that shares memory with a driver links this file.
[[maybe_unused]] const int fork_handler = ::pthread_atfork(nullptr, nullptr, [] { ++base::fork_depth; });

Unexpected<Error> fail_errno(const char* what, const std::string& path, int error) {
    const auto code = error == ENOSPC || error == EDQUOT ? ErrorCode::kStorageSpace : ErrorCode::kGeneric;
    return fail(code, std::string(what) + " " + path + ": " + std::generic_category().message(error) +
                          (error == EMFILE ? "; raise `ulimit -n`" : "") +
                          (error == ENOMEM ? "; raise `ulimit -v` or vm.max_map_count" : ""));
}

/// Takes space now; what is there stays. posix_fallocate would fall back to writing, which hugetlbfs cannot
/// do.
int take_space(int fd, std::int64_t offset, std::int64_t length) {
    int result = 0;
    do {
        result = ::fallocate(fd, 0, offset, length);
    } while (result != 0 && errno == EINTR);
    return result == 0 ? 0 : errno;
}

/// A tmpfs charges its pages to the cgroup of whoever takes them. Beyond that group's limit no call fails,
/// and the kernel kills a process instead.
std::int64_t cgroup_room() {
    const auto limited = Cgroups().memory_room();
    return limited ? limited->room : INT64_MAX;
}

/// Under a memory limit one file at a time takes its space, so that two do not count on the same room.
std::mutex limited_space_mutex;

class FileMapping final : public port::Mapping {
  public:
    FileMapping(void* address, std::size_t length) : bytes_(static_cast<std::byte*>(address), length) {}
    ~FileMapping() override { (void)::munmap(bytes_.data(), bytes_.size()); }
    FileMapping(const FileMapping&) = delete;
    FileMapping& operator=(const FileMapping&) = delete;
    [[nodiscard]] std::span<std::byte> bytes() const override { return bytes_; }

    [[nodiscard]] Status reserve(std::span<std::byte> part) override {
        if (!growing_) {
            return Done{};
        }
        const int error = is_limited_ && cgroup_room() < std::ssize(part)
                              ? ENOSPC
                              : take_space(growing_->get(), part.data() - bytes_.data(), std::ssize(part));
        if (error != 0) {
            return fail_errno("cannot reserve space for", path_, error);
        }
        if (maps_reserved_) {
            map_pages(part);
        }
        return Done{};
    }
    void map_pages(std::span<std::byte> part) override {
        const auto offset = static_cast<std::size_t>(part.data() - bytes_.data());
        const std::size_t before = offset % kPageBytes;
        // Linux before 5.14 refuses this, and the loads behind it map the pages one by one. They are needed
        // in any case: a virtual machine may have tables of its own, which only an access fills.
        (void)::madvise(part.data() - before, before + part.size(), MADV_POPULATE_WRITE);
        Mapping::map_pages(part);
    }
    /// From now on reserve() takes space in the file `fd`.
    void grow(Descriptor fd, const std::string& path, bool maps_reserved, bool is_limited) {
        growing_.emplace(std::move(fd));
        path_ = path;
        maps_reserved_ = maps_reserved;
        is_limited_ = is_limited;
    }

  private:
    std::span<std::byte> bytes_;
    std::optional<Descriptor> growing_;
    std::string path_;  ///< of a growing file, for errors
    bool maps_reserved_ = false;
    bool is_limited_ = false;  ///< by a cgroup, when the file was made
};

struct FileSystem {
    bool hugetlb = false;
    bool in_memory = false;
    std::int64_t block_bytes = 4096;
};

FileSystem describe(const struct statfs& facts) {
    FileSystem fs;
    // f_type is signed on some platforms and HUGETLBFS_MAGIC does not fit; compare the low 32 bits.
    const auto type = static_cast<std::uint32_t>(facts.f_type);
    fs.hugetlb = type == static_cast<std::uint32_t>(HUGETLBFS_MAGIC);
    fs.in_memory = fs.hugetlb || type == static_cast<std::uint32_t>(TMPFS_MAGIC);
    fs.block_bytes = facts.f_bsize;
    return fs;
}

std::string nearest_existing(const std::string& path) {
    auto at = std::filesystem::path(path);
    std::error_code ignored;
    while (!at.empty() && !std::filesystem::exists(at, ignored)) {
        const auto parent = at.parent_path();
        if (parent == at) {
            break;
        }
        at = parent;
    }
    return at.empty() ? std::string(".") : at.string();
}

Result<std::unique_ptr<FileMapping>> map(
    int fd, std::size_t length, int protection, const std::string& path) {
    void* address = map_aligned(fd, length, protection, MAP_SHARED);
    if (address == MAP_FAILED) {
        const int error = errno;
        // hugetlbfs answers ENOMEM when the pool has too few pages, which is a lack of space to our caller.
        struct statfs facts {};
        const bool lacks_pages = error == ENOMEM && ::fstatfs(fd, &facts) == 0 && describe(facts).hugetlb;
        return fail_errno("cannot map", path, lacks_pages ? ENOSPC : error);
    }
    return std::make_unique<FileMapping>(address, length);
}

/// Of a whole new file.
int reserve_space(int fd, std::int64_t length, const FileSystem& fs) {
    const int error = take_space(fd, 0, length);
    return error == EOPNOTSUPP && !fs.hugetlb ? ::posix_fallocate(fd, 0, length) : error;
}

std::int64_t free_huge_pages(std::int64_t page_bytes) {
    const auto read_count = [page_bytes](const char* name) -> std::int64_t {
        const auto file =
            "/sys/kernel/mm/hugepages/hugepages-" + std::to_string(page_bytes / 1024) + "kB/" + name;
        std::FILE* stream = std::fopen(file.c_str(), "re");
        if (stream == nullptr) {
            return 0;
        }
        long long count = 0;
        const bool read = std::fscanf(stream, "%lld", &count) == 1;
        (void)std::fclose(stream);
        return read ? count : 0;
    };
    return read_count("free_hugepages") - read_count("resv_hugepages");
}

}  // namespace

Result<std::unique_ptr<port::Mapping>> FileMemoryMap::create(
    const std::string& path, std::int64_t length, bool reserve) {
    return create_file(path, length, reserve ? Space::kAtOnce : Space::kOnTouch);
}

Result<std::unique_ptr<port::Mapping>> FileMemoryMap::create_growing(
    const std::string& path, std::int64_t length) {
    return create_file(path, length, Space::kInParts);
}

Result<std::unique_ptr<port::Mapping>> FileMemoryMap::create_file(
    const std::string& path, std::int64_t length, Space space) const {
    if (length <= 0) {
        return fail(ErrorCode::kGeneric, "cannot create " + path + ": length " + std::to_string(length));
    }
    Descriptor fd(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, kOwnFileMode));
    if (fd.get() < 0) {
        return fail_errno("cannot create", path, errno);
    }
    const auto drop_file = [&path](Unexpected<Error> reason) {
        (void)::unlink(path.c_str());
        return reason;
    };
    // Streams carry logins. So a group that may only watch the counters does not read them.
    if (struct stat made{};
        path.ends_with(".logbuffer") && ::fstat(fd.get(), &made) == 0 && (made.st_mode & S_IWGRP) == 0) {
        (void)::fchmod(fd.get(), made.st_mode & S_IRWXU);
    }
    struct statfs facts {};
    if (::fstatfs(fd.get(), &facts) != 0) {
        return drop_file(fail_errno("cannot examine", path, errno));
    }
    const auto fs = describe(facts);
    const auto file_length = fs.hugetlb ? base::align_up(length, fs.block_bytes) : length;
    if (::ftruncate(fd.get(), file_length) != 0) {
        return drop_file(fail_errno("cannot size", path, errno));
    }
    if (space == Space::kInParts && take_space(fd.get(), 0, 1) == EOPNOTSUPP) {
        // What such file systems have instead writes, which is safe only while nobody else does.
        space = Space::kAtOnce;
    }
    const bool is_limited = fs.in_memory && !fs.hugetlb && cgroup_room() != INT64_MAX;
    if (space == Space::kAtOnce) {
        const auto alone =
            is_limited ? std::unique_lock(limited_space_mutex) : std::unique_lock<std::mutex>();
        if (is_limited && cgroup_room() < file_length) {
            return drop_file(fail(ErrorCode::kStorageSpace,
                "cannot reserve space for " + path + " within the memory limit of this process's cgroup"));
        }
        if (options_.transparent_hugepages && fs.in_memory && !fs.hugetlb) {
            take_transparent_pages(fd.get(), static_cast<std::size_t>(file_length));
        }
        if (const int error = reserve_space(fd.get(), file_length, fs); error != 0) {
            return drop_file(fail_errno("cannot reserve space for", path, error));
        }
    }
    const bool populate = fs.in_memory && options_.populate_reserved;
    auto mapping = map(fd.get(), static_cast<std::size_t>(file_length), PROT_READ | PROT_WRITE, path);
    if (!mapping) {
        return drop_file(Unexpected<Error>{std::move(mapping).error()});
    }
    if (populate && space == Space::kAtOnce) {
        (*mapping)->map_pages((*mapping)->bytes());
    }
    struct stat created {};
    if (::fstat(fd.get(), &created) != 0) {
        return drop_file(fail_errno("cannot examine", path, errno));
    }
    if (space == Space::kInParts) {
        (*mapping)->grow(std::move(fd), path, populate, is_limited);
    }
    return share_mapped(created, *std::move(mapping));
}

Result<std::unique_ptr<port::Mapping>> FileMemoryMap::open(const std::string& path, bool writable) {
    const Descriptor fd(::open(path.c_str(), (writable ? O_RDWR : O_RDONLY) | O_CLOEXEC | O_NONBLOCK));
    if (fd.get() < 0 && errno == EACCES) {
        return fail(ErrorCode::kGeneric,
            "cannot open " + path +
                ": Permission denied: run as its owner, or join its group, which can write if the "
                "owner's umask is 007; see \"Files are closed to other users\" in CHANGELOG.md");
    }
    if (fd.get() < 0) {
        return fail_errno("cannot open", path, errno);
    }
    struct stat facts {};
    if (::fstat(fd.get(), &facts) != 0) {
        return fail_errno("cannot examine", path, errno);
    }
    if (!S_ISREG(facts.st_mode) || facts.st_size <= 0) {
        return fail(ErrorCode::kGeneric, "cannot map " + path + ": not a file with content");
    }
    if (SharedMapping known = writable ? find_mapped(facts) : nullptr) {
        return share_mapped(facts, std::move(known));
    }
    FULMAR_TRY(mapping, map(fd.get(), static_cast<std::size_t>(facts.st_size),
                            writable ? PROT_READ | PROT_WRITE : PROT_READ, path));
    return writable ? share_mapped(facts, std::move(mapping))
                    : std::unique_ptr<port::Mapping>(std::move(mapping));
}

Status FileMemoryMap::remove(const std::string& path) {
    if (::unlink(path.c_str()) != 0) {
        return fail_errno("cannot remove", path, errno);
    }
    return Done{};
}

bool FileMemoryMap::exists(const std::string& path) {
    struct stat facts {};
    // A file that this user may not look at counts as there. Whoever opens it learns the reason.
    return ::lstat(path.c_str(), &facts) == 0 || errno == EACCES;
}

Status FileMemoryMap::make_directory(const std::string& path) {
    if (const std::error_code error = make_folders(path)) {
        return fail_errno("cannot create directory", path, error.value());
    }
    return close_to_others(path);
}

Status FileMemoryMap::remove_directory(const std::string& path) {
    const auto as_path = std::filesystem::path(path).lexically_normal();
    if (as_path.empty() || as_path == as_path.root_path() || as_path == ".") {
        return fail(ErrorCode::kGeneric, "will not remove directory '" + path + "'");
    }
    std::error_code error;
    std::filesystem::remove_all(as_path, error);
    if (error) {
        return fail_errno("cannot remove directory", path, error.value());
    }
    return Done{};
}

std::int64_t FileMemoryMap::usable_space(const std::string& path) {
    struct statfs facts {};
    const bool is_charged = ::statfs(nearest_existing(path).c_str(), &facts) == 0 &&
                            describe(facts).in_memory && !describe(facts).hugetlb;
    return std::min(space_to_grow(path), is_charged ? cgroup_room() : INT64_MAX);
}

std::int64_t FileMemoryMap::space_to_grow(const std::string& path) {
    struct statfs facts {};
    if (::statfs(nearest_existing(path).c_str(), &facts) != 0) {
        return 0;
    }
    const auto fs = describe(facts);
    const auto blocks = static_cast<std::int64_t>(facts.f_bavail);
    if (fs.hugetlb) {
        // A mount without a size limit reports 0 blocks in all and lives off the shared pool.
        const auto pool = free_huge_pages(fs.block_bytes);
        return (facts.f_blocks == 0 || blocks > pool ? pool : blocks) * fs.block_bytes;
    }
    return blocks * static_cast<std::int64_t>(facts.f_frsize == 0 ? facts.f_bsize : facts.f_frsize);
}

/// The directory itself is locked, so no file tells of it, and whoever deletes the directory makes a new one.
Result<port::DirectoryHold> FileMemoryMap::hold_directory(const std::string& path) {
    for (;;) {
        Descriptor fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
        if (fd.get() < 0) {
            return fail_errno("cannot open directory", path, errno);
        }
        if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
            return port::DirectoryHold();
        }
        struct stat locked {};
        struct stat there {};
        if (::fstat(fd.get(), &locked) == 0 && ::stat(path.c_str(), &there) == 0 &&
            locked.st_ino == there.st_ino && locked.st_dev == there.st_dev) {
            return port::DirectoryHold(std::make_shared<Descriptor>(std::move(fd)));
        }
        // Its last owner deleted it meanwhile.
        FULMAR_TRY_VOID(make_directory(path));
    }
}

port::Wakeups* FileMemoryMap::wakeups() {
    return &system_wakeups();
}

bool FileMemoryMap::let_others_run(Duration length) {
    std::this_thread::sleep_for(std::chrono::nanoseconds(length.ns));
    return true;
}

std::int64_t FileMemoryMap::total_space(const std::string& path) {
    struct statfs facts {};
    if (::statfs(nearest_existing(path).c_str(), &facts) != 0) {
        return 0;
    }
    return static_cast<std::int64_t>(facts.f_blocks) *
           static_cast<std::int64_t>(facts.f_frsize == 0 ? facts.f_bsize : facts.f_frsize);
}

std::int64_t FileMemoryMap::page_size(const std::string& path) {
    struct statfs facts {};
    if (::statfs(nearest_existing(path).c_str(), &facts) == 0) {
        if (const auto fs = describe(facts); fs.hugetlb) {
            return fs.block_bytes;
        }
    }
    return ::sysconf(_SC_PAGESIZE);
}

}  // namespace fulmar::drivers
