/// A new file that is written from front to back while its bytes come, and is durable when done. Its name is
/// one that whoever starts next removes. A file that has failed is removed at once, since it may fill the
/// disk. It is synced after each MiB, and takes the next one meanwhile (lib/decisions/0094).
/// threads: as StorageTask.  errors: the storage's, or that of abandon(); what comes then is dropped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "archive/storage_task.h"

namespace fulmar::cluster {

class SnapshotOutput final : public archive::StorageTask {
  public:
    SnapshotOutput(archive::StorageHub& hub, std::string name) : StorageTask(hub), name_(std::move(name)) {}

    /// Whether more should come now: what has come and is not written waits in memory.
    [[nodiscard]] bool has_room() const { return waiting() < kWaitingMax; }
    [[nodiscard]] std::size_t waiting() const { return coming_.size(); }
    void write(std::span<const std::byte> bytes);
    /// That was all.
    void end() { is_ended_ = true; }
    /// The file is of no use. The task removes it and ends with this error.
    void abandon(Error error);

    [[nodiscard]] const std::string& name() const { return name_; }
    /// Returns how much a reader of the file would get.  units: bytes
    [[nodiscard]] std::uint64_t written() const { return written_; }

  private:
    enum class State : std::uint8_t { kRemoveOlder, kCreate, kWrite, kSyncPart, kSync, kClose, kRemove };
    static constexpr std::size_t kWaitingMax = 1024 * 1024;
    /// The log shares the disk. Its writes wait for a long write, and its syncs for a long sync.
    static constexpr std::uint64_t kWriteMax = 256 * 1024;
    static constexpr std::uint64_t kUnsyncedMax = 1024 * 1024;

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    void write_next();

    const std::string name_;
    State state_ = State::kRemoveOlder;
    port::FileHandle file_ = port::FileHandle::kNone;
    std::vector<std::byte> coming_;
    std::vector<std::byte> writing_;
    std::span<const std::byte> left_;  // of writing_
    std::size_t part_ = 0;             // of left_: it is being written
    std::uint64_t written_ = 0;
    std::uint64_t synced_ = 0;
    bool is_ended_ = false;
    std::optional<Error> failure_;
};

}  // namespace fulmar::cluster
