/// Writes the heartbeat of an archive's mark file on a thread of its own. A store to the mapped file would
/// block the archive while its file system is frozen, and the driver would then time it out. An error
/// that is entered into that file meanwhile still blocks it.
/// threads: one caller.
#pragma once

#include <atomic>
#include <cstdint>
#include <fcntl.h>
#include <string>

#include "archive_server/mark_file.h"
#include "drivers/files/descriptor.h"
#include "drivers/workers/worker_threads.h"

namespace fulmar::drivers {

class MarkHeartbeat {
  public:
    explicit MarkHeartbeat(const std::string& path) : file_(::open(path.c_str(), O_WRONLY | O_CLOEXEC)) {}

    [[nodiscard]] bool is_open() const { return file_.is_open(); }
    /// It does nothing while the last write goes on. The next call makes up for one that fails.
    void beat(std::int64_t epoch_ms) {
        if (!is_writing_.exchange(true, std::memory_order_relaxed)) {  // relaxed: it guards no data
            worker_.run([this, epoch_ms] {
                (void)!::pwrite(
                    file_.get(), &epoch_ms, sizeof epoch_ms, archive::MarkFile::activity_offset());
                is_writing_.store(false, std::memory_order_relaxed);
            });
        }
    }

  private:
    Descriptor file_;
    std::atomic<bool> is_writing_{false};
    WorkerThreads worker_;  // It ends first, and waits for its write.
};

}  // namespace fulmar::drivers
