/// One end of a range of a log, as an operator names it.
/// threads: values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/utc_text.h"

namespace fulmar::backup {

struct Bound {
    enum class Kind : std::uint8_t { kNone, kNumber, kTime, kEnd };

    Kind kind = Kind::kNone;
    std::uint64_t number = 0;  ///< an index; in a plain cluster, a position
    std::int64_t time_ns = 0;  ///< since 1970

    [[nodiscard]] bool is(Kind other) const { return kind == other; }
    /// Returns `index 12`, the time, or `the end`.
    [[nodiscard]] std::string text(std::string_view noun = "index") const {
        if (is(Kind::kNumber)) {
            return std::string(noun) + " " + std::to_string(number);
        }
        return is(Kind::kTime) ? base::utc_text(time_ns) : "the end";
    }
};

}  // namespace fulmar::backup
