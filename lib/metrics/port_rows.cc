#include "metrics/port_rows.h"

#include <map>

#include "layout/port_counters.h"
#include "metrics/counter_fields.h"

namespace fulmar::metrics {

std::vector<PortRow> port_rows(const Look& look) {
    using namespace layout::counter_type;
    std::map<std::string_view, CounterValues> ports;
    for (const observe::CounterView& counter : look.counters()) {
        if (counter.type_id >= kPortDeviceRxPackets && counter.type_id <= kPortLinksLost) {
            ports[port_of(counter.label)].set(counter.type_id, counter.value);
        }
    }
    std::vector<PortRow> rows;
    for (const auto& [name, values] : ports) {
        if (!values.find(kPortLink)) {
            continue;
        }
        PortRow& row = rows.emplace_back(PortRow{.name = std::string(name),
            .has_link = values.is_set(kPortLink),
            .received = values.find(kPortRxPackets).value_or(0),
            .sent = values.find(kPortTxPackets).value_or(0),
            .missed = values.find(kPortRxMissed).value_or(0)});
        if (values.is_set(kPortDeviceGone)) {
            add_trouble(row, {health::Kind::kPortDeviceGone}, look);
        }
        if (!row.has_link) {
            add_trouble(row, {health::Kind::kPortWithoutLink}, look);
        }
        if (values.find(kPortLinksLost).value_or(0) > 0) {
            add_trouble(row, {health::Kind::kBondLinkLost}, look);
        }
        if (values.is_set(kPortGroupsRefused)) {
            add_trouble(row, {health::Kind::kPortRefusesGroups}, look);
        }
    }
    return rows;
}

}  // namespace fulmar::metrics
