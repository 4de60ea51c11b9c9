#include "metrics/look.h"

#include <utility>

#include "base/units.h"
#include "layout/counters.h"
#include "metrics/counter_fields.h"
#include "metrics/trail.h"

namespace fulmar::metrics {

Look::Look(Instant now, std::int64_t epoch_ms, std::vector<observe::CounterView> counters, std::string dir)
    : dir_(std::move(dir)), now_(now), epoch_ms_(epoch_ms), counters_(std::move(counters)) {
    for (const observe::CounterView& counter : counters_) {
        if (counter.type_id == layout::counter_type::kClientHeartbeat) {
            heartbeats_[counter.registration_id] = counter;
        }
    }
}

std::string Look::name_of(std::int64_t client) const {
    const auto found = heartbeats_.find(client);
    const std::string_view name =
        found == heartbeats_.end() ? "" : label_field(found->second.label, "name=", " version=");
    return name.empty() ? "client " + std::to_string(client) : std::string(name);
}

std::optional<health::Trouble> Look::silence_of(std::int64_t client) const {
    // A client renews its heartbeat twice a second.
    constexpr std::int64_t kSilenceMaxMs = 3000;
    const auto found = heartbeats_.find(client);
    const std::int64_t silence = found == heartbeats_.end() ? 0 : lead_of(epoch_ms_, found->second.value);
    if (silence <= kSilenceMaxMs) {
        return std::nullopt;
    }
    return health::Trouble{health::Kind::kSilent}.with("time", base::duration_text(milliseconds(silence)));
}

}  // namespace fulmar::metrics
