/// Command-line flags that take a time or a number, with errors that say what to type.
/// threads: one.
#pragma once

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>

#include "config/count.h"
#include "config/duration.h"
#include "config/size.h"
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

/// Rewrites a whole number in plain decimal, because CLI11 reads 010 as 8. Returns whether it was one.
inline bool rewrite_count(std::string& text) {
    const std::string_view number = config::trimmed(text);
    const std::string sign = number.starts_with('-') ? "-" : "";
    const auto count = config::parse_count(number.substr(sign.size()));
    if (count) {
        text = sign + std::to_string(*count);
    }
    return count.has_value();
}

/// Lets config::parse_count() read every whole number of a program and of its verbs.
inline void read_counts_alike(CLI::App& app) {
    constexpr std::array<std::string_view, 5> kCounts{"INT", "UINT", "INDEX", "NUMBER", "VERSION"};
    for (CLI::Option* option : app.get_options()) {
        const std::string type = option->get_type_name();
        if (std::ranges::count(kCounts, type.substr(0, type.find(':'))) != 0) {
            option->transform([](std::string text) {
                rewrite_count(text);
                return text;
            });
        }
    }
    for (CLI::App* verb : app.get_subcommands([](CLI::App*) { return true; })) {
        read_counts_alike(*verb);
    }
}

/// Adds a flag whose `value` counts bytes. It also takes a size such as `16m`.
template <class T>
CLI::Option* add_size(CLI::App& app, const std::string& name, T& value, const std::string& help) {
    const auto convert = [](std::string& text) -> std::string {
        if (rewrite_count(text)) {
            return {};
        }
        std::erase(text, ' ');
        const auto size = config::parse_size(text);
        text = size ? std::to_string(*size) : text;
        return size ? "" : size.error().message;
    };
    return app.add_option(name, value, help)->type_name("SIZE")->transform(CLI::Validator(convert, ""));
}

/// Rewrites a time such as `500ms` as a number of `unit`s that fits a T. A plain number stays as it is.
/// Returns the error, or an empty string.
template <class T>
[[nodiscard]] std::string convert_time(std::string& text, Duration unit) {
    rewrite_count(text);
    if (T plain{}; text.empty() || CLI::detail::lexical_cast(text, plain)) {
        return {};
    }
    const std::string unit_text = config::format_duration(unit);
    const auto time = config::parse_duration(config::to_lower(text));
    // A plain number that does not fit must not count as nanoseconds.
    if (!time || config::parse_int64(text)) {
        return config::quoted(text) + " is not a time that this flag takes: write a whole number with ns, " +
               "us, ms, s, min, h, d or w, such as 30s; a number alone counts in units of " + unit_text;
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
