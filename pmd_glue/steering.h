/// Rules by which a device puts datagrams for some UDP ports into one of its queues.
///
/// Devices differ: some take a range of ports as one rule, some each port alone, many none. What no rule
/// covers comes by the device's own choice of queue.
///
/// threads: add() and remove() by any, also after the device is closed; they never call the device. The rest
/// by the thread that makes the device's control calls.
#pragma once

#include <cstdint>
#include <mutex>
#include <set>

#include "pmd_glue/flow_rules.h"

namespace fulmar::pmd_glue {

class Steering {
  public:
    /// `common` has the queue, and what all rules match besides a port. All ports that have the bits of
    /// `range_bits` get one rule; 0: each port gets its own.
    Steering(std::uint16_t port_id, const FlowRule& common, std::uint16_t range_bits)
        : common_(common), range_bits_(range_bits), rules_(port_id) {}

    /// These take effect with the next apply().
    void add(std::uint16_t udp_port);
    void remove(std::uint16_t udp_port);

    /// Tells the device what has changed.
    void apply();
    /// A reset has taken all rules from the device. The next apply() gives them back.
    void forget();
    /// Takes all rules back. The device closes after it.
    void close() { (void)rules_.set({}); }

  private:
    [[nodiscard]] FlowRule rule_for(std::uint16_t udp_port, std::uint16_t mask) const;
    [[nodiscard]] std::set<FlowRule> rules_for(const std::set<std::uint16_t>& udp_ports) const;

    const FlowRule common_;
    std::uint16_t range_bits_;
    FlowRules rules_;

    std::mutex mutex_;
    std::set<std::uint16_t> udp_ports_;
    bool has_changed_ = true;
};

}  // namespace fulmar::pmd_glue
