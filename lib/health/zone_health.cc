#include "health/zone_health.h"

#include "base/units.h"

namespace fulmar::cluster {
namespace {

std::string ids_as_figure(const std::vector<std::int32_t>& ids) {
    std::string text;
    for (const std::int32_t id : ids) {
        text += (text.empty() ? "" : ",") + std::to_string(id);
    }
    return text;
}

health::Trouble zone_trouble(health::Kind kind, const ZoneHealth& zone) {
    const bool lags = zone.time_behind > Duration{};
    return health::Trouble{kind, zone.name}
        .with("time", lags ? base::duration_text(*zone.time_behind) : "")
        .with("count", zone.indexes_behind > 0U ? base::count_text(*zone.indexes_behind, "event") : "")
        .with("voters", ids_as_figure(zone.voters))
        .with("learners", ids_as_figure(zone.learners));
}

}  // namespace

std::string ZoneHealth::lack_text() const {
    switch (lack) {
        case ZoneLack::kNone: break;
        case ZoneLack::kMembers: return "too few of its members answer";
        case ZoneLack::kSnapshots: return "none of its members holds every snapshot";
        case ZoneLack::kLogins: return "it lacks some of the leader's logins";
        case ZoneLack::kLog: return "it is behind";
        case ZoneLack::kSlowReplica:
            return "its replica of " +
                   (application.empty() ? "a required application" : "'" + application + "'") +
                   " stays behind";
        case ZoneLack::kReplica:
            return "it has no live replica of " +
                   (application.empty() ? "a required application" : "'" + application + "'");
    }
    return {};
}

health::Troubles troubles_of(const ZoneHealth& zone) {
    health::Troubles found;
    if (zone.is_behind) {
        found.push_back(zone_trouble(health::Kind::kZoneBehind, zone));
    }
    if (zone.is_not_ready) {
        found.push_back(zone_trouble(health::Kind::kZoneNotReady, zone)
                            .with("lack", zone.lack_text())
                            .when("silent", zone.lack == ZoneLack::kMembers)
                            .when("logins", zone.lack == ZoneLack::kLogins)
                            .when("behind", zone.lack == ZoneLack::kLog)
                            .with("application", zone.lack == ZoneLack::kReplica ? zone.application : "")
                            .when("slow", zone.lack == ZoneLack::kSlowReplica)
                            .when("no_replica", zone.lack == ZoneLack::kReplica));
    }
    return found;
}

}  // namespace fulmar::cluster
