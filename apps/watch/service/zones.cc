#include "apps/watch/service/zones.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/printable.h"
#include "base/units.h"
#include "cluster/zones_schema.h"

namespace fulmar::watch {
namespace {

std::optional<Duration> zone_time(std::int64_t ns) {
    return ns < 0 ? std::nullopt : std::optional(nanoseconds(ns));
}

std::string zone_lag_text(const ZoneStatus& zone) {
    if (!zone.time_behind) {
        return "it has an unknown lag";
    }
    if (*zone.time_behind == Duration{}) {
        return "it has the whole log";
    }
    return fmt::format("it is {}{} behind",
        zone.indexes_behind ? base::count_text(*zone.indexes_behind, "event") + " and " : "",
        base::duration_text(*zone.time_behind));
}

}  // namespace

CallResult<Zones> view_zones(StatusSource& line) {
    FULMAR_TRY(bytes, line.ask({StatusTopic::kZones}));
    if (sbe::Decoder<cluster::StatusAnswer>::decode(bytes)) {
        return Zones{};
    }
    FULMAR_TRY(answer, MemberAnswer<cluster::ZonesAnswer>::read(std::move(bytes)));
    Zones all{.election_timeout = nanoseconds(answer->get<"electionTimeout">())};
    for (const auto entry : answer->group<"zones">()) {
        ZoneStatus zone{.name = base::printable(entry.data<"name">()),
            .time_behind = zone_time(entry.get<"timeBehind">()),
            .round_trip = zone_time(entry.get<"roundTrip">()),
            .lack = base::printable(entry.data<"lack">()),
            .is_behind = entry.get<"isBehind">() != 0};
        if (const std::int64_t indexes = entry.get<"indexesBehind">(); indexes >= 0) {
            zone.indexes_behind = static_cast<std::uint64_t>(indexes);
        }
        for (const auto member : entry.group<"members">()) {
            zone.members.push_back(member.get<"id">());
            if (member.get<"isVoter">() != 0) {
                zone.voters.push_back(member.get<"id">());
            }
        }
        std::ranges::sort(zone.members);
        std::ranges::sort(zone.voters);
        for (const auto standby : entry.group<"standbys">()) {
            zone.standbys.push_back(
                {std::string(standby.data<"application">()), std::string(standby.data<"replica">())});
        }
        for (const auto gone : answer->group<"gone">()) {
            if (std::ranges::binary_search(zone.members, gone.get<"member">())) {
                zone.gone.push_back(
                    {base::printable(gone.data<"application">()), base::printable(gone.data<"replica">())});
            }
        }
        all.zones.push_back(std::move(zone));
    }
    return all;
}

std::vector<ZoneStatus> zones_to_show(StatusSource& line, const MemberStatus& status) {
    if (status->get<"isServing">() == 0) {
        return {};
    }
    auto seen = view_zones(line);
    return seen ? std::move(seen->zones) : std::vector<ZoneStatus>{};
}

nlohmann::ordered_json zones_json(const std::vector<ZoneStatus>& zones) {
    using nlohmann::ordered_json;
    ordered_json list = ordered_json::array();
    for (const ZoneStatus& zone : zones) {
        ordered_json gone = ordered_json::array();
        for (const auto& [application, replica] : zone.gone) {
            gone.push_back({{"application", application}, {"name", replica}});
        }
        list.push_back({{"name", zone.name}, {"members", zone.members}, {"voters", zone.voters},
            {"indexes_behind", zone.indexes_behind ? ordered_json(*zone.indexes_behind) : ordered_json()},
            {"seconds_behind",
                zone.time_behind ? ordered_json(base::in_seconds(*zone.time_behind)) : ordered_json()},
            {"round_trip_ns", zone.round_trip ? ordered_json(zone.round_trip->ns) : ordered_json()},
            {"ready", zone.lack.empty()}, {"lack", zone.lack}, {"gone_replicas", std::move(gone)}});
    }
    return list;
}

std::string zone_line(const ZoneStatus& zone, bool tells_lack) {
    return fmt::format("zone {} (member{} {}; {}{}): {}, and is {}", zone.name,
        zone.members.size() == 1 ? "" : "s", fmt::join(zone.members, ", "),
        base::count_text(zone.voters.size(), "voter"),
        zone.round_trip ? "; round trip " + base::duration_text(*zone.round_trip) : "", zone_lag_text(zone),
        zone.lack.empty() ? "ready" : "not ready" + (tells_lack ? ", because " + zone.lack : ""));
}

}  // namespace fulmar::watch
