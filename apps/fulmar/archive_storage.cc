#include "apps/fulmar/archive_storage.h"

#include <algorithm>

namespace fulmar::cli {

Waiter& ArchiveStorage::waiter() {
    thread_local Waiter waiter;
    return waiter;
}

void ArchiveStorage::idle(int completions) {
    constexpr int kQuietRoundsMax = 256;
    quiet_rounds_ = completions > 0 ? 0 : std::min(quiet_rounds_ + 1, kQuietRoundsMax);
    const bool is_waiting = hub_->under_way() > 0 || quiet_rounds_ == kQuietRoundsMax;
    waiter().idle(is_waiting ? completions : 1, waiter().now() + microseconds(50));
}

Result<ArchiveStorage> ArchiveStorage::open(const std::string& dir, bool read_only) {
    FULMAR_TRY(storage,
        drivers::FileStorage::create({.directory = dir, .read_only = read_only, .owner = waiter().waker()}));
    return ArchiveStorage(std::move(storage));
}

}  // namespace fulmar::cli
