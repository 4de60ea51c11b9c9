#include "drivers/storage_file/file_storage.h"

#include <algorithm>
#include <array>
#include <pthread.h>
#include <utility>

#include "base/looks.h"
#include "drivers/driver_runtime/idle.h"
#include "drivers/workers/start_thread.h"

namespace fulmar::drivers {

namespace {

/// A thread that may park sleeps on the sync instead, and looks this often for what was submitted.
constexpr Duration kSyncPatience = microseconds(50);

}  // namespace

Result<std::unique_ptr<FileStorage>> FileStorage::create(const Options& options) {
    if (options.engine == Engine::kCalls) {
        return create(options, make_call_engine());
    }
    auto uring = make_uring_engine();
    if (uring) {
        return create(options, std::move(*uring));
    }
    if (options.engine == Engine::kUring) {
        return Unexpected{std::move(uring).error()};
    }
    auto created = create(options, make_call_engine());
    if (created) {
        (*created)->description_ += " (" + uring.error().message + ")";
    }
    return created;
}

Result<std::unique_ptr<FileStorage>> FileStorage::create(
    const Options& options, std::unique_ptr<IoEngine> engine) {
    FULMAR_TRY(directory, Directory::open(options.directory, options.use));
    return std::unique_ptr<FileStorage>(new FileStorage(options, std::move(directory), std::move(engine)));
}

FileStorage::FileStorage(const Options& options, Directory directory, std::unique_ptr<IoEngine> engine)
    : idle_(options.idle),
      park_max_(options.park_max),
      defers_waking_(options.defers_waking),
      owner_(options.owner),
      description_(engine->name()),
      slots_(options.capacity),
      submitted_(options.capacity),
      finished_(options.capacity),
      batch_(options.capacity),
      writer_(std::move(directory), watched(std::move(engine)), options.capacity, finished_, &workers_) {
    free_.reserve(slots_.size());
    for (auto index = slots_.size(); index > 0; --index) {
        free_.push_back(&slots_[index - 1]);
    }
    (void)::sem_init(&commits_, 0, 0);
    thread_ = start_thread([this] { run(); });
    if (defers_waking_ && idle_ == config::IdleStrategy::kWake) {
        try {
            commit_thread_ = start_thread([this] { run_commits(); });
        } catch (...) {
            end_threads();
            throw;
        }
    }
}

std::unique_ptr<IoEngine> FileStorage::watched(std::unique_ptr<IoEngine> engine) {
    if (idle_ == config::IdleStrategy::kWake) {
        engine->wake_on_sync(waiter_);
    }
    return engine;
}

void FileStorage::WakingWorkers::run(std::function<void()> job) {
    threads_.run([this, job = std::move(job)] {
        job();
        waker_.wake();
    });
}

FileStorage::~FileStorage() {
    end_threads();
}

void FileStorage::end_threads() {
    // SYNC(file_storage.stop): release; what was submitted before is seen by the thread's last look.
    stop_.store(true, std::memory_order_release);
    if (commit_thread_.joinable()) {
        (void)::sem_post(&commits_);
        commit_thread_.join();
    }
    waker_.wake();
    thread_.join();
    (void)::sem_destroy(&commits_);
}

bool FileStorage::submit(port::StorageRequest& request) {
    if (free_.empty()) {
        return false;
    }
    StorageSlot* slot = free_.back();
    free_.pop_back();
    if (idle_ == config::IdleStrategy::kWake) {
        using enum port::StorageRequest::Op;
        unflushed_ = request.op == kWrite ? std::max(unflushed_, Batch::kWrites)
                     : request.op == kSync && unflushed_ == Batch::kWrites ? Batch::kCommit
                                                                           : Batch::kOther;
    }
    slot->request = std::move(request);
    const bool pushed = submitted_.try_push(slot);
    FULMAR_ASSERT(pushed, "the ring holds every slot");
    if (!defers_waking_) {
        flush();
    }
    return true;
}

void FileStorage::wake_thread() {
    // relaxed: it only chooses a thread, and either one takes all that was submitted.
    if (std::exchange(unflushed_, Batch::kEmpty) == Batch::kCommit &&
        !is_committing_.exchange(true, std::memory_order_relaxed)) {
        (void)::sem_post(&commits_);
    } else {
        waker_.wake();
    }
}

int FileStorage::poll(std::vector<port::StorageCompletion>& completions, int limit) {
    flush();
    completions.clear();
    std::array<StorageSlot*, 64> slots;
    for (auto left = static_cast<std::size_t>(std::max(limit, 0)); left > 0;) {
        const auto count = finished_.pop_burst(std::span(slots).first(std::min(left, slots.size())));
        if (count == 0) {
            break;
        }
        for (std::size_t i = 0; i < count; ++i) {
            completions.push_back(std::move(slots[i]->completion));
            free_.push_back(slots[i]);
        }
        left -= count;
    }
    return static_cast<int>(completions.size());
}

std::span<StorageSlot* const> FileStorage::take_batch() {
    return std::span(batch_).first(submitted_.pop_burst(batch_));
}

void FileStorage::run() {
    (void)::pthread_setname_np(::pthread_self(), "storage");
    Idle idle(idle_, park_max_);
    for (;;) {
        // SYNC(file_storage.stop): acquire; read first, so that what came before it is in the batch.
        const bool last = stop_.load(std::memory_order_acquire);
        std::unique_lock lock(writing_);
        const auto batch = take_batch();
        if (!batch.empty()) {
            writer_.carry_out(batch);
        } else if (last && !writer_.is_busy()) {
            return;
        }
        const int work = static_cast<int>(batch.size()) + writer_.poll();
        const bool is_syncing = writer_.is_syncing();
        lock.unlock();
        if (work > 0) {
            owner_.wake();
        }
        if (idle_ == config::IdleStrategy::kWake) {
            // The kernel may have refused a sync for now, and only a poll submits it again.
            waiter_.idle(work, is_syncing ? waiter_.now() + base::kSteadyLook : Instant::never());
        } else if (work == 0 && is_syncing && idle.is_parking()) {
            writer_.wait(kSyncPatience);  // There is no second thread.
        } else {
            idle.idle(work);
        }
    }
}

void FileStorage::run_commits() {
    (void)::pthread_setname_np(::pthread_self(), "storage-commit");
    for (;;) {
        while (::sem_wait(&commits_) != 0) {
        }
        // relaxed: the semaphore orders it, and the first thread carries out what is left.
        if (stop_.load(std::memory_order_relaxed)) {
            return;
        }
        std::unique_lock lock(writing_);
        if (IoJob* const sync = writer_.carry_out_until_sync(take_batch())) {
            lock.unlock();
            const std::int64_t result = call(*sync);
            lock.lock();
            writer_.end_sync(*sync, result);
        }
        const bool has_more = writer_.is_busy();
        lock.unlock();
        is_committing_.store(false, std::memory_order_relaxed);  // relaxed: see wake_thread()
        owner_.wake();
        if (has_more) {
            waker_.wake();
        }
    }
}

}  // namespace fulmar::drivers
