/// Makes looks at counters that a test has made up, a second apart.
#pragma once

#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "layout/counters.h"
#include "metrics/look.h"
#include "tests/unit/metrics/fact_counters.h"

namespace fulmar::metrics::test {

struct MadeCounter {
    std::int32_t type = 0;
    std::int64_t value = 0;
    std::string label{};
    std::vector<std::int32_t> key{0, 0};
};

/// Returns the key of a counter that member 1 of cluster 0 has about an application or a gateway.
inline std::vector<std::int32_t> key_with_name(std::string_view name) {
    std::vector<std::int32_t> key{0, 1, static_cast<std::int32_t>(name.size())};
    key.resize(key.size() + name.size());
    std::memcpy(&key[3], name.data(), name.size());
    return key;
}

/// Lets Looks call a function that remembers nothing.
template <auto kFunction>
struct Calling {
    auto rows(const Look& look) { return kFunction(look); }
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
