/// Adds a file to a backup. It is written and synced under a temporary name, so that its own name never
/// stands for a part of it. It is flushed after each MiB, and takes the next one meanwhile.
/// threads: as StorageTask.  errors: error(), which has the code kStorageSpace if the disk is full. The temporary
/// file is removed then.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "archive/storage_task.h"

namespace fulmar::backup {

class NewFile final : public archive::StorageTask {
  public:
    /// What happens if the directory has a file of that name already.
    enum class IfExists : std::uint8_t {
        kKeep,     ///< The other file stays, and has_existed() says so.
        kReplace,  ///< A crash has left the same content there. It stays if the storage cannot replace files.
    };

    /// Each writer has a `temporary` name of its own. What a crash has left under it is removed first.
    NewFile(archive::StorageHub& hub, std::string temporary, std::uint64_t length, IfExists if_exists);

    /// Copies the next bytes. Returns false while the disk is behind.
    [[nodiscard]] bool append(std::span<const std::byte> bytes);
    /// Writes `rest`, which stays valid until the task is done, and gives the file its name.
    void complete(std::string name, std::span<const std::byte> rest = {});
    /// Ends the task without a file. It has no effect after complete().
    void abandon();

    [[nodiscard]] bool has_existed() const { return has_existed_; }

  private:
    enum class State : std::uint8_t {
        kClear,
        kCreate,
        kWrite,
        kFlush,
        kSync,
        kEvict,
        kClose,
        kRename,
        kReplace,
        kDropCopy,
        kSyncDirectory,
        kDiscardClose,
        kDiscard,
    };
    static constexpr std::size_t kWriteLength = std::size_t{1} << 20;

    void step() override;
    void write_next();
    void on_answer(port::StorageCompletion& completion) override;
    [[nodiscard]] State state_after(const port::StorageCompletion& completion);

    const std::string temporary_;
    const std::uint64_t length_;
    const IfExists if_exists_;
    std::string name_;
    State state_ = State::kClear;
    port::FileHandle handle_ = port::FileHandle::kNone;
    std::uint64_t offset_ = 0;
    std::uint64_t flushed_ = 0;
    std::vector<std::byte> gathered_;
    std::vector<std::byte> writing_;
    std::span<const std::byte> left_;  // of writing_ or of rest_
    std::span<const std::byte> rest_;
    std::optional<Error> failure_;  // It becomes the task's error when the temporary file is gone.
    bool is_abandoned_ = false;
    bool has_existed_ = false;
};

}  // namespace fulmar::backup
