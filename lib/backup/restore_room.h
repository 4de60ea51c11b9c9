/// The steps on a directory before and after a restore fills it. In between, the directory holds the file
/// cluster::kUnfinishedRestoreName, and no member starts from it.
/// threads: as StorageTask.  errors: one line.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "archive/storage_task.h"

namespace fulmar::backup {

/// Checks that a directory is empty or holds an unfinished restore, and that its disk has room. It changes
/// nothing.
class RoomCheck final : public archive::StorageTask {
  public:
    /// A file named `lock_name` does not count.  units: bytes
    RoomCheck(archive::StorageHub& hub, std::string lock_name, std::uint64_t length)
        : StorageTask(hub), lock_name_(std::move(lock_name)), length_(length) {}

    // When it is done well:
    [[nodiscard]] bool is_marked() const { return is_marked_; }
    /// Returns what the unfinished restore has written.
    [[nodiscard]] const std::vector<std::string>& leftovers() const { return leftovers_; }
    [[nodiscard]] std::uint64_t leftover_length() const { return leftover_length_; }

  private:
    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    void take_listing(const std::vector<port::DirectoryEntry>& entries);

    const std::string lock_name_;
    const std::uint64_t length_;
    bool is_listed_ = false;
    bool is_marked_ = false;
    std::vector<std::string> leftovers_;
    std::uint64_t leftover_length_ = 0;
};

class RoomChange final : public archive::StorageTask {
  public:
    /// Marks a directory that has passed `check` as unfinished, and then empties it.
    RoomChange(archive::StorageHub& hub, const RoomCheck& check);
    /// Makes the names of all files durable, and then removes the mark.
    explicit RoomChange(archive::StorageHub& hub);

  private:
    void step() override;
    void on_answer(port::StorageCompletion& completion) override;

    std::vector<port::StorageRequest> requests_;
    std::size_t next_ = 0;
};

}  // namespace fulmar::backup
