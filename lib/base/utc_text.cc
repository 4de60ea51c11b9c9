#include "base/utc_text.h"

#include <array>
#include <cstdio>

namespace fulmar::base {
namespace {

constexpr std::int64_t kNanosPerSecond = 1'000'000'000;
constexpr std::int64_t kSecondsPerDay = 86'400;

bool is_leap_year(int year) {
    return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
}

int days_in_month(int year, int month) {
    constexpr std::array<int, 12> kDays{31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    return kDays[static_cast<std::size_t>(month - 1)] + (month == 2 && is_leap_year(year) ? 1 : 0);
}

/// Counts from 1970 to the first day of a positive year.
std::int64_t days_before_year(int year) {
    const auto leap_days = [](int until) { return until / 4 - until / 100 + until / 400; };
    return std::int64_t{365} * (year - 1970) + leap_days(year - 1) - leap_days(1969);
}

/// Takes the fields of a time from the front of a text.
class TimeFields {
  public:
    explicit TimeFields(std::string_view text) : rest_(text) {}

    bool skip(std::string_view one_of) {
        if (rest_.empty() || one_of.find(rest_.front()) == std::string_view::npos) {
            return false;
        }
        rest_.remove_prefix(1);
        return true;
    }
    void expect(std::string_view one_of) { is_sound_ = skip(one_of) && is_sound_; }
    /// Returns `min` if the digits are missing or out of range.
    int number(int digits, int min, int max) {
        int value = 0;
        for (; digits > 0 && has_digit(); --digits) {
            value = 10 * value + take_digit();
        }
        is_sound_ = is_sound_ && digits == 0 && value >= min && value <= max;
        return is_sound_ ? value : min;
    }
    std::int64_t fraction_ns() {
        is_sound_ = is_sound_ && has_digit();
        std::int64_t value = 0;
        for (std::int64_t unit = kNanosPerSecond / 10; unit > 0 && has_digit(); unit /= 10) {
            value += unit * take_digit();
        }
        return value;
    }
    /// Returns how far the zone is ahead of UTC.
    int zone_s() {
        skip(" ");
        const int sign = rest_.starts_with('-') ? -1 : 1;
        if (!skip("+-")) {
            rest_ = rest_ == "Z" || rest_ == "z" || rest_ == "UTC" ? "" : rest_;
            return 0;
        }
        const int hours = number(2, 0, 23);
        return sign * (3600 * hours + (skip(":") || has_digit() ? 60 * number(2, 0, 59) : 0));
    }
    [[nodiscard]] bool has_ended_well() const { return is_sound_ && rest_.empty(); }

  private:
    [[nodiscard]] bool has_digit() const {
        return !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9';
    }
    int take_digit() {
        const int digit = rest_.front() - '0';
        rest_.remove_prefix(1);
        return digit;
    }

    std::string_view rest_;
    bool is_sound_ = true;
};

}  // namespace

std::string utc_text(std::int64_t time_ns) {
    const std::int64_t nanos = (time_ns % kNanosPerSecond + kNanosPerSecond) % kNanosPerSecond;
    const std::int64_t seconds = time_ns / kNanosPerSecond - (time_ns % kNanosPerSecond < 0 ? 1 : 0);
    const auto of_day = static_cast<int>((seconds % kSecondsPerDay + kSecondsPerDay) % kSecondsPerDay);
    const std::int64_t days = (seconds - of_day) / kSecondsPerDay;
    int year = 1971 + static_cast<int>(days / 365);
    while (days_before_year(year) > days) {
        --year;
    }
    auto day = static_cast<int>(days - days_before_year(year));
    int month = 1;
    for (; day >= days_in_month(year, month); ++month) {
        day -= days_in_month(year, month);
    }
    std::array<char, 96> text{};
    std::snprintf(text.data(), text.size(), "%04d-%02d-%02dT%02d:%02d:%02d.%09dZ", year, month, day + 1,
        of_day / 3600, of_day / 60 % 60, of_day % 60, static_cast<int>(nanos));
    return text.data();
}

std::optional<std::int64_t> parse_utc(std::string_view text) {
    TimeFields fields(text);
    const int year = fields.number(4, 1678, 2261);
    fields.expect("-");
    const int month = fields.number(2, 1, 12);
    fields.expect("-");
    std::int64_t days = days_before_year(year) + fields.number(2, 1, days_in_month(year, month)) - 1;
    for (int before = 1; before < month; ++before) {
        days += days_in_month(year, before);
    }
    std::int64_t seconds = days * kSecondsPerDay;
    std::int64_t nanos = 0;
    if (fields.skip("Tt ")) {
        seconds += std::int64_t{3600} * fields.number(2, 0, 23);
        fields.expect(":");
        seconds += std::int64_t{60} * fields.number(2, 0, 59);
        if (fields.skip(":")) {
            seconds += fields.number(2, 0, 59);
            nanos = fields.skip(".,") ? fields.fraction_ns() : 0;
        }
        seconds -= fields.zone_s();
    }
    return fields.has_ended_well() ? std::optional(seconds * kNanosPerSecond + nanos) : std::nullopt;
}

}  // namespace fulmar::base
