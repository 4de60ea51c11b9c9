/// An archive's directory opened for work on its files, by the archive's own tasks. Who changes anything
/// takes the directory's lock first. threads: one.
#pragma once

#include <memory>
#include <string>

#include "archive/storage_hub.h"
#include "archive/storage_task.h"
#include "drivers/memory_map/system_clock.h"
#include "drivers/storage_file/file_storage.h"
#include "fulmar/result.h"
#include "fulmar/waiter.h"

namespace fulmar::cli {

class ArchiveStorage {
  public:
    using Use = drivers::Directory::Use;

    /// errors: the directory cannot be opened.
    [[nodiscard]] static Result<ArchiveStorage> open(const std::string& dir, Use use);
    [[nodiscard]] static Result<ArchiveStorage> open(const std::string& dir, bool read_only) {
        return open(dir, read_only ? Use::kRead : Use::kChange);
    }

    [[nodiscard]] archive::StorageHub& hub() { return *hub_; }
    /// The storages of a thread share one waiter, which their completions wake.
    [[nodiscard]] static Waiter& waiter();
    /// Follows a round that has taken so many completions. A job with no request under way here may be
    /// computing, so it gets many rounds before the thread sleeps.
    void idle(int completions);
    /// After this, a mapping of the file shows what the disk has. Whoever maps it reports its errors.
    void drop_cached(const std::string& name);
    /// Polls a job until it is done. A job that also reads another directory names that one as `other`.
    template <class Job>
    void run(Job& job, ArchiveStorage* other = nullptr) {
        constexpr int kCompletionsMax = 64;
        while (!job.is_done()) {
            if constexpr (requires { job.poll(); }) {
                job.poll();
            } else {
                job.poll(drivers::SystemClock().now());
            }
            idle(hub_->poll(kCompletionsMax) + (other != nullptr ? other->hub_->poll(kCompletionsMax) : 0));
        }
    }

  private:
    explicit ArchiveStorage(std::unique_ptr<drivers::FileStorage> storage)
        : storage_(std::move(storage)), hub_(std::make_unique<archive::StorageHub>(*storage_)) {}

    std::unique_ptr<drivers::FileStorage> storage_;
    std::unique_ptr<archive::StorageHub> hub_;
    int quiet_rounds_ = 0;
};

}  // namespace fulmar::cli
