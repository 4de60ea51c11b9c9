/// Command-line flags that take a time or a number, with errors that say what to type.
/// threads: one.
#pragma once

#include <CLI/CLI.hpp>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>

#include "config/duration.h"
#include "config/text.h"
#include "fulmar/time.h"

namespace fulmar::drivers {

/// Accepts what CLI::PositiveNumber accepts. That one's error prints the largest double, with 309 digits.
[[nodiscard]] inline CLI::Validator positive() {
    const auto check = [](const std::string& text) {
        return CLI::PositiveNumber(text).empty() ? "" : config::quoted(text) + " is not a number above 0";
    };
    return {check, "POSITIVE"};
}

/// The same for CLI::NonNegativeNumber.
[[nodiscard]] inline CLI::Validator non_negative() {
    const auto check = [](const std::string& text) {
        return CLI::NonNegativeNumber(text).empty() ? ""
                                                    : config::quoted(text) + " is not a number of 0 or more";
    };
    return {check, "NONNEGATIVE"};
}

/// Reads a time with a unit. Flags also take `m` for minutes, which Aeron's settings do not have.
[[nodiscard]] inline std::optional<Duration> parse_flag_time(const std::string& text) {
    const std::string lowered = config::to_lower(text);
    const bool is_minutes = lowered.ends_with('m');
    const auto time =
        config::parse_duration(is_minutes ? lowered.substr(0, lowered.size() - 1) + "s" : lowered);
    if (!time || !is_minutes) {
        // parse_duration() reads a plain number as nanoseconds.
        return time && lowered.ends_with('s') ? std::optional(*time) : std::nullopt;
    }
    const bool is_sound =
        config::parse_int64(lowered.substr(0, lowered.size() - 1)) && time->ns <= INT64_MAX / 60;
    return is_sound ? std::optional(nanoseconds(time->ns * 60)) : std::nullopt;
}

/// Rewrites a time such as `500ms` as a number of `unit`s that fits a T. A plain number stays as it is.
/// Returns the error, or an empty string.
template <class T>
[[nodiscard]] std::string convert_time(std::string& text, Duration unit) {
    if (T plain{}; text.empty() || CLI::detail::lexical_cast(text, plain)) {
        return {};
    }
    const std::string unit_text = config::format_duration(unit);
    const auto time = parse_flag_time(text);
    if (!time) {
        return config::quoted(text) + " is not a time that this flag takes: write a whole number with ns, " +
               "us, ms, s or m, such as 30s; a number alone counts in units of " + unit_text;
    }
    if constexpr (std::is_integral_v<T>) {
        if (time->ns % unit.ns != 0) {
            return config::quoted(text) + " is not a multiple of " + unit_text;
        }
        text = std::to_string(time->ns / unit.ns);
    } else {
        std::array<char, 32> digits{};
        const double units = static_cast<double>(time->ns) / static_cast<double>(unit.ns);
        text.assign(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), units).ptr);
    }
    return {};
}

/// Adds a flag whose `value` counts in `unit`s. It takes such a number, or a time as settings write it.
template <class T>
CLI::Option* add_time(
    CLI::App& app, const std::string& name, T& value, const std::string& help, Duration unit = seconds(1)) {
    const CLI::Validator convert([unit](std::string& text) { return convert_time<T>(text, unit); }, "");
    return app.add_option(name, value, help)->type_name("TIME")->transform(convert);
}

}  // namespace fulmar::drivers
