/// Makes looks at counters that a test has made up, a second apart.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "layout/counters.h"
#include "metrics/look.h"

namespace fulmar::metrics::test {

struct MadeCounter {
    std::int32_t type = 0;
    std::int64_t value = 0;
    std::string label{};
    std::vector<std::int32_t> key{0, 0};
};

/// The counters belong to one client, whose heartbeat is `silence_ms` old.
template <class Watch>
struct Looks {
    Watch watch;
    Instant now{seconds(100).ns};
    std::int64_t silence_ms = 0;

    auto next(const std::vector<MadeCounter>& counters) {
        constexpr std::int64_t kEpochMs = 1'000'000;
        std::vector<observe::CounterView> views{{.type_id = layout::counter_type::kClientHeartbeat,
            .value = kEpochMs - silence_ms,
            .registration_id = 9}};
        for (const MadeCounter& each : counters) {
            views.push_back({.type_id = each.type,
                .value = each.value,
                .owner_id = 9,
                .key = std::as_bytes(std::span(each.key)),
                .label = each.label});
        }
        now = now + seconds(1);
        return watch.rows(Look(now, kEpochMs, views));
    }
};

}  // namespace fulmar::metrics::test
