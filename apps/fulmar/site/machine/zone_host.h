/// The part of `fulmar cluster takeover` that runs on a member's host. Each step may be repeated.
/// threads: one; blocks.  errors: kGeneric, one line.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/site/deploy/machine.h"
#include "cluster/directory_marks.h"

namespace fulmar::site {

struct TakeoverStep {
    enum class Kind : std::uint8_t {
        kLook,
        kStop,
        kMark,     ///< It stops the member first.
        kRecover,  ///< gives up the members `lost`, and keeps those in `kept`
        kJoin,     ///< starts the member, and a marked one from its best copy
        kAbort,    ///< removes the mark, and starts the member
    };
    Kind kind = Kind::kLook;
    std::string cluster{};
    cluster::TakeoverMark mark{};
    std::vector<int> lost{};
    std::vector<int> kept{};
};

/// A member's best copy (cluster/best_copy.h).
struct HostLog {
    std::int64_t term = 0;
    std::int64_t end = 0;
    std::uint64_t index = 0;
    std::int64_t time_ns = 0;
    std::vector<int> voters{};
    std::vector<int> learners{};
    Words lost_applications{};
    bool is_older = false;
    bool can_start = true;        ///< No required application is lost.
    std::vector<int> keepable{};  ///< the members that a recovery from it can keep
    /// The last recovery in it has kept the log up to here, or 0.
    std::int64_t branch = 0;
};

struct ZoneHost {
    int id = 0;
    std::string zone{};
    std::string address{};
    bool runs = false;
    std::optional<cluster::TakeoverMark> mark{};
    /// The members that it has heard in other zones.
    std::vector<int> far_members{};
    std::optional<HostLog> log{};
    std::string why_no_log{};
};

/// Returns the host as it is afterwards. After kJoin and kAbort it has no log.
[[nodiscard]] Result<ZoneHost> take_step(Machine& machine, const TakeoverStep& step);

}  // namespace fulmar::site
