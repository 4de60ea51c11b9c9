#include "cluster_member/health/driver_watch.h"

#include <algorithm>

#include "health/path_troubles.h"
#include "layout/link_counters.h"

namespace fulmar::cluster {
namespace {

constexpr int kCountersInSearchMax = 1024;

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

void DriverWatch::search() {
    std::erase_if(found_, [this](std::int32_t id) { return !is_of_interest(id); });
    for (int left = kCountersInSearchMax; left > 0; --left, ++next_) {
        if (is_of_interest(next_)) {
            found_.insert(next_);
        } else if (next_ >= counters_.capacity() || is_unused(counters_, next_)) {
            next_ = 0;
            return;
        }
    }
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

health::Troubles DriverWatch::troubles() const {
    health::Troubles all;
    for (const std::int32_t id : found_) {
        if (const auto trouble = health::path_trouble(counters_.type_id(id), counters_.value(id))) {
            all.push_back(*trouble);
        }
    }
    return all;
}

}  // namespace fulmar::cluster
