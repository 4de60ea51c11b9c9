/// Makes the row of `fulmar top` for a driver's sealed links. A driver without them has a row only while a
/// peer refuses it.
/// threads: pure functions.
#pragma once

#include <string>
#include <vector>

#include "health/link_facts.h"
#include "metrics/member_reading.h"
#include "metrics/severity.h"

namespace fulmar::metrics {

struct LinkRow {
    std::string name;  ///< in the driver's certificate
    health::LinkFacts facts{};
    Severity severity = Severity::kNone;
    std::string matter{};
    health::Troubles troubles{};
    static constexpr health::About kAbout = health::About::kProcess;
};

[[nodiscard]] inline std::vector<LinkRow> link_rows(const Look& look) {
    LinkRow row;
    for (const observe::CounterView& counter : look.counters()) {
        row.facts.read(counter, look.epoch_ms());
    }
    if (row.facts.mode == layout::LinkMode::kOff && row.facts.refused.empty()) {
        return {};
    }
    row.name = row.facts.name.empty() ? "plain driver" : row.facts.name;
    const std::vector<MemberReading> members = read_members(look);
    const std::string member = members.size() == 1 ? std::to_string(members.front().health.id) : "";
    for (const health::Trouble& trouble : troubles_of(row.facts, look.epoch_ms(), member)) {
        add_trouble(row, trouble, look);
    }
    return {row};
}

}  // namespace fulmar::metrics
