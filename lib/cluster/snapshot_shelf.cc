#include "cluster/snapshot_shelf.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "cluster/snapshot_file.h"

namespace fulmar::cluster {

using Op = port::StorageRequest::Op;

namespace {

/// If one turns out to be damaged, the log still begins with the other.
constexpr std::ptrdiff_t kKept = 2;

}  // namespace

SnapshotShelf::SnapshotShelf(archive::StorageHub& hub, std::vector<std::int64_t> positions)
    : hub_(hub), positions_(std::move(positions)) {}

SnapshotShelf::~SnapshotShelf() = default;

void SnapshotShelf::put(const std::string& unfinished_name, std::int64_t position) {
    FULMAR_ASSERT(!is_busy(), "one change at a time");
    coming_ = position;
    changes_ = std::make_unique<NameChanges>(
        hub_, std::vector<port::StorageRequest>{
                  {.op = Op::kReplace, .name = unfinished_name, .new_name = snapshot_name(position)},
                  {.op = Op::kSyncDirectory}});
}

std::size_t SnapshotShelf::first_kept(std::int64_t counted) const {
    const auto end = std::upper_bound(positions_.begin(), positions_.end(), counted);
    return static_cast<std::size_t>(std::max<std::ptrdiff_t>(end - positions_.begin() - kKept, 0));
}

void SnapshotShelf::tidy(std::int64_t counted, std::int64_t start, std::size_t between_max) {
    if (is_busy()) {
        return;
    }
    std::vector<port::StorageRequest> removals;
    std::size_t older = first_kept(counted);
    const auto remove = [&](std::size_t i) {
        removals.push_back({.op = Op::kRemove, .name = snapshot_name(positions_[i])});
        positions_.erase(positions_.begin() + static_cast<std::ptrdiff_t>(i));
        --older;
    };
    while (older > 0 && positions_.front() < start) {
        remove(0);
    }
    const std::size_t first = older > 0 && positions_.front() == start ? 1 : 0;
    const auto gap_without = [&](std::size_t i) {
        return positions_[i + 1] - (i > 0 ? positions_[i - 1] : start);
    };
    while (older - first > between_max) {
        std::size_t thinned = first;
        for (std::size_t i = first + 1; i < older; ++i) {
            thinned = gap_without(i) < gap_without(thinned) ? i : thinned;
        }
        remove(thinned);
    }
    if (!removals.empty()) {
        changes_ = std::make_unique<NameChanges>(hub_, std::move(removals));
    }
}

std::int64_t SnapshotShelf::at_or_before(std::int64_t position) const {
    const auto after = std::upper_bound(positions_.begin(), positions_.end(), position);
    return after == positions_.begin() ? -1 : *(after - 1);
}

std::int64_t SnapshotShelf::at_or_after(std::int64_t position) const {
    const auto found = std::lower_bound(positions_.begin(), positions_.end(), position);
    return found == positions_.end() ? -1 : *found;
}

std::int64_t SnapshotShelf::log_begin(std::int64_t counted) const {
    const std::size_t first = first_kept(counted);
    return first < positions_.size() && positions_[first] <= counted ? positions_[first] : 0;
}

void SnapshotShelf::poll() {
    if (changes_ == nullptr) {
        return;
    }
    changes_->poll();
    if (!changes_->is_done()) {
        return;
    }
    error_ = changes_->error();
    changes_.reset();
    const std::int64_t position = std::exchange(coming_, -1);
    if (position >= 0 && !error_) {
        const auto place = std::lower_bound(positions_.begin(), positions_.end(), position);
        if (place == positions_.end() || *place != position) {
            positions_.insert(place, position);
        }
    }
}

}  // namespace fulmar::cluster
