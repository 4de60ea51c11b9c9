/// One directory, and everything done by name in it. Every call may block.
/// threads: one at a time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "fulmar/result.h"
#include "port/storage.h"

namespace fulmar::drivers {

/// How a system call ended, in the words of the seam.
struct SystemOutcome {
    port::StorageCompletion::Code code = port::StorageCompletion::Code::kOk;
    std::string detail{};
    bool lacks_descriptor = false;  ///< The call has changed nothing, and may succeed later.

    [[nodiscard]] bool ok() const { return code == port::StorageCompletion::Code::kOk; }
    /// `what` failed with `error`, an errno.
    [[nodiscard]] static SystemOutcome failed(const std::string& what, int error);
};

class Directory {
  public:
    struct OpenFile {
        int fd = -1;
        std::uint64_t inode = 0;
        std::uint64_t length = 0;
    };

    enum class Use : std::uint8_t {
        kChange,
        kRead,
        /// Each file is written once, in order, and all steps are repeated after a failure. Existing files
        /// are opened only for reading, and a failed sync of the directory does not stick.
        kAdd,
    };

    /// errors: kGeneric when it is not there or not a directory.
    [[nodiscard]] static Result<Directory> open(const std::string& path, Use use = Use::kChange);
    Directory(Directory&& other) noexcept;
    Directory& operator=(Directory&&) = delete;
    ~Directory();

    [[nodiscard]] int fd() const { return fd_; }
    [[nodiscard]] Use use() const { return use_; }
    [[nodiscard]] SystemOutcome open_file(const std::string& name, OpenFile& out) const;
    /// Leaves nothing behind when there is no room for `length`.
    [[nodiscard]] SystemOutcome create_file(
        const std::string& name, std::uint64_t length, OpenFile& out) const;
    [[nodiscard]] SystemOutcome rename(const std::string& name, const std::string& new_name) const;
    /// Whatever has `new_name` loses it in the same step.
    [[nodiscard]] SystemOutcome replace(const std::string& name, const std::string& new_name) const;
    [[nodiscard]] SystemOutcome remove(const std::string& name) const;
    [[nodiscard]] SystemOutcome list(
        std::vector<port::DirectoryEntry>& out, const std::string& prefix = "") const;
    [[nodiscard]] SystemOutcome free_space(std::uint64_t& out) const;

  private:
    Directory(int fd, Use use) : fd_(fd), use_(use) {}
    int fd_;
    Use use_;
};

/// If root has just created the file in another user's directory, it becomes that user's. Their service could
/// not open it otherwise.
void give_to_owner(int directory_fd, int fd);
[[nodiscard]] SystemOutcome zero_range(int fd, std::uint64_t offset, std::uint64_t length, bool frees_blocks);
[[nodiscard]] SystemOutcome resize_file(int fd, std::uint64_t length);
/// Drops the file's clean pages from the kernel's cache.
[[nodiscard]] SystemOutcome evict_file(int fd);

}  // namespace fulmar::drivers
