/// A device's flow rules, each of which puts some IPv4 packets into a receive queue.
/// threads: one at a time, and none that polls.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>

#include "fulmar/result.h"
#include "wire/ethernet.h"

struct rte_flow;

namespace fulmar::pmd_glue {

/// Addresses and ports are those of the destination, in host byte order. A zero matches anything.
struct FlowRule {
    std::uint16_t queue = 0;
    std::uint32_t priority = 0;  ///< where two rules match, the lower number wins
    wire::MacAddress mac;
    wire::MacAddress mac_mask;
    std::uint16_t vlan = 0;
    std::uint32_t ip = 0;
    bool is_udp = false;
    std::uint16_t port = 0;
    std::uint16_t port_mask = 0;

    auto operator<=>(const FlowRule&) const = default;
};

class FlowRules {
  public:
    explicit FlowRules(std::uint16_t port_id) : port_id_(port_id) {}
    FlowRules(const FlowRules&) = delete;
    FlowRules& operator=(const FlowRules&) = delete;

    /// Gives the device these rules and takes the others back. A rule that stays is not touched, and one that
    /// the device has refused is not offered again before retry().
    /// errors: kGeneric with the driver's reason for the first rule that it refuses now.
    Status set(const std::set<FlowRule>& wanted);
    [[nodiscard]] bool has(const FlowRule& rule) const;
    void retry();
    /// A reset has taken all rules from the device.
    void forget() { handles_.clear(); }

  private:
    [[nodiscard]] Result<rte_flow*> create(const FlowRule& rule) const;

    const std::uint16_t port_id_;
    std::map<FlowRule, rte_flow*> handles_;  ///< null: refused
};

}  // namespace fulmar::pmd_glue
