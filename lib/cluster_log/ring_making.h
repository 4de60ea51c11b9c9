/// Makes an empty ring in the place of an earlier one, whose records must not count any more.
///
/// The file is written through once. A later write then changes no metadata, and its sync is one flush.
/// threads: as StorageTask.  errors: trouble(); the file is removed again then.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "archive/storage_task.h"

namespace fulmar::cluster {

class RingMaking final : public archive::StorageTask {
  public:
    RingMaking(archive::StorageHub& hub, std::size_t length);

    /// Ends it early, with trouble, unless the whole file is written already.
    void cancel() { is_cancelled_ = true; }

    // When done:
    [[nodiscard]] const std::optional<Error>& trouble() const { return trouble_; }
    /// It is open, and the caller's, unless there was trouble.
    [[nodiscard]] port::FileHandle file() const { return file_; }

  private:
    enum class State : std::uint8_t {
        kRemoveOlder,
        kCreate,
        kWrite,
        kSync,
        kSyncDirectory,
        // After trouble:
        kClose,
        kRemove,
    };

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;

    const std::size_t length_;
    const std::vector<std::byte> zeros_;
    State state_ = State::kRemoveOlder;
    std::size_t written_ = 0;
    bool is_cancelled_ = false;
    port::FileHandle file_ = port::FileHandle::kNone;
    std::optional<Error> trouble_;
};

}  // namespace fulmar::cluster
