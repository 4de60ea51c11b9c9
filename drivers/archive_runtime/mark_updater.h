/// Writes the heartbeat and the errors of an archive's mark file on a thread of its own. A store to the
/// mapped file would block the archive while its file system is frozen, and the driver would then time it
/// out.
/// threads: one caller of beat(). Any may call record().
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <fcntl.h>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "archive_server/mark_file.h"
#include "drivers/files/descriptor.h"
#include "drivers/workers/worker_threads.h"
#include "observe/distinct_error_log.h"

namespace fulmar::drivers {

class MarkUpdater {
  public:
    explicit MarkUpdater(const std::string& path) : file_(::open(path.c_str(), O_WRONLY | O_CLOEXEC)) {}
    ~MarkUpdater() {
        worker_.reset();
        write_errors();
    }
    MarkUpdater(const MarkUpdater&) = delete;
    MarkUpdater& operator=(const MarkUpdater&) = delete;

    [[nodiscard]] bool is_open() const { return file_.is_open(); }
    /// It does nothing while the last write goes on. The next call makes up for one that fails.
    void beat(std::int64_t epoch_ms) {
        if (!is_writing_.exchange(true, std::memory_order_relaxed)) {  // relaxed: it guards no data
            // NOLINTNEXTLINE(bugprone-unchecked-optional-access): the constructor sets it
            worker_->run([this, epoch_ms] {
                (void)!::pwrite(
                    file_.get(), &epoch_ms, sizeof epoch_ms, archive::MarkFile::activity_offset());
                write_errors();
                is_writing_.store(false, std::memory_order_relaxed);
            });
        }
    }
    /// The file gets the error with the next beat. Returns whether it is a new one.
    bool record(const Error& error, std::int64_t epoch_ms) {
        constexpr std::size_t kOverheadMax = 64;
        const std::scoped_lock lock(mutex_);
        const bool is_new = log_.record(static_cast<std::int32_t>(error.code), error.message, epoch_ms) ==
                            observe::DistinctErrorLog::Outcome::kNew;
        used_ = std::min(errors_.size(), used_ + (is_new ? error.message.size() + kOverheadMax : 0));
        unwritten_ = used_;
        return is_new;
    }

  private:
    void write_errors() {
        std::unique_lock lock(mutex_);
        const std::vector copy(std::from_range, std::span(errors_).first(std::exchange(unwritten_, 0)));
        lock.unlock();
        if (!copy.empty()) {
            (void)!::pwrite(file_.get(), copy.data(), copy.size(), archive::kMarkHeaderLength);
        }
    }

    Descriptor file_;
    std::mutex mutex_;
    std::vector<std::byte> errors_ = std::vector<std::byte>(archive::kMarkErrorsLength);
    observe::DistinctErrorLog log_{errors_};
    std::size_t used_ = 0;
    std::size_t unwritten_ = 0;
    std::atomic<bool> is_writing_{false};
    std::optional<WorkerThreads> worker_{std::in_place};  // Its end waits for its write.
};

}  // namespace fulmar::drivers
