#include <array>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <pthread.h>
#include <semaphore>
#include <sys/uio.h>
#include <thread>
#include <unistd.h>
#include <utility>

#include "drivers/storage_file/io_engine.h"
#include "drivers/workers/start_thread.h"

namespace fulmar::drivers {

std::int64_t call(const IoJob& job) {
    const auto offset = static_cast<off_t>(job.offset);
    const auto parts = static_cast<int>(job.parts.size());
    ssize_t result = 0;
    switch (job.kind) {
        case IoJob::Kind::kRead: result = ::preadv(job.fd, job.parts.data(), parts, offset); break;
        case IoJob::Kind::kWrite: result = ::pwritev(job.fd, job.parts.data(), parts, offset); break;
        case IoJob::Kind::kSyncData: result = ::fdatasync(job.fd); break;
        case IoJob::Kind::kSyncAll: result = ::fsync(job.fd); break;
    }
    return result < 0 ? -errno : result;
}

namespace {

/// Jobs one behind the other; takes no memory.
class JobList {
  public:
    void push(IoJob& job) {
        job.next = nullptr;
        (first_ == nullptr ? first_ : last_->next) = &job;
        last_ = &job;
    }
    [[nodiscard]] IoJob* pop() { return first_ == nullptr ? nullptr : std::exchange(first_, first_->next); }

  private:
    IoJob* first_ = nullptr;
    IoJob* last_ = nullptr;
};

/// Syncs on threads that sleep in between. A lock and a wake-up are nothing beside what a sync waits for.
class SyncThreads {
  public:
    SyncThreads() {
        for (std::thread& thread : threads_) {
            thread = start_thread([this] { run(); });
        }
    }
    ~SyncThreads() {
        {
            const std::lock_guard lock(mutex_);
            is_closing_ = true;
        }
        begun_.notify_all();
        for (std::thread& thread : threads_) {
            thread.join();
        }
    }
    SyncThreads(const SyncThreads&) = delete;
    SyncThreads& operator=(const SyncThreads&) = delete;

    void begin(IoJob& job) {
        {
            const std::lock_guard lock(mutex_);
            waiting_.push(job);
        }
        begun_.notify_one();
    }

    int poll(IoSink& sink) {
        int count = 0;
        while (IoJob* job = take(done_)) {
            (void)finished_.try_acquire();
            sink.on_done(*job, job->result);
            ++count;
        }
        return count;
    }

    void wait(Duration patience) {
        if (finished_.try_acquire_for(std::chrono::nanoseconds(patience.ns))) {
            finished_.release();  // poll takes it
        }
    }

    void wake_on_sync(Waker waker) { waker_ = std::move(waker); }

  private:
    /// A commit's sync must not wait behind those of a segment, its checksums and a large file.
    static constexpr std::size_t kThreads = 4;

    /// Returns null when it closes and no job is left.
    [[nodiscard]] IoJob* await_job() {
        std::unique_lock lock(mutex_);
        IoJob* job = nullptr;
        begun_.wait(lock, [&] { return (job = waiting_.pop()) != nullptr || is_closing_; });
        return job;
    }

    [[nodiscard]] IoJob* take(JobList& list) {
        const std::lock_guard lock(mutex_);
        return list.pop();
    }

    void run() {
        (void)::pthread_setname_np(::pthread_self(), "storage-sync");
        while (IoJob* const job = await_job()) {
            job->result = call(*job);
            {
                const std::lock_guard lock(mutex_);
                done_.push(*job);
                finished_.release();
            }
            waker_.wake();
        }
    }

    std::mutex mutex_;
    JobList waiting_;
    JobList done_;
    bool is_closing_ = false;
    std::condition_variable begun_;
    std::counting_semaphore<> finished_{0};  ///< of those done
    Waker waker_;
    std::array<std::thread, kThreads> threads_;
};

class CallEngine final : public IoEngine {
  public:
    [[nodiscard]] std::string_view name() const override { return "pwritev"; }

    void run(std::span<IoJob> transfers, IoSink& sink) override {
        for (IoJob& job : transfers) {
            sink.on_done(job, call(job));
        }
    }
    void begin(IoJob& job) override { syncs_.begin(job); }
    int poll(IoSink& sink) override { return syncs_.poll(sink); }
    void wait(Duration patience) override { syncs_.wait(patience); }
    void wake_on_sync(Waiter& sleeper) override { syncs_.wake_on_sync(sleeper.waker()); }

  private:
    SyncThreads syncs_;
};

}  // namespace

std::unique_ptr<IoEngine> make_call_engine() {
    return std::make_unique<CallEngine>();
}

}  // namespace fulmar::drivers
