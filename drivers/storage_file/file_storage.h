/// Storage on real files of one directory: a thread of its own behind two rings.
///
/// The thread takes all that has gathered as one batch, see Writer. A failed sync sticks: each later sync of
/// that file fails as well, whichever handle asks.
///
/// A commit is a batch of writes with one sync. If the owner defers waking, a second thread takes it, waits
/// in the sync itself, and wakes the owner once. The first thread serves other requests meanwhile.
/// threads: one submits and polls; describe from any.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <semaphore.h>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "config/settings.h"
#include "drivers/storage_file/writer.h"
#include "drivers/workers/worker_threads.h"
#include "fulmar/result.h"
#include "fulmar/waiter.h"
#include "port/storage.h"

namespace fulmar::drivers {

class FileStorage final : public port::Storage {
  public:
    enum class Engine : std::uint8_t {
        kBest,   ///< io_uring where the kernel lets us, else plain calls
        kUring,  ///< or fail
        kCalls,
    };
    struct Options {
        std::string directory;  ///< it must exist
        Directory::Use use = Directory::Use::kChange;
        std::size_t capacity = 256;  ///< requests under way; a power of two
        Engine engine = Engine::kBest;
        /// Of the thread, when nothing is asked of it.
        config::IdleStrategy idle = config::IdleStrategy::kWake;
        /// How late its thread may see a request after a quiet time, if it backs off.
        Duration park_max = milliseconds(1);
        /// It is woken when there are completions.
        Waker owner{};
        /// submit() does not wake the thread. flush() and poll() do, so the owner can send its packets first.
        bool defers_waking = false;
    };

    /// errors: kGeneric when the directory cannot be opened, kNotSupported when kUring is asked for in vain.
    [[nodiscard]] static Result<std::unique_ptr<FileStorage>> create(const Options& options);
    /// Over an engine of one's own.
    [[nodiscard]] static Result<std::unique_ptr<FileStorage>> create(
        const Options& options, std::unique_ptr<IoEngine> engine);
    /// Carries out what was submitted, then ends.
    ~FileStorage() override;

    [[nodiscard]] bool submit(port::StorageRequest& request) override;
    int poll(std::vector<port::StorageCompletion>& completions, int limit) override;
    void flush() {
        if (unflushed_ != Batch::kEmpty) {
            wake_thread();
        }
    }
    [[nodiscard]] std::size_t under_way() const override { return slots_.size() - free_.size(); }

    /// How bytes go to the disk, and why not otherwise: "io_uring", "pwritev (io_uring: ...)".
    [[nodiscard]] const std::string& describe() const { return description_; }

  private:
    enum class Batch : std::uint8_t { kEmpty, kWrites, kCommit, kOther };

    /// Each job that ends wakes the thread.
    class WakingWorkers final : public port::Workers {
      public:
        explicit WakingWorkers(Waker waker) : waker_(std::move(waker)) {}
        void run(std::function<void()> job) override;

      private:
        Waker waker_;
        WorkerThreads threads_;
    };

    FileStorage(const Options& options, Directory directory, std::unique_ptr<IoEngine> engine);
    [[nodiscard]] std::unique_ptr<IoEngine> watched(std::unique_ptr<IoEngine> engine);
    void end_threads();
    void wake_thread();
    [[nodiscard]] std::span<StorageSlot* const> take_batch();
    void run();
    void run_commits();

    const config::IdleStrategy idle_;
    const Duration park_max_;
    const bool defers_waking_;
    Batch unflushed_ = Batch::kEmpty;
    Waker owner_;
    Waiter waiter_;  // the thread's
    Waker waker_ = waiter_.waker();
    std::string description_;
    std::vector<StorageSlot> slots_;
    std::vector<StorageSlot*> free_;  // a stack, so that the same few stay in use
    SlotRing submitted_;
    SlotRing finished_;
    WakingWorkers workers_{waker_};
    std::mutex writing_;  // It guards the next two, and the threads' ends of both rings.
    std::vector<StorageSlot*> batch_;
    Writer writer_;
    std::atomic<bool> stop_{false};
    std::atomic<bool> is_committing_{false};
    sem_t commits_{};  // A semaphore of the standard library would yield the core before it sleeps.
    std::thread thread_;
    std::thread commit_thread_;
};

}  // namespace fulmar::drivers
