/// Tracks the free space on a member's disk, by asking the storage once a second.
/// threads: the member's.  owner: do not destroy it while the storage can still complete its open request.
#pragma once

#include <cstdint>

#include "archive/storage_hub.h"
#include "fulmar/time.h"

namespace fulmar::cluster {

class DiskRoom final : public archive::StorageUser {
  public:
    explicit DiskRoom(archive::StorageHub& storage) : storage_(storage) {}

    void poll(Instant now) {
        if (!is_asked_ && now >= ask_at_) {
            port::StorageRequest request{.op = port::StorageRequest::Op::kFreeSpace};
            is_asked_ = storage_.submit(*this, request);
            ask_at_ = now + seconds(1);
        }
    }
    /// Returns -1 while it is not known.  units: bytes
    [[nodiscard]] std::int64_t free() const { return free_; }
    [[nodiscard]] bool has_answer() const { return has_answer_; }

    void on_storage(port::StorageCompletion& completion) override {
        is_asked_ = false;
        has_answer_ = true;
        free_ = completion.ok() ? static_cast<std::int64_t>(completion.value) : -1;
    }

  private:
    archive::StorageHub& storage_;
    Instant ask_at_{};
    bool is_asked_ = false;
    bool has_answer_ = false;
    std::int64_t free_ = -1;
};

}  // namespace fulmar::cluster
