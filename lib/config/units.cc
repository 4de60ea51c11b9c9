#include <algorithm>
#include <array>
#include <limits>
#include <optional>

#include "base/parse.h"
#include "config/count.h"
#include "config/duration.h"
#include "config/size.h"
#include "config/text.h"

namespace fulmar::config {
namespace {

struct Suffix {
    std::string_view text;
    std::int64_t factor;
};

constexpr std::int64_t kMinuteNs = 60'000'000'000;
// Values are shown in Aeron's units, because they also go into channels for its drivers.
constexpr std::array kTimeUnits{
    Suffix{"ns", 1}, Suffix{"us", 1'000}, Suffix{"ms", 1'000'000}, Suffix{"s", 1'000'000'000}};
constexpr std::array kLongTimeUnits{Suffix{"min", kMinuteNs}, Suffix{"m", kMinuteNs},
    Suffix{"h", kMinuteNs * 60}, Suffix{"d", kMinuteNs * 60 * 24}};
constexpr std::array kWeek{Suffix{"w", kMinuteNs * 60 * 24 * 7}};
constexpr std::array kSizeUnits{Suffix{"g", std::int64_t{1} << 30}, Suffix{"m", std::int64_t{1} << 20},
    Suffix{"k", std::int64_t{1} << 10}};
constexpr std::array kTerabyte{Suffix{"t", std::int64_t{1} << 40}};

/// Returns what follows the leading digits.
std::string_view unit_of(std::string_view text) {
    return text.substr(std::min(text.find_first_not_of("0123456789"), text.size()));
}

/// A whole number, a suffix of the tables or none; nullopt when malformed or beyond 63 bits.
std::optional<std::int64_t> parse_with_unit(
    std::string_view text, std::initializer_list<std::span<const Suffix>> tables) {
    const std::string unit = to_lower(unit_of(text));
    std::int64_t factor = unit.empty() ? 1 : 0;
    for (const auto table : tables) {
        if (const auto found = std::ranges::find(table, unit, &Suffix::text); found != table.end()) {
            factor = found->factor;
        }
    }
    const auto value = parse_int64(text.substr(0, text.size() - unit.size()));
    if (!value || factor == 0 || *value > std::numeric_limits<std::int64_t>::max() / factor) {
        return std::nullopt;
    }
    return *value * factor;
}

template <std::size_t kCount>
std::string format_with_unit(
    std::int64_t value, const std::array<Suffix, kCount>& units, std::string_view plain) {
    Suffix best{plain, 1};
    for (const Suffix& suffix : units) {
        if (value != 0 && value % suffix.factor == 0 && suffix.factor > best.factor) {
            best = suffix;
        }
    }
    return std::to_string(value / best.factor) + std::string(best.text);
}

}  // namespace

Result<Duration> parse_duration(std::string_view text) {
    const auto ns = parse_with_unit(text, {kTimeUnits, kLongTimeUnits, kWeek});
    if (!ns) {
        return fail(ErrorCode::kGeneric,
            quoted(text) +
                " is not a duration: write a whole number with ns, us, ms, s, min, h, d or w, such as 30s");
    }
    if (text.ends_with('M') && *ns != 0) {
        return fail(ErrorCode::kGeneric, ambiguity_of_duration(text));
    }
    return nanoseconds(*ns);
}

std::string ambiguity_of_duration(std::string_view text) {
    const std::string unit = to_lower(unit_of(text));
    const std::string digits(text.substr(0, text.size() - unit.size()));
    if (parse_int64(digits).value_or(0) == 0) {
        return {};
    }
    if (unit == "m") {
        return quoted(text) + " may mean minutes or months: write " + digits + "min, or days such as 30d";
    }
    return unit.empty()
               ? quoted(text) + " has no unit: write " + digits + "s, " + digits + "h or " + digits + "d"
               : "";
}

std::string format_long_duration(Duration duration) {
    const bool is_long = duration.ns != 0 && duration.ns % kMinuteNs == 0;
    return is_long ? format_with_unit(duration.ns, kLongTimeUnits, "") : format_duration(duration);
}

std::string format_duration(Duration duration) {
    return format_with_unit(duration.ns, kTimeUnits, "ns");
}

Result<std::int64_t> parse_size(std::string_view text) {
    // 64k, 64kB, 64Ki and 64KiB are the same.
    std::string plain = to_lower(text);
    if (plain.ends_with('b')) {
        plain.pop_back();
    }
    if (plain.ends_with('i') && unit_of(plain).size() == 2) {
        plain.pop_back();
    }
    const auto bytes = parse_with_unit(plain, {kSizeUnits, kTerabyte});
    if (!bytes) {
        return fail(ErrorCode::kGeneric,
            quoted(text) +
                " is not a length: write a whole number of bytes or one with k, m, g or t, such as 64k");
    }
    return *bytes;
}

std::string ambiguity_of_large_size(std::string_view text) {
    const std::int64_t bytes = parse_int64(text).value_or(0);
    return bytes > 0 && bytes < 4096 ? quoted(text) + " counts bytes: write it with b, k, m, g or t" : "";
}

std::string format_size(std::int64_t bytes) {
    return format_with_unit(bytes, kSizeUnits, "");
}

std::optional<std::uint64_t> parse_count(std::string_view text) {
    text.remove_prefix(text.starts_with('+') ? 1 : 0);
    const bool is_hex = text.starts_with("0x") || text.starts_with("0X");
    text.remove_prefix(is_hex ? 2 : 0);
    return base::parse<std::uint64_t>(text, is_hex ? 16 : 10);
}

}  // namespace fulmar::config
