/// A cluster's zones as its leader sees them.
/// threads: one.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "apps/watch/service/status_source.h"
#include "fulmar/time.h"

namespace fulmar::watch {

struct ZoneStatus {
    struct Standby {
        std::string application;
        std::string replica;
    };

    std::string name;
    /// A member that this leader has never heard is in no zone.
    std::vector<std::int32_t> members{};
    /// What the zone's best member lacks, and a takeover would lose now. They are empty if that is not known.
    std::optional<std::uint64_t> indexes_behind{};
    std::optional<Duration> time_behind{};
    /// From the leader to the zone's farthest member that answers.
    std::optional<Duration> round_trip{};
    /// Why it could not take over, as a part of a sentence. It is empty if it could.
    std::string lack{};
    bool is_behind = false;              ///< It has that trouble.
    std::vector<Standby> standbys{};     ///< those that have caught up, and are not promoted
    std::vector<std::int32_t> voters{};  ///< those of `members` that vote
    std::vector<Standby> gone{};         ///< replicas that were live there, and have no successor
};

struct Zones {
    std::vector<ZoneStatus> zones{};  ///< by name
    Duration election_timeout{};
};

/// It has no zones if the member does not lead or knows of none.  errors: the line's.
[[nodiscard]] CallResult<Zones> view_zones(StatusSource& line);
/// A status does without the zones if its member does not tell them.
[[nodiscard]] std::vector<ZoneStatus> zones_to_show(StatusSource& line, const MemberStatus& status);

[[nodiscard]] nlohmann::ordered_json zones_json(const std::vector<ZoneStatus>& zones);
[[nodiscard]] std::string zone_line(const ZoneStatus& zone, bool tells_lack = true);

}  // namespace fulmar::watch
