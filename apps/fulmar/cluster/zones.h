/// A cluster's zones as its leader sees them.
/// threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/cluster/status_source.h"
#include "fulmar/time.h"

namespace fulmar::cli {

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
    bool is_behind = false;           ///< It has that trouble.
    std::vector<Standby> standbys{};  ///< those that have caught up, and are not promoted
};

struct Zones {
    std::vector<ZoneStatus> zones{};  ///< by name
    Duration election_timeout{};
};

/// It has no zones if the member does not lead, is of an older release, or knows of none.  errors: the
/// line's.
[[nodiscard]] CallResult<Zones> view_zones(StatusSource& line);

}  // namespace fulmar::cli
