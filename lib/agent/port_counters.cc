#include "agent/port_counters.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "layout/counter_keys.h"
#include "layout/port_counters.h"

namespace fulmar::agent {

PortCounters::PortCounters(const std::vector<port::PacketPort*>& ports, observe::CountersManager& counters,
    std::int64_t now_ms, Duration interval, Notice on_notice)
    : manager_(&counters), interval_(interval), on_notice_(std::move(on_notice)) {
    for (std::size_t index = 0; index < ports.size(); ++index) {
        std::array<port::PortStatistic, port::kPortStatisticsMax> statistics;
        port::StatisticsList list(statistics);
        ports[index]->statistics(list);
        Port entry{ports[index], {}, std::vector<std::uint64_t>(list.size(), 0)};
        for (std::size_t i = 0; i < list.size(); ++i) {
            const std::string label =
                "port " + std::string(ports[index]->name()) + " " + std::string(statistics[i].name);
            const layout::CounterKey key = layout::system_counter_key(static_cast<std::int32_t>(index));
            entry.counters.push_back(counters.allocate(
                {statistics[i].counter_type, key.span(), label, static_cast<std::int64_t>(index), -1},
                now_ms));
        }
        if (const std::string fault = ports[index]->fault(); !fault.empty()) {
            const layout::CounterKey key = layout::system_counter_key(static_cast<std::int32_t>(index));
            entry.fault = counters.allocate(
                {layout::counter_type::kPortFault, key.span(), "", static_cast<std::int64_t>(index), -1},
                now_ms);
            show_fault(entry);
        }
        ports_.push_back(std::move(entry));
    }
}

void PortCounters::show_fault(Port& entry) {
    std::string text = entry.port->fault();
    if (text == entry.fault_text) {
        return;
    }
    entry.fault_text = std::move(text);
    manager_->set_label(
        entry.fault.id(), "port " + std::string(entry.port->name()) + " fault " + entry.fault_text);
    entry.fault.set_release(entry.fault_text == "none" ? 0 : 1);
}

void PortCounters::watch_link(Port& entry, bool has_link) const {
    if (has_link == entry.has_link) {
        return;
    }
    entry.has_link = has_link;
    const bool is_worth_a_line = !has_link || entry.has_lost_link;
    entry.has_lost_link = entry.has_lost_link || !has_link;
    if (is_worth_a_line && on_notice_) {
        on_notice_("port " + std::string(entry.port->name()) +
                   (has_link ? " has its link again"
                             : " has lost its link; it resumes by itself when the link is back"));
    }
}

/// Its link is away for as long as that takes, which is not worth a line more.
void PortCounters::tell_reset(Port& entry) const {
    entry.has_link = false;
    entry.has_lost_link = true;
    if (on_notice_) {
        on_notice_("port " + std::string(entry.port->name()) +
                   " is reset, since its device has asked for that; it resumes by itself");
    }
}

void PortCounters::tell_trouble(Port& entry) const {
    std::string trouble = entry.port->trouble();
    if (trouble != entry.told_trouble) {
        entry.told_trouble = std::move(trouble);
        if (!entry.told_trouble.empty() && on_notice_) {
            on_notice_(entry.told_trouble);
        }
    }
}

/// Says it once, since a device steers as well as it can from the start.
void PortCounters::watch_hand_over(Port& entry, const Traffic& traffic) const {
    constexpr std::uint64_t kPacketsMin = 1000;  // ARP always changes hands
    const bool is_most = 2 * traffic.handed_over > std::max(traffic.received, traffic.sent);
    if (traffic.handed_over >= kPacketsMin && is_most && !std::exchange(entry.has_told_hand_over, true) &&
        on_notice_) {
        on_notice_("port " + std::string(entry.port->name()) +
                   " hands most packets from one thread to the other, because its device does not put them "
                   "into the right queue; --threading shared-network may be faster");
    }
}

void PortCounters::update() {
    std::array<port::PortStatistic, port::kPortStatisticsMax> statistics;
    for (Port& entry : ports_) {
        if (!entry.fault_text.empty()) {
            show_fault(entry);
        }
        port::StatisticsList list(statistics);
        entry.port->statistics(list);
        Traffic traffic;
        for (std::size_t i = 0; i < list.size() && i < entry.counters.size(); ++i) {
            const std::uint64_t value = statistics[i].value;
            if (statistics[i].is_level) {
                entry.counters[i].set_release(static_cast<std::int64_t>(value));
                if (statistics[i].counter_type == layout::counter_type::kPortLink) {
                    watch_link(entry, value != 0);
                }
                continue;
            }
            // A device that lost its peer starts from zero again; our totals go on.
            const std::uint64_t grown = value >= entry.last[i] ? value - entry.last[i] : value;
            entry.last[i] = value;
            entry.counters[i].set_release(entry.counters[i].get_relaxed() + static_cast<std::int64_t>(grown));
            switch (statistics[i].counter_type) {
                case layout::counter_type::kPortRxPackets: traffic.received = grown; break;
                case layout::counter_type::kPortTxPackets: traffic.sent = grown; break;
                case layout::counter_type::kPortHandedOver: traffic.handed_over = grown; break;
                case layout::counter_type::kPortResets:
                    if (grown != 0) {
                        tell_reset(entry);
                    }
                    break;
                default: break;
            }
        }
        watch_hand_over(entry, traffic);
        tell_trouble(entry);
    }
}

}  // namespace fulmar::agent
