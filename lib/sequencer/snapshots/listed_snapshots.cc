#include "sequencer/snapshots/listed_snapshots.h"

#include <algorithm>
#include <functional>
#include <map>
#include <tuple>

#include "sequencer/order/rebuild.h"
#include "sequencer/snapshots/peer_holdings.h"

namespace fulmar::sequencer {

void ListedSnapshots::read(const SnapshotLedger& ledger) {
    read_.clear();
    for (const ClaimedApplication& application : ledger.applications()) {
        read_.insert(read_.end(), application.snapshots.begin(), application.snapshots.end());
    }
    if (read_ == last_read_) {
        return;
    }
    all_ = last_read_ = read_;
    std::ranges::sort(all_, std::greater<>(), [](const KeptSnapshot& snapshot) {
        return std::tuple(snapshot.place.index, snapshot.application, snapshot.version);
    });
    digest_ = 0;
    std::map<ApplicationId, std::uint64_t> longest;
    for (const KeptSnapshot& snapshot : all_) {
        digest_ += digest_of(snapshot);
        longest[snapshot.application] = std::max(longest[snapshot.application], snapshot.length);
    }
    reserve_ = 0;
    for (const auto& [application, length] : longest) {
        reserve_ +=
            static_cast<std::int64_t>(std::min(length, static_cast<std::uint64_t>(INT64_MAX - reserve_)));
    }
}

bool ListedSnapshots::contains(const SnapshotKey& key) const {
    return std::ranges::find(all_, key, &SnapshotKey::of) != all_.end();
}

std::uint64_t ListedSnapshots::held_digest(const KeptFiles& files) const {
    std::uint64_t sum = 0;
    for (const KeptSnapshot& snapshot : all_) {
        sum += files.holds(snapshot) ? digest_of(snapshot) : 0;
    }
    return sum;
}

std::int64_t ListedSnapshots::held_bytes(const KeptFiles& files) const {
    std::uint64_t sum = 0;
    for (const KeptSnapshot& snapshot : all_) {
        sum += files.holding(snapshot) != KeptFiles::Holding::kMissing ? snapshot.length : 0;
    }
    return static_cast<std::int64_t>(sum);
}

bool ListedSnapshots::are_checked(const KeptFiles& files) const {
    return std::ranges::none_of(all_, [&](const KeptSnapshot& snapshot) {
        return files.holding(snapshot) == KeptFiles::Holding::kUnknown;
    });
}

std::int64_t log_needed_for_lacked(
    const SnapshotLedger& ledger, const KeptFiles& files, std::int64_t kept_from) {
    std::int64_t lowest = INT64_MAX;
    for (const ClaimedApplication& application : ledger.applications()) {
        for (const KeptSnapshot& lacked : application.snapshots) {
            if (files.holds(lacked) || lacked.place.position < kept_from) {
                continue;
            }
            const auto is_held = [&files](const KeptSnapshot& each) { return files.holds(each); };
            const auto start = best_start(find_starts(application, {.holds = is_held}), lacked.version);
            if (const std::int64_t position = start ? start->place.position : 0;
                position < lacked.place.position) {
                lowest = std::min(lowest, position);
            }
        }
    }
    return lowest;
}

}  // namespace fulmar::sequencer
