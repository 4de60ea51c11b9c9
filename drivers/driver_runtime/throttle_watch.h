/// Shows in a counter that a processor quota pauses the driver's process (layout::counter_type::kThrottled).
/// threads: the resource agent, because it reads files.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "drivers/memory_map/cgroups.h"
#include "fulmar/time.h"

namespace fulmar::drivers {

class ThrottleWatch {
  public:
    static constexpr Duration kInterval = seconds(1);

    explicit ThrottleWatch(Cgroups cgroups = Cgroups()) : cgroups_(std::move(cgroups)) {}

    [[nodiscard]] bool is_due(Instant now) const { return now >= look_at_; }

    /// Returns the share of the periods since the tenth look before in which the process was throttled, or 0
    /// if they were few.  units: percent
    [[nodiscard]] std::int64_t look(Instant now) {
        look_at_ = now + kInterval;
        if (looks_.size() > kLooksKept) {
            looks_.pop_front();
        }
        looks_.push_back(cgroups_.processor_quotas());
        std::int64_t percent = 0;
        for (const ProcessorQuota& quota : looks_.back()) {
            const ProcessorQuota& before = oldest(quota);
            const std::int64_t throttled = quota.throttled - before.throttled;
            if (throttled >= kThrottledMin) {
                const std::int64_t periods = std::max(throttled, quota.periods - before.periods);
                percent = std::max({percent, std::int64_t{1}, 100 * throttled / periods});
            }
        }
        return percent;
    }

  private:
    static constexpr std::size_t kLooksKept = 10;
    /// A start or a snapshot may use up a few periods.
    static constexpr std::int64_t kThrottledMin = 5;

    [[nodiscard]] const ProcessorQuota& oldest(const ProcessorQuota& newest) const {
        for (const auto& quotas : looks_) {
            if (const auto same = std::ranges::find(quotas, newest.group, &ProcessorQuota::group);
                same != quotas.end()) {
                return *same;
            }
        }
        return newest;
    }

    Cgroups cgroups_;
    std::deque<std::vector<ProcessorQuota>> looks_;
    Instant look_at_;
};

}  // namespace fulmar::drivers
