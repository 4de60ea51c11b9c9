/// Makes a row of `fulmar top` for each trouble of a driver's network: a small socket buffer, a small MTU,
/// steady loss or an address conflict. A failed reload of the configuration gets such a row too, and so does
/// full shared memory.
/// threads: pure functions.
#pragma once

#include <string>
#include <vector>

#include "health/path_troubles.h"
#include "health/space_trouble.h"
#include "metrics/look.h"
#include "metrics/member_reading.h"
#include "metrics/severity.h"

namespace fulmar::metrics {

struct PathRow {
    std::string name;  ///< of the limit that a stream has met
    Severity severity = Severity::kNone;
    std::string matter{};
    health::Troubles troubles{};
    static constexpr health::About kAbout = health::About::kProcess;
};

[[nodiscard]] constexpr const char* path_row_name(health::Kind kind) {
    switch (kind) {
        case health::Kind::kWindowLimited: return "socket buffer";
        case health::Kind::kPacketsTooLong: return "MTU";
        case health::Kind::kLossyPath: return "loss";
        case health::Kind::kForeignDatagrams:
        case health::Kind::kRawOverrun:
        case health::Kind::kRawDamaged:
        case health::Kind::kRawMissed:
        case health::Kind::kRawDropped: return "plain UDP";
        case health::Kind::kThrottled: return "CPU quota";
        case health::Kind::kPeerLacksSpace: return "receiver";
        case health::Kind::kAddressConflict:
        case health::Kind::kArpUnanswered: return "address";
        default: return "configuration";
    }
}

[[nodiscard]] inline std::vector<PathRow> path_rows(const Look& look) {
    std::vector<PathRow> rows;
    for (const observe::CounterView& counter : look.counters()) {
        if (const auto trouble = health::path_trouble(counter.type_id, counter.value, counter.label)) {
            rows.push_back({path_row_name(trouble->kind)});
            add_trouble(rows.back(), *trouble, look);
        } else if (counter.type_id == layout::counter_type::kSpaceLacking && counter.value > 0) {
            const std::vector<MemberReading> members = read_members(look);
            const std::string member = members.size() == 1 ? std::to_string(members.front().health.id) : "";
            rows.push_back({"shared memory"});
            add_trouble(rows.back(), health::space_trouble(counter.value, counter.label, member), look);
        }
    }
    return rows;
}

}  // namespace fulmar::metrics
