// A sign of life is a lock on one byte of a file (lib/decisions/0151).
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

#include "drivers/files/descriptor.h"
#include "drivers/memory_map/file_memory_map.h"
#include "port/inherited_sign.h"

namespace fulmar::drivers {
namespace {

struct flock byte_of(short type, std::int64_t number) {
    return {.l_type = type, .l_whence = SEEK_SET, .l_start = number, .l_len = 1, .l_pid = 0};
}

/// The lock belongs to an open file, and a mapping keeps that file open. So a sign needs no descriptor, and
/// outlasts a program that closes all of its own.  source: fcntl(2), open file description locks; mmap(2).
class FileLifeSigns final : public port::LifeSigns {
  public:
    FileLifeSigns(std::string path, const struct stat& file)
        : path_(std::move(path)), device_(file.st_dev), inode_(file.st_ino) {}
    ~FileLifeSigns() override {
        if (own_ != MAP_FAILED && ::getpid() == process_) {
            (void)::munmap(own_, length_);
        }
        if (inherited_ != MAP_FAILED) {
            (void)::munmap(inherited_, length_);
        }
    }
    FileLifeSigns(const FileLifeSigns&) = delete;
    FileLifeSigns& operator=(const FileLifeSigns&) = delete;

    bool show(std::int64_t number) override {
        const std::int64_t own = number & ~port::kInheritedSign;
        own_ = hold(own);
        (void)::madvise(own_, length_, MADV_DONTFORK);  // A child is no sign of its parent's life.
        inherited_ = number != own ? hold(number) : MAP_FAILED;
        return is_held(own).value_or(false);
    }

    [[nodiscard]] std::optional<bool> is_shown(std::int64_t number) const override {
        const std::optional<bool> own = is_held(number);
        // A child that has the inherited lock may be a daemon or only a helper.
        return own == false && is_held(number | port::kInheritedSign) != false ? std::nullopt : own;
    }

  private:
    /// Returns the mapping that keeps the lock, or MAP_FAILED.
    [[nodiscard]] void* hold(std::int64_t number) const {
        struct flock lock = byte_of(F_RDLCK, number);
        const Descriptor fd = open();
        return ::fcntl(fd.get(), F_OFD_SETLK, &lock) == 0
                   ? ::mmap(nullptr, length_, PROT_NONE, MAP_SHARED, fd.get(), 0)
                   : MAP_FAILED;
    }

    [[nodiscard]] std::optional<bool> is_held(std::int64_t number) const {
        struct flock lock = byte_of(F_WRLCK, number);
        if (::fcntl(open().get(), F_OFD_GETLK, &lock) != 0) {
            return std::nullopt;
        }
        return lock.l_type != F_UNLCK;
    }

    /// Returns no descriptor if another file has taken the name.
    [[nodiscard]] Descriptor open() const {
        Descriptor fd(::open(path_.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
        struct stat file {};
        const bool is_ours = ::fstat(fd.get(), &file) == 0 && file.st_dev == device_ && file.st_ino == inode_;
        return is_ours ? std::move(fd) : Descriptor(-1);
    }

    const std::string path_;
    const dev_t device_;
    const ino_t inode_;
    const std::size_t length_ = static_cast<std::size_t>(FileMemoryMap::page_size(path_));
    const pid_t process_ = ::getpid();
    void* own_ = MAP_FAILED;
    void* inherited_ = MAP_FAILED;
};

}  // namespace

std::unique_ptr<port::LifeSigns> FileMemoryMap::life_signs(const std::string& path) {
    struct stat file {};
    return ::stat(path.c_str(), &file) == 0 ? std::make_unique<FileLifeSigns>(path, file) : nullptr;
}

}  // namespace fulmar::drivers
