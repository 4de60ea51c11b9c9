/// Makes the rows of `fulmar top` for a cluster's members, from one member's counters. A leader knows every
/// member's position. A follower knows its own lag, and which members it can reach.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "metrics/look.h"
#include "metrics/severity.h"
#include "metrics/trail.h"

namespace fulmar::metrics {

struct MemberRow {
    std::int32_t cluster = 0;
    std::optional<std::int32_t> member;  ///< The counters of Aeron's own members do not have it.
    bool is_local = false;               ///< The member uses the driver that is watched.
    std::string_view role;               ///< `leader`, `follower`, `candidate` or `unknown`
    std::optional<std::int64_t> term;
    /// How far the local member has applied the log, or how far another one has acknowledged it.
    std::optional<std::int64_t> position;
    std::int64_t lag = 0;         ///< from there to the leader's commit position.  units: bytes
    Duration delay{};             ///< The member has lacked committed data for at least this long.
    std::string_view standing{};  ///< such as `voter` or `catching up`; empty if it is not known
    std::optional<Duration> clock_difference{};  ///< another member's clock minus the local member's
    std::optional<std::int64_t> disk_free{};     ///< of the local member.  units: bytes
    std::optional<Duration> snapshot_age{};      ///< of the local member
    Severity severity = Severity::kNone;
    std::string matter;
    health::Troubles troubles{};
    static constexpr health::About kAbout = health::About::kMember;
};

class MemberWatch {
  public:
    /// The rows are in the order of the members' ids.
    [[nodiscard]] std::vector<MemberRow> rows(const Look& look);

  private:
    std::map<std::pair<std::int64_t, std::int32_t>, Trail> trails_;  // by the counters' owner, and member
};

}  // namespace fulmar::metrics
