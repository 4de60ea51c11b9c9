/// What a leader knows about a zone, which is the group of members that have the same setting `zone`.
/// threads: values.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/time.h"
#include "health/trouble.h"

namespace fulmar::cluster {

inline constexpr std::size_t kZoneNameMax = 40;

[[nodiscard]] constexpr bool is_zone_name(std::string_view name) {
    return !name.empty() && name.size() <= kZoneNameMax && std::ranges::all_of(name, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
               c == '_';
    });
}

[[nodiscard]] constexpr bool differ_only_in_case(std::string_view a, std::string_view b) {
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
    return a != b && std::ranges::equal(a, b, {}, lower, lower);
}

/// The first thing that keeps a zone from taking over. The numbers are in counters.
enum class ZoneLack : std::uint8_t {
    kNone = 0,
    kMembers = 1,      ///< No majority of its members answers.
    kSnapshots = 2,    ///< No member that answers holds every listed snapshot.
    kReplica = 3,      ///< A required application has no live replica there.
    kLogins = 4,       ///< A member lacks one of the leader's logins.
    kLog = 5,          ///< It is behind.
    kSlowReplica = 6,  ///< Its replicas of a required application stay seconds behind.
};

/// How far a takeover could use a member's directory.
struct UsableCopy {
    std::int64_t until = -1;  ///< -1: nowhere, or not known
    bool is_partial = false;  ///< Otherwise all that the member acknowledges is usable.
};

/// A replica that runs beside a member, and has caught up.
struct ZoneReplica {
    std::string application;
    std::string name;
    std::int32_t member = 0;
    bool is_standby = false;
    bool is_behind = false;
};

struct ZoneHealth {
    std::string name;
    std::vector<std::int32_t> voters{};
    std::vector<std::int32_t> learners{};
    /// Its best member lacks at most so much of the committed log. Both are empty if that is not known, and a
    /// plain cluster has no indexes.
    std::optional<std::uint64_t> indexes_behind{};
    std::optional<Duration> time_behind{};
    /// From the leader to its farthest member that answers.
    std::optional<Duration> round_trip{};
    ZoneLack lack = ZoneLack::kNone;
    std::string application{};  ///< the one of kReplica or kSlowReplica; counters do not have it
    std::vector<ZoneReplica> standbys{};
    /// This leader has seen them, and no replica of their application is live beside their member now.
    std::vector<ZoneReplica> gone{};
    // It has these troubles. A lag or a lack becomes one when it has lasted.
    bool is_behind = false;
    bool is_not_ready = false;

    /// Says why it could not take over, as a part of a sentence. It is empty if it could.
    [[nodiscard]] std::string lack_text() const;
};

[[nodiscard]] health::Troubles troubles_of(const ZoneHealth& zone);

}  // namespace fulmar::cluster
