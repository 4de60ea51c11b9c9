/// Who has a directory's lock file locked owns the directory, until the process ends, however that is.
/// threads: one owner.
#pragma once

#include <string>
#include <utility>

#include "fulmar/result.h"

namespace fulmar::drivers {

class DirectoryLock {
  public:
    static constexpr const char* kFileName = "archive.lock";

    /// errors: kGeneric when another process has it, naming it, or when the directory cannot be written or locked.
    [[nodiscard]] static Result<DirectoryLock> take(
        const std::string& directory, const std::string& file_name = kFileName);
    ~DirectoryLock();
    DirectoryLock(DirectoryLock&& other) noexcept
        : directory_(std::move(other.directory_)),
          file_name_(std::move(other.file_name_)),
          fd_(std::exchange(other.fd_, -1)) {}
    DirectoryLock& operator=(DirectoryLock&&) = delete;

    /// An absolute path, so that it stays valid if the process changes its working directory.
    [[nodiscard]] const std::string& directory() const { return directory_; }
    /// Whether the path certainly names the locked file no longer. It may block.  threads: any.
    [[nodiscard]] bool is_lost() const;

  private:
    DirectoryLock(std::string directory, std::string file_name, int fd)
        : directory_(std::move(directory)), file_name_(std::move(file_name)), fd_(fd) {}
    std::string directory_;
    std::string file_name_;
    int fd_;
};

}  // namespace fulmar::drivers
