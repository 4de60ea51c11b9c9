/// A call that a worker makes while its owner goes on, and the owner's way to learn that it is done.
/// threads: one owner, and one worker.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include "port/workers.h"

namespace fulmar::port {

template <template <class> class Atom>
class BasicJob {
  public:
    /// The owner must not touch what `call` uses until the job is done.
    BasicJob(Workers& workers, std::function<void()> call) {
        // The worker shares the flag, because the owner may destroy the job before it is notified.
        workers.run([call = std::move(call), is_done = is_done_] {
            call();
            // SYNC(job.is_done): release; pairs with the acquires in is_done() and wait().
            is_done->store(true, std::memory_order_release);
            is_done->notify_one();
        });
    }

    // SYNC(job.is_done): acquire; pairs with the worker's release.
    [[nodiscard]] bool is_done() const { return is_done_->load(std::memory_order_acquire); }
    // SYNC(job.is_done): acquire; pairs with the worker's release.
    void wait() const { is_done_->wait(false, std::memory_order_acquire); }

  private:
    std::shared_ptr<Atom<bool>> is_done_ = std::make_shared<Atom<bool>>(false);
};

using Job = BasicJob<std::atomic>;

}  // namespace fulmar::port
