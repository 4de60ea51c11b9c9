/// Reads a file from front to back, a part at a time, for its length and its checksum.
/// threads: as StorageTask.  errors: the storage's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "archive/storage_task.h"
#include "sequencer/order/kept_snapshot.h"

namespace fulmar::sequencer {

struct FileContent {
    std::uint64_t length = 0;
    std::uint64_t checksum = 0;

    [[nodiscard]] static FileContent of(const KeptSnapshot& snapshot) {
        return {snapshot.length, snapshot.checksum};
    }
    bool operator==(const FileContent&) const = default;
};

class FileCheck final : public archive::StorageTask {
  public:
    FileCheck(archive::StorageHub& hub, std::string name) : StorageTask(hub), name_(std::move(name)) {}

    /// When done well.
    [[nodiscard]] FileContent content() const { return {checksum_.length(), checksum_.value()}; }

  private:
    using Op = port::StorageRequest::Op;
    static constexpr std::size_t kReadLength = 256 * 1024;

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;

    const std::string name_;
    Op next_ = Op::kOpen;
    port::FileHandle file_ = port::FileHandle::kNone;
    std::vector<std::byte> bytes_;
    FileChecksum checksum_;
};

}  // namespace fulmar::sequencer
