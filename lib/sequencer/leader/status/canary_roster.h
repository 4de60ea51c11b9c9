/// Keeps the latest report of each canary, for the status and the counters.
/// threads: the member's thread.
/// bounds: kMax canaries. Further ones run, but are not shown.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

#include "fulmar/time.h"
#include "sequencer/order/canary.h"

namespace fulmar::sequencer {

class CanaryRoster {
  public:
    static constexpr std::size_t kMax = 64;
    /// A silent canary is forgotten after this time.
    static constexpr Duration kMemory = seconds(5);
    /// One that has thrown is shown for this time, or until another canary of its application starts.
    static constexpr Duration kMemoryOfThrow = seconds(3600);

    struct Entry {
        CanaryReport said;
        Instant heard;
    };

    void take(const CanaryReport& report, Instant now) {
        const auto known = std::ranges::find_if(all_, [&report](const Entry& each) {
            return each.said.instance == report.instance && each.said.name == report.name;
        });
        if (known != all_.end()) {
            *known = {report, now};
            return;
        }
        std::erase_if(all_, [&report](const Entry& each) {
            return each.said.threw_at != 0 && each.said.name == report.name;
        });
        if (all_.size() < kMax) {
            all_.push_back({report, now});
        }
    }
    void forget_silent(Instant now) {
        std::erase_if(all_, [now](const Entry& each) {
            return now - each.heard > (each.said.threw_at != 0 ? kMemoryOfThrow : kMemory);
        });
    }
    [[nodiscard]] std::span<const Entry> all() const { return all_; }

  private:
    std::vector<Entry> all_;
};

}  // namespace fulmar::sequencer
