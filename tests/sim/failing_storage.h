/// A process's storage on a simulated disk that has faults.
///
/// The disk itself loses the syncs of `sync_lost`, so their pages outlive the process in the cache, as on
/// Linux. They may be evicted at any time.
/// threads: one.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "base/prng.h"
#include "drivers/storage_fault/fault_storage.h"
#include "drivers/storage_memory/memory_storage.h"

namespace fulmar::sim {

class FailingStorage final : public port::Storage {
  public:
    FailingStorage(drivers::MemoryDisk& disk, const drivers::StorageFaultSpec& faults, port::Clock& clock,
        std::uint64_t seed)
        : disk_(disk), draws_(seed, 74), lost_before_(disk.syncs_lost()) {
        auto memory =
            std::make_unique<drivers::MemoryStorage>(disk, drivers::MemoryStorage::Options{.seed = seed});
        memory_ = memory.get();
        faulty_ = std::make_unique<drivers::FaultStorage>(std::move(memory), faults, clock);
        set_spec(faults);
    }

    void set_spec(drivers::StorageFaultSpec faults) {
        memory_->lose_syncs(faults.hold_unsynced ? 0 : std::exchange(faults.sync_lost, 0));
        faulty_->set_spec(faults);
    }
    [[nodiscard]] drivers::StorageFaultCounts counts() const {
        drivers::StorageFaultCounts counts = faulty_->counts();
        counts.syncs_lost += disk_.syncs_lost() - lost_before_;
        return counts;
    }

    bool submit(port::StorageRequest& request) override {
        if (draws_.chance(kEviction)) {
            disk_.evict_all();
        }
        return faulty_->submit(request);
    }
    int poll(std::vector<port::StorageCompletion>& completions, int limit) override {
        return faulty_->poll(completions, limit);
    }
    std::size_t under_way() const override { return faulty_->under_way(); }

  private:
    static constexpr double kEviction = 0.005;  // for each request

    drivers::MemoryDisk& disk_;
    base::Prng draws_;
    const std::uint64_t lost_before_;
    drivers::MemoryStorage* memory_ = nullptr;  // within faulty_
    std::unique_ptr<drivers::FaultStorage> faulty_;
};

}  // namespace fulmar::sim
