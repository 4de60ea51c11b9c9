#include "drivers/node_runtime/ingress_watch.h"

#include <algorithm>

#include "client/hosts.h"
#include "drivers/driver_runtime/media_driver.h"
#include "drivers/packet_udp/interfaces.h"
#include "layout/port_counters.h"

namespace fulmar::drivers {

IngressWatch::IngressWatch(
    const std::vector<std::string>& bound, MediaDriver& driver, CountersReader counters)
    : counters_(counters), can_be_lost_(!bound.empty()) {
    for (const std::string& text : bound) {
        const port::IpAddress ip = port::parse_endpoint(text).value_or(port::Endpoint{}).ip;
        if (ip.is_any() || client::is_loopback(text)) {
            can_be_lost_ = false;
        } else if (const auto link = counters_.find(layout::counter_type::kPortLink, port_with(driver, ip))) {
            links_.push_back(*link);
        } else {
            addresses_.push_back({ip});
        }
    }
    if (can_be_lost_ && !addresses_.empty()) {
        is_kernel_up_ = true;
        routing_.emplace();
    }
}

bool IngressWatch::is_lost() {
    if (!can_be_lost_) {
        return false;
    }
    if (routing_) {
        follow_kernel();
    }
    return !is_kernel_up_ &&
           std::ranges::none_of(links_, [this](std::int32_t id) { return counters_.value(id) != 0; });
}

void IngressWatch::follow_kernel() {
    if (job_ && !job_->is_done()) {
        return;
    }
    job_.reset();
    is_kernel_up_ = answer_.value_or(is_kernel_up_);
    if (routing_->has_changed() || !answer_) {
        job_.emplace(workers_, [this] { answer_ = ask_kernel(); });
    }
}

/// Returns whether any address works, or nothing if the kernel does not tell.
std::optional<bool> IngressWatch::ask_kernel() {
    const Interfaces interfaces;
    bool is_any_up = false;
    for (KernelAddress& address : addresses_) {
        const AddressState state = interfaces.state_of(address.ip);
        if (state == AddressState::kUnknown) {
            return std::nullopt;
        }
        // A socket can be bound to an address that no interface lists, such as one of a local route.
        address.was_listed = address.was_listed || state != AddressState::kUnlisted;
        is_any_up = is_any_up || state == AddressState::kUp || !address.was_listed;
    }
    return is_any_up;
}

}  // namespace fulmar::drivers
