/// Reads a snapshot's file from front to back, a part at a time, and hands out its records. What it says of
/// itself counts when it is done without an error: only its end tells whether it is whole.
/// threads: as StorageTask.  errors: the storage's, a file that is not what was written, and the taker's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "archive/storage_task.h"
#include "cluster/history.h"
#include "cluster/snapshot_file.h"

namespace fulmar::cluster {

class SnapshotInput final : public archive::StorageTask {
  public:
    using Taker = std::function<Status(std::span<const std::byte> record)>;

    /// Without a taker it is only checked.
    SnapshotInput(archive::StorageHub& hub, std::string name, Taker taker = {})
        : StorageTask(hub), name_(std::move(name)), taker_(std::move(taker)) {}

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] const SnapshotHead& head() const { return head_; }
    [[nodiscard]] const History& history() const { return history_; }
    /// The error is one of the content: it is damaged, of another version, or the disk does not give it back.
    [[nodiscard]] bool is_unreadable() const { return is_unreadable_; }

  private:
    enum class State : std::uint8_t { kOpen, kRead, kClose };
    enum class Part : std::uint8_t { kHead, kMembers, kLength, kRecord, kChecksum, kNone };
    static constexpr std::size_t kReadLength = 256 * 1024;

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    void read_next();
    /// Takes the parts that are there.
    void parse();
    [[nodiscard]] Status take(std::span<const std::byte> part);
    [[nodiscard]] Unexpected<Error> refuse(const std::string& why);

    const std::string name_;
    const Taker taker_;
    SnapshotHead head_;
    History history_;
    bool is_unreadable_ = false;
    State state_ = State::kOpen;
    port::FileHandle file_ = port::FileHandle::kNone;
    std::uint64_t length_ = 0;
    std::uint64_t read_ = 0;
    std::vector<std::byte> bytes_;  // read and not taken
    std::size_t known_ = 0;         // of bytes_: the rest is being read
    Part part_ = Part::kHead;
    std::size_t wanted_ = kSnapshotHeadLength;
    std::uint32_t checksum_ = 0;
};

}  // namespace fulmar::cluster
