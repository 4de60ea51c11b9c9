#include "sequencer/snapshots/dismissal.h"

#include <algorithm>
#include <string>

#include "base/printable.h"
#include "config/advice.h"

namespace fulmar::sequencer {

std::optional<Stock> stock_by_digest(const MemberHoldings& member, std::span<const KeptSnapshot> listed) {
    std::span<const KeptSnapshot> held;
    for (std::uint64_t sum = 0; sum != member.held_digest; sum += digest_of(held.front())) {
        if (held.size() == listed.size()) {
            return std::nullopt;
        }
        held = listed.last(held.size() + 1);
    }
    return Stock{.log_begin = member.log_begin,
        .holds = [held](const KeptSnapshot& each) { return std::ranges::count(held, each) > 0; }};
}

Status check_last_copies(std::span<const ClaimedApplication> applications, raft::MemberId member,
    const Stock& leaving, std::span<const Stock> staying) {
    for (const ClaimedApplication& application : applications) {
        const std::vector<RebuildStart> starts = find_starts(application, leaving);
        const auto lacks_it = [&](const Stock& other) {
            return loses_last_start(starts, find_starts(application, other), application.active_version());
        };
        if (std::ranges::all_of(staying, lacks_it)) {
            const std::string name = "'" + base::printable(application.name) + "'";
            return fail(ErrorCode::kResourceTemporarilyUnavailable,
                "member " + std::to_string(member) + " may have the last copy of the state of " + name +
                    ": let it run until the other voters have fetched the snapshots, take a new one with " +
                    config::advised({"sequencer snapshot", {application.name}}) +
                    ", or give up that state with " +
                    config::advised({"sequencer retire", {application.name}}));
        }
    }
    return Done{};
}

}  // namespace fulmar::sequencer
