#include "cluster_member/health/driver_watch.h"

#include <algorithm>
#include <utility>

#include "health/path_troubles.h"
#include "layout/link_counters.h"
#include "layout/stream_counters.h"

namespace fulmar::cluster {
namespace {

constexpr int kCountersInSearchMax = 1024;
constexpr int kCountersInCallMax = 64;
constexpr Duration kIngressWatchInterval = seconds(1);
/// A log without clients' messages grows by its ticks and sessions in that time.  units: bytes
constexpr std::int64_t kIdleGrowthMax = 512;

/// A counter that was freed keeps its type and its registration id. No counter follows an unused one.
bool is_unused(const CountersReader& counters, std::int32_t id) {
    return !counters.is_allocated(id) && counters.type_id(id) == 0 && counters.registration_id(id) == 0;
}

}  // namespace

bool DriverWatch::is_of_interest(std::int32_t id) const {
    const std::int32_t type = counters_.type_id(id);
    return (type == layout::counter_type::kPortRxPackets ||
               type == layout::counter_type::kLinkCertificateExpiry || health::is_path_counter(type)) &&
           counters_.is_allocated(id);
}

void DriverWatch::watch_ingress(Instant now, std::int64_t log_end) {
    namespace types = layout::counter_type;
    if (now < watch_at_) {
        return;
    }
    watch_at_ = now + kIngressWatchInterval;
    const bool is_log_idle = log_end - std::exchange(log_end_, log_end) <= kIdleGrowthMax;
    const auto before = std::exchange(gaps_, {});
    is_ingress_stuck_ = false;
    if (std::ranges::none_of(found_, [this](std::int32_t id) {
            return counters_.type_id(id) == types::kLongPacketsLost && counters_.value(id) > 0;
        })) {
        return;
    }
    std::map<std::int64_t, std::int64_t> highest;
    counters_.for_each([&](const observe::CounterView& counter) {
        const auto of = layout::stream_of_counter(counter.type_id, counter.key);
        const bool is_highest = counter.type_id == types::kReceiverHwm;
        if ((is_highest || counter.type_id == types::kReceiverPosition) && of &&
            of->stream_id == ingress_stream_id_) {
            (is_highest ? highest : gaps_)[counter.registration_id] = counter.value;
        }
    });
    std::erase_if(gaps_, [&](const auto& each) { return each.second >= highest[each.first]; });
    is_ingress_stuck_ = is_log_idle && std::ranges::any_of(gaps_, [&](const auto& each) {
        return before.contains(each.first) && before.at(each.first) == each.second;
    });
}

bool DriverWatch::search() {
    if (searched_ >= kCountersInSearchMax) {
        std::erase_if(found_, [this](std::int32_t id) { return !is_of_interest(id); });
        searched_ = 0;
        return false;
    }
    searched_ += kCountersInCallMax;
    for (int left = kCountersInCallMax; left > 0; --left, ++next_) {
        if (is_of_interest(next_)) {
            found_.insert(next_);
        } else if (next_ >= counters_.capacity() || is_unused(counters_, next_)) {
            next_ = 0;
            searched_ = kCountersInSearchMax;
            break;
        }
    }
    return true;
}

std::string DriverWatch::ports() const {
    std::string names;
    for (const std::int32_t id : found_) {
        if (counters_.type_id(id) == layout::counter_type::kPortRxPackets) {
            names += (names.empty() ? "" : ",") + std::string(layout::port_of(counters_.label(id)));
        }
    }
    return names;
}

std::int64_t DriverWatch::certificate_expiry() const {
    const auto id = std::ranges::find(found_, layout::counter_type::kLinkCertificateExpiry,
        [this](std::int32_t each) { return counters_.type_id(each); });
    return id == found_.end() ? 0 : counters_.value(*id);
}

health::Troubles DriverWatch::troubles(bool leads) const {
    health::Troubles all;
    for (const std::int32_t id : found_) {
        const std::int64_t value = counters_.value(id);
        if (const auto trouble =
                health::path_trouble(counters_.type_id(id), value, value > 0 ? counters_.label(id) : "")) {
            all.emplace_back(*trouble).when(
                "client", leads && is_ingress_stuck_ && trouble->kind == health::Kind::kPacketsTooLong);
        }
    }
    return all;
}

}  // namespace fulmar::cluster
