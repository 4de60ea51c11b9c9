#include "metrics/port_rows.h"

#include <map>
#include <system_error>

#include "layout/port_counters.h"
#include "metrics/counter_fields.h"

namespace fulmar::metrics {

std::vector<PortRow> port_rows(const Look& look) {
    using namespace layout::counter_type;
    std::map<std::string_view, CounterValues> ports;
    for (const observe::CounterView& counter : look.counters()) {
        if (counter.type_id >= kPortDeviceRxPackets && counter.type_id <= kPortExceededMtu) {
            ports[port_of(counter.label)].set(counter.type_id, counter.value);
        }
    }
    std::vector<PortRow> rows;
    for (const auto& [name, values] : ports) {
        if (!values.find(kPortLink) && !values.is_set(kPortSendErrno)) {
            continue;
        }
        PortRow& row = rows.emplace_back(PortRow{.name = std::string(name),
            .has_link = values.find(kPortLink).value_or(1) > 0,
            .received = values.find(kPortRxPackets).value_or(0),
            .sent = values.find(kPortTxPackets).value_or(0),
            .missed = values.find(kPortRxMissed).value_or(0)});
        if (values.is_set(kPortDeviceGone)) {
            add_trouble(row, {health::Kind::kPortDeviceGone}, look);
        }
        if (!row.has_link) {
            add_trouble(row, {health::Kind::kPortWithoutLink}, look);
        }
        if (const auto error = values.find(kPortSendErrno).value_or(0); error > 0) {
            health::Trouble trouble{health::Kind::kPortCannotSend};
            trouble.with("reason", std::generic_category().message(static_cast<int>(error)));
            if (const auto mtu = values.find(kPortExceededMtu).value_or(0); mtu > 0) {
                trouble.with("mtu", mtu);
            }
            add_trouble(row, trouble, look);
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
