#include "metrics/units.h"

#include <array>
#include <charconv>
#include <span>

namespace fulmar::metrics {
namespace {

/// Each of the units is a thousand times the one before it.
std::string with_unit(double value, std::span<const char* const> units) {
    std::size_t unit = 0;
    for (; value >= 999.5 && unit + 1 < units.size(); ++unit) {
        value /= 1000;
    }
    std::array<char, 32> text{};
    const int decimals = unit == 0 || value >= 99.95 ? 0 : 1;
    const auto end = std::to_chars(text.begin(), text.end(), value, std::chars_format::fixed, decimals);
    return std::string(text.begin(), end.ptr) + " " + units[unit];
}

}  // namespace

std::string size_text(double bytes) {
    return with_unit(bytes, std::array{"B", "kB", "MB", "GB", "TB"});
}

std::string duration_text(Duration duration) {
    return with_unit(static_cast<double>(duration.ns), std::array{"ns", "us", "ms", "s"});
}

}  // namespace fulmar::metrics
