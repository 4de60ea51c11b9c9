/// The part of `fulmar sequencer status` about the log and the snapshots that the members keep.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>

#include "apps/fulmar/cluster/member_line.h"
#include "sequencer/retention/retention_view.h"

namespace fulmar::cli {

/// The member must be at level 2.  errors: the line's.
[[nodiscard]] Result<sequencer::RetentionView> view_retention(MemberLine& line);

// now_ns is the time of the order's last index.
[[nodiscard]] nlohmann::ordered_json retention_json(
    const sequencer::RetentionView& view, std::int64_t now_ns);
/// Prints all but the alarms.
void print_retention(const sequencer::RetentionView& view, std::int64_t now_ns);

}  // namespace fulmar::cli
