/// Reads a file of a backup from front to back, and checks it against its manifest.
/// threads: as StorageTask.  errors: error(), one line that names the file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "archive/storage_task.h"
#include "backup/manifest.h"

namespace fulmar::backup {

class FileRead final : public archive::StorageTask {
  public:
    /// Takes the next bytes, which are not checked until the task is done. If it returns false, the same
    /// bytes come again in a later poll.
    using Sink = std::function<bool(std::span<const std::byte> bytes)>;

    /// Keeps the whole file for bytes().
    FileRead(archive::StorageHub& hub, FileEntry file);
    /// Passes the file through `sink` in bounded memory.
    FileRead(archive::StorageHub& hub, FileEntry file, Sink sink);
    /// Keeps the whole of a file whose hash is not known.
    FileRead(archive::StorageHub& hub, std::string name, std::uint64_t length_max);

    /// When it is done well and has no sink: the content. The caller may move it away.
    [[nodiscard]] std::vector<std::byte>& bytes() { return bytes_; }
    [[nodiscard]] std::uint64_t length_read() const { return offset_; }
    [[nodiscard]] Hash hash() const { return sum_.value(); }
    [[nodiscard]] bool is_missing() const { return is_missing_; }

  private:
    enum class State : std::uint8_t { kOpen, kRead, kDeliver, kClose };
    static constexpr std::size_t kBlock = std::size_t{1} << 20;

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    void on_opened(const port::StorageCompletion& completion);
    void fail_changed(const std::string& how);

    FileEntry file_;
    const Sink sink_;
    const bool is_listed_;  // A manifest has given the length and the hash.
    State state_ = State::kOpen;
    port::FileHandle handle_ = port::FileHandle::kNone;
    std::vector<std::byte> bytes_;
    std::span<std::byte> block_;  // what is being read or delivered
    std::uint64_t offset_ = 0;
    Sha256 sum_;
    bool is_missing_ = false;
};

}  // namespace fulmar::backup
