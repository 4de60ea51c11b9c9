#include "drivers/bindings/c/options.h"

#include <algorithm>

#include "config/count.h"
#include "config/duration.h"
#include "config/size.h"
#include "config/text.h"
#include "drivers/bindings/c/errors.h"

namespace fulmar::c {
namespace {

constexpr Duration kTimeoutMax = seconds(INT32_MAX);

std::string choice_of(std::string_view name, std::span<const std::string_view> known) {
    std::string advice = config::suggestion(name, known);
    for (const std::string_view each : advice.empty() ? known : known.first(0)) {
        advice += (advice.empty() ? "; there are " : ", ") + std::string(each);
    }
    return advice;
}

}  // namespace

Options::Options(const char* const* given, std::initializer_list<std::string_view> known) {
    for (; given != nullptr && *given != nullptr; ++given) {
        const std::string_view option = *given;
        const std::string_view name = option.substr(0, option.find('='));
        if (std::ranges::find(known, name) == known.end()) {
            raise(FULMAR_INVALID, "there is no option " + config::quoted(name) + choice_of(name, known));
        }
        if (name.size() + 1 >= option.size()) {
            raise(FULMAR_INVALID,
                "the option " + config::quoted(name) + " has no value: give one, or leave it out");
        }
        if (!values_.emplace(name, option.substr(name.size() + 1)).second) {
            raise(FULMAR_INVALID, "the option " + config::quoted(name) + " is given twice: remove one");
        }
    }
}

std::optional<std::string> Options::text(const std::string& name) const {
    const auto found = values_.find(name);
    return found == values_.end() ? std::nullopt : std::optional(found->second);
}

bool Options::is_true(const std::string& name) const {
    const std::optional<bool> value = config::parse_bool(text(name).value_or("false"));
    if (!value) {
        refuse_value(name, "write true or false");
    }
    return *value;
}

std::optional<std::uint64_t> Options::count(const std::string& name) const {
    const auto given = text(name);
    const auto value = given ? config::parse_count(*given) : std::nullopt;
    if (given && !value) {
        refuse_value(name, "write a whole number");
    }
    return value;
}

std::optional<std::int64_t> Options::size(const std::string& name) const {
    const auto given = text(name);
    const Result<std::int64_t> value = config::parse_size(given.value_or("0"));
    if (!value) {
        refuse_value(name, "write a size, such as 8m");
    }
    return given ? std::optional(*value) : std::nullopt;
}

std::optional<Duration> Options::time(const std::string& name) const {
    const auto given = text(name);
    if (!given) {
        return std::nullopt;
    }
    const Result<Duration> value = config::parse_duration(*given);
    if (!value || !given->ends_with('s') || *value <= Duration{}) {
        refuse_value(name, "write a whole positive number with ns, us, ms or s");
    }
    return std::min(*value, kTimeoutMax);
}

void Options::refuse_value(const std::string& name, std::string_view advice) const {
    raise(FULMAR_INVALID, "the option " + name + " cannot be " + config::quoted(text(name).value_or("")) +
                              ": " + std::string(advice));
}

Duration length_of(std::int64_t timeout_ns) {
    if (timeout_ns < 0) [[unlikely]] {
        raise(FULMAR_INVALID, "a timeout cannot be negative: give nanoseconds, or FULMAR_FOREVER");
    }
    return std::min(nanoseconds(timeout_ns), kTimeoutMax);
}

}  // namespace fulmar::c
