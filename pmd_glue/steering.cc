#include "pmd_glue/steering.h"

#include <utility>

namespace fulmar::pmd_glue {

void Steering::add(std::uint16_t udp_port) {
    const std::lock_guard lock(mutex_);
    udp_ports_.insert(udp_port);
    has_changed_ = true;
}

void Steering::remove(std::uint16_t udp_port) {
    const std::lock_guard lock(mutex_);
    udp_ports_.erase(udp_port);
    has_changed_ = true;
}

FlowRule Steering::rule_for(std::uint16_t udp_port, std::uint16_t mask) const {
    FlowRule rule = common_;
    rule.is_udp = true;
    rule.port = udp_port;
    rule.port_mask = mask;
    return rule;
}

std::set<FlowRule> Steering::rules_for(const std::set<std::uint16_t>& udp_ports) const {
    std::set<FlowRule> rules;
    if (range_bits_ != 0) {
        rules.insert(rule_for(range_bits_, range_bits_));
    }
    for (const std::uint16_t udp_port : udp_ports) {
        if (range_bits_ == 0 || (udp_port & range_bits_) != range_bits_) {
            rules.insert(rule_for(udp_port, UINT16_MAX));
        }
    }
    return rules;
}

/// A refusal is no error: the port's queues hand over what the device does not steer.
void Steering::apply() {
    std::set<std::uint16_t> udp_ports;
    {
        const std::lock_guard lock(mutex_);
        if (!std::exchange(has_changed_, false)) {
            return;
        }
        udp_ports = udp_ports_;
    }
    (void)rules_.set(rules_for(udp_ports));
    if (range_bits_ != 0 && !rules_.has(rule_for(range_bits_, range_bits_))) {
        range_bits_ = 0;
        (void)rules_.set(rules_for(udp_ports));
    }
}

void Steering::forget() {
    rules_.forget();
    const std::lock_guard lock(mutex_);
    has_changed_ = true;
}

}  // namespace fulmar::pmd_glue
