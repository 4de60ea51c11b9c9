#include "pmd_glue/isolation.h"

#include <array>
#include <fmt/format.h>
#include <net/if.h>
#include <rte_errno.h>
#include <rte_flow.h>
#include <set>
#include <utility>

#include "pmd_glue/interface_check.h"

namespace fulmar::pmd_glue {
namespace {

/// Steering has priority 0, which is the only one at which mlx4 matches UDP ports.
constexpr std::uint32_t kBelowSteering = 1;
/// The bits that the MAC addresses of all IPv4 groups share.  source: RFC 1112, 6.4
constexpr wire::MacAddress kGroupPrefixMask{{0xFF, 0xFF, 0xFF, 0x80, 0, 0}};

}  // namespace

Result<std::unique_ptr<Isolation>> Isolation::begin(std::uint16_t port_id, const Options& options) {
    std::array<char, IF_NAMESIZE> name{};
    if (::if_indextoname(options.interface, name.data()) == nullptr) {
        return fail(ErrorCode::kGeneric, "its interface is not in this network namespace: see ip link");
    }
    std::unique_ptr<Isolation> isolation(new Isolation(port_id, options));
    isolation->interface_ = name.data();
    FULMAR_TRY(interface, inspect_interface(isolation->interface_));
    // A bond or a bridge of the kernel may let the VLAN in.
    if (options.vlan != 0 && options.filters_kernel_vlans && interface.master.empty() &&
        !kernel_has_vlan(isolation->interface_, options.vlan)) {
        return fail(ErrorCode::kGeneric,
            fmt::format("the card drops ARP in VLAN {1}, because the kernel has no interface there: "
                        "ip link add link {0} up type vlan id {1}",
                isolation->interface_, options.vlan));
    }
    isolation->kernel_has_address_ = kernel_has_address(options.ip);
    auto frames = KernelFrames::open(options.interface, options.vlan);
    if (!frames) {
        return fail(ErrorCode::kGeneric, fmt::format("no packet socket on {} ({}): run as root or with "
                                                     "CAP_NET_RAW",
                                             isolation->interface_, frames.error().message));
    }
    isolation->kernel_frames_ = std::move(*frames);
    rte_flow_error error{};
    if (::rte_flow_isolate(port_id, 1, &error) != 0) {
        return fail(
            ErrorCode::kGeneric, error.message != nullptr ? error.message : ::rte_strerror(rte_errno));
    }
    return isolation;
}

FlowRule Isolation::own_packets() const {
    return {.mac = options_.mac,
        .mac_mask = wire::MacAddress::broadcast(),
        .vlan = options_.vlan,
        .ip = options_.ip,
        .is_udp = kernel_has_address_};
}

Status Isolation::admit(std::span<const std::uint32_t> groups) {
    rules_.retry();
    FlowRule own = own_packets();
    own.priority = kBelowSteering;
    if (options_.takes_all_groups) {
        const FlowRule all{.priority = kBelowSteering,
            .mac = wire::MacAddress::of_group(0),
            .mac_mask = kGroupPrefixMask,
            .vlan = options_.vlan,
            .is_udp = true};
        Status done = rules_.set({own, all});
        if (rules_.has(all) || !rules_.has(own)) {
            return done;
        }
        options_.takes_all_groups = false;  // mlx4 matches whole MAC addresses only
    }
    std::set<FlowRule> wanted{own};
    for (const std::uint32_t group : groups) {
        wanted.insert({.priority = kBelowSteering,
            .mac = wire::MacAddress::of_group(group),
            .mac_mask = wire::MacAddress::broadcast(),
            .vlan = options_.vlan,
            .ip = group});
    }
    return rules_.set(wanted);
}

}  // namespace fulmar::pmd_glue
