/// Makes the trouble of a driver that lacks space from its counter (layout/shortage_counters.h).
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/units.h"
#include "health/trouble.h"
#include "layout/shortage_counters.h"

namespace fulmar::health {

/// member: the id of the member that runs on the driver, or nothing.
[[nodiscard]] inline Trouble space_trouble(std::int64_t value, std::string_view label, std::string member) {
    return Trouble{Kind::kNoSpace, std::move(member)}
        .with("size", base::size_text(value))
        .with("directory", layout::directory_in_label(label));
}

}  // namespace fulmar::health
