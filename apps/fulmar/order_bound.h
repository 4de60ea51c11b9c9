/// One end of a range of a log, as an operator types it: a number, a time, or the word `end`.
/// threads: values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "fulmar/result.h"

namespace fulmar::cli {

struct OrderBound {
    enum class Kind : std::uint8_t { kNone, kNumber, kTime, kEnd };

    Kind kind = Kind::kNone;
    std::uint64_t number = 0;  ///< an index; in a plain cluster, a position
    std::int64_t time_ns = 0;

    [[nodiscard]] bool is(Kind other) const { return kind == other; }
    /// Returns `index 12`, the time, or `the end`.
    [[nodiscard]] std::string text() const;
};

/// errors: the text is none of the three forms. The message names `option` and shows the forms.
[[nodiscard]] Result<OrderBound> parse_bound(std::string_view option, std::string_view text);

}  // namespace fulmar::cli
