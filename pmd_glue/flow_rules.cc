#include "pmd_glue/flow_rules.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <rte_byteorder.h>
#include <rte_errno.h>
#include <rte_flow.h>
#include <vector>

namespace fulmar::pmd_glue {
namespace {

/// One header of a pattern.
template <class Header>
struct Masked {
    Header value{};
    Header mask{};

    /// Some drivers take a header that matches anything only without value and mask.
    [[nodiscard]] rte_flow_item item(rte_flow_item_type type, bool matches_anything) const {
        return matches_anything ? rte_flow_item{type, nullptr, nullptr, nullptr}
                                : rte_flow_item{type, &value, nullptr, &mask};
    }
};

}  // namespace

Result<rte_flow*> FlowRules::create(const FlowRule& rule) const {
    Masked<rte_flow_item_eth> ethernet;
    std::ranges::copy(rule.mac.bytes, ethernet.value.hdr.dst_addr.addr_bytes);
    std::ranges::copy(rule.mac_mask.bytes, ethernet.mask.hdr.dst_addr.addr_bytes);
    Masked<rte_flow_item_vlan> vlan;
    vlan.value.hdr.vlan_tci = rte_cpu_to_be_16(rule.vlan);
    vlan.mask.hdr.vlan_tci = RTE_BE16(0x0FFF);
    Masked<rte_flow_item_ipv4> ip;
    ip.value.hdr.dst_addr = rte_cpu_to_be_32(rule.ip);
    ip.mask.hdr.dst_addr = UINT32_MAX;
    Masked<rte_flow_item_udp> udp;
    udp.value.hdr.dst_port = rte_cpu_to_be_16(rule.port);
    udp.mask.hdr.dst_port = rte_cpu_to_be_16(rule.port_mask);

    std::vector<rte_flow_item> pattern{ethernet.item(RTE_FLOW_ITEM_TYPE_ETH, rule.mac_mask.is_zero())};
    if (rule.vlan != 0) {
        pattern.push_back(vlan.item(RTE_FLOW_ITEM_TYPE_VLAN, false));
    }
    pattern.push_back(ip.item(RTE_FLOW_ITEM_TYPE_IPV4, rule.ip == 0));
    if (rule.is_udp) {
        pattern.push_back(udp.item(RTE_FLOW_ITEM_TYPE_UDP, rule.port_mask == 0));
    }
    pattern.push_back({RTE_FLOW_ITEM_TYPE_END, nullptr, nullptr, nullptr});

    rte_flow_attr attributes{};
    attributes.ingress = 1;
    attributes.priority = rule.priority;
    const rte_flow_action_queue queue{rule.queue};
    const std::array<rte_flow_action, 2> actions{
        {{RTE_FLOW_ACTION_TYPE_QUEUE, &queue}, {RTE_FLOW_ACTION_TYPE_END, nullptr}}};
    rte_flow_error error{};
    // Drivers check in create() what they check in validate().
    rte_flow* const handle = ::rte_flow_create(port_id_, &attributes, pattern.data(), actions.data(), &error);
    if (handle == nullptr) {
        return fail(ErrorCode::kGeneric,
            fmt::format("{} ({})", error.message != nullptr ? error.message : "the device refuses the rule",
                ::rte_strerror(rte_errno)));
    }
    return handle;
}

Status FlowRules::set(const std::set<FlowRule>& wanted) {
    std::erase_if(handles_, [&](const auto& entry) {
        if (wanted.contains(entry.first)) {
            return false;
        }
        if (entry.second != nullptr) {
            rte_flow_error error{};
            ::rte_flow_destroy(port_id_, entry.second, &error);
        }
        return true;
    });
    Status outcome = Done{};
    for (const FlowRule& rule : wanted) {
        if (handles_.contains(rule)) {
            continue;
        }
        const auto handle = create(rule);
        handles_.emplace(rule, handle ? *handle : nullptr);
        if (!handle && outcome) {
            outcome = fail(handle.error().code, handle.error().message);
        }
    }
    return outcome;
}

bool FlowRules::has(const FlowRule& rule) const {
    const auto found = handles_.find(rule);
    return found != handles_.end() && found->second != nullptr;
}

void FlowRules::retry() {
    std::erase_if(handles_, [](const auto& entry) { return entry.second == nullptr; });
}

}  // namespace fulmar::pmd_glue
