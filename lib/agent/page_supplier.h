/// Takes the pages of sparse logs before their streams need them (lib/decisions/0018).
/// threads: the resource agent. The logs' owners ask from their own threads.
#pragma once

#include <atomic>
#include <memory>
#include <unordered_map>

#include "layout/log_pages.h"
#include "port/memory_map.h"
#include "wake/bells.h"

namespace fulmar::agent {

class PageSupplier {
  public:
    /// bells: null if nobody sleeps on one.
    explicit PageSupplier(const wake::Bells* bells) : bells_(bells) {}

    /// The log is open, and is removed here before its mapping goes.
    void add(const port::Mapping* mapping, layout::LogPages& pages) {
        logs_.insert_or_assign(mapping, pages.share([this] { ask(); }));
    }
    void remove(const port::Mapping* mapping) { logs_.erase(mapping); }

    void poll() {
        // SYNC(page_supplier.is_asked): acquire; pairs with the release in ask().
        if (is_asked_.load(std::memory_order_relaxed) &&
            is_asked_.exchange(false, std::memory_order_acquire)) {
            for (const auto& [mapping, supply] : logs_) {
                supply->take_wanted();
            }
        }
    }

  private:
    void ask() {
        // SYNC(page_supplier.is_asked): release; the log has said what it wants. It is an exchange, so that
        // poll() also sees what another owner has released before.
        (void)is_asked_.exchange(true, std::memory_order_release);
        if (bells_ != nullptr) {
            bells_->tell(layout::Topic::kResource);
        }
    }

    const wake::Bells* const bells_;
    std::unordered_map<const port::Mapping*, std::shared_ptr<layout::LogPages::Supply>> logs_;
    std::atomic<bool> is_asked_{false};
};

}  // namespace fulmar::agent
