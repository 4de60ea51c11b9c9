#include "base/units.h"

#include <array>
#include <charconv>
#include <span>

namespace fulmar::base {
namespace {

std::string decimal_text(double value, int decimals) {
    std::array<char, 32> text{};
    return {
        text.begin(), std::to_chars(text.begin(), text.end(), value, std::chars_format::fixed, decimals).ptr};
}

/// Each of the units is a thousand times the one before it.
std::string with_unit(double value, std::span<const char* const> units) {
    std::size_t unit = 0;
    for (; value >= 999.5 && unit + 1 < units.size(); ++unit) {
        value /= 1000;
    }
    return decimal_text(value, unit == 0 || value >= 99.95 ? 0 : 1) + " " + units[unit];
}

}  // namespace

std::string size_text(double bytes) {
    return with_unit(bytes, std::array{"B", "kB", "MB", "GB", "TB"});
}

std::string duration_text(Duration duration) {
    if (const double minutes = in_seconds(duration) / 60; minutes >= 2) {
        const bool has_hours = minutes >= 120;
        return decimal_text(has_hours ? minutes / 60 : minutes, 1) + (has_hours ? " h" : " min");
    }
    return with_unit(static_cast<double>(duration.ns), std::array{"ns", "us", "ms", "s"});
}

}  // namespace fulmar::base
