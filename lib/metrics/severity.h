/// How much attention a row of `fulmar top` needs.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace fulmar::metrics {

enum class Severity : std::uint8_t {
    kNone,
    kNotice,    ///< It may be intended, like a server that has no client yet.
    kWarning,   ///< Messages are late, or a setting looks wrong.
    kCritical,  ///< Something stands still or is gone.
};

/// Adds a trouble to those that the row has already.
template <class Row>
void add_matter(Row& row, Severity severity, std::string_view matter) {
    row.severity = std::max(row.severity, severity);
    row.matter += row.matter.empty() ? "" : "; ";
    row.matter += matter;
}

}  // namespace fulmar::metrics
