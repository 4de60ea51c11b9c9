// Multicast groups: who gets what comes for them, and what routers and switches are told.
#include <algorithm>
#include <cstring>

#include "base/assert.h"
#include "net/ip_stack.h"

namespace fulmar::net {

void IpStack::bind_group(std::uint32_t group, std::uint16_t udp_port, std::uint16_t binding) {
    groups_.add(group, udp_port, binding);
}

void IpStack::unbind_group(std::uint16_t binding) {
    groups_.remove(binding);
}

void IpStack::set_groups(std::span<const std::uint32_t> groups, std::span<const GroupSource> sources) {
    joined_.assign(groups.begin(), groups.end());
    std::sort(joined_.begin(), joined_.end());
    if (options_.speaks_igmp) {
        igmp_.set_groups(groups, sources);
    }
}

bool IpStack::is_joined(const port::IpAddress& group) const {
    return std::binary_search(joined_.begin(), joined_.end(), group.to_v4());
}

/// A bridge may flood frames that are for others, and devices may let all groups in. Broadcast is nobody's.
bool IpStack::is_for_us(std::span<const std::byte> frame, const wire::Ipv4Header& ip) const {
    const auto to = wire::load_mac(frame.data());
    if (ip.destination == options_.ip) [[likely]] {
        return to == options_.mac;
    }
    // Some virtual networks carry a group's packets to each of its members.
    if (to != wire::MacAddress::of_group(ip.destination) && to != options_.mac) {
        return false;
    }
    return groups_.has(ip.destination) ||
           std::binary_search(joined_.begin(), joined_.end(), ip.destination) ||
           (ip.destination == wire::kAllSystems && ip.protocol == wire::kProtocolIgmp);
}

Verdict IpStack::on_igmp(Instant now, std::span<const std::byte> message, const wire::Ipv4Header& ip) {
    if (!options_.speaks_igmp) {
        return Verdict::kElsewhere;
    }
    if (!igmp_.on_message(now, ip.destination, message)) {
        return drop(stats_.rx_igmp_malformed);
    }
    base::count(stats_.rx_igmp);
    return Verdict::kConsumed;
}

void IpStack::send_igmp(Instant now) {
    constexpr std::uint8_t kInternetworkControl = 0xC0;
    constexpr std::size_t kMessageOffset = wire::kEthernetHeaderLength + wire::kIpv4AlertHeaderLength;
    while (output_.room() != 0 && claim_.is_claimed()) {
        const IgmpMessage message = igmp_.next(now);
        if (message.bytes.empty()) {
            return;
        }
        auto* frame = output_.push(kMessageOffset + message.bytes.size());
        FULMAR_ASSERT(frame != nullptr, "a report fits into the smallest packet");
        wire::write_ethernet(
            {wire::MacAddress::of_group(message.destination), options_.mac, wire::kEtherTypeIpv4}, frame);
        wire::Ipv4Header ip;
        ip.type_of_service = kInternetworkControl;
        ip.total_length = static_cast<std::uint16_t>(wire::kIpv4AlertHeaderLength + message.bytes.size());
        ip.ttl = 1;
        ip.protocol = wire::kProtocolIgmp;
        ip.source = options_.ip;
        ip.destination = message.destination;
        wire::write_ipv4_alert(ip, frame + wire::kEthernetHeaderLength);
        std::memcpy(frame + kMessageOffset, message.bytes.data(), message.bytes.size());
        base::count(stats_.tx_igmp);
    }
}

}  // namespace fulmar::net
