/// Says for each member, replica and gateway whether it bypasses the kernel, is pinned and spins.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "apps/watch/service/status_source.h"
#include "health/trouble.h"
#include "layout/placement.h"

namespace fulmar::watch {

struct Party {
    std::string kind;  ///< `member`, `replica` or `gateway`
    std::string name;
    layout::Placement placement;
    bool is_throttled = false;  ///< by a CPU quota; it is known only of members
};

/// It leaves out those that tell nothing.  errors: the line's.
[[nodiscard]] CallResult<std::vector<Party>> ask_for_parties(
    StatusSource& line, const MemberStatus& status, bool is_sequencer);

void mark_throttled(std::vector<Party>& parties, const health::Troubles& troubles);

[[nodiscard]] nlohmann::ordered_json parties_json(const std::vector<Party>& parties);
/// Parties that are alike share a line.
[[nodiscard]] std::vector<std::string> parties_lines(const std::vector<Party>& parties);

}  // namespace fulmar::watch
