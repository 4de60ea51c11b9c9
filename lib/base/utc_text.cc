#include "base/utc_text.h"

#include <array>
#include <chrono>
#include <cstdio>

namespace fulmar::base {
namespace {

constexpr std::int64_t kNanosPerSecond = 1'000'000'000;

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
    // A count of nanoseconds could overflow at the start of its first day.
    const std::chrono::sys_seconds time(
        std::chrono::floor<std::chrono::seconds>(std::chrono::nanoseconds(time_ns)));
    const auto day = std::chrono::floor<std::chrono::days>(time);
    const std::chrono::year_month_day date(day);
    const auto of_day = static_cast<int>((time - day).count());
    std::array<char, 96> text{};
    std::snprintf(text.data(), text.size(), "%04d-%02u-%02uT%02d:%02d:%02d.%09dZ", int{date.year()},
        unsigned{date.month()}, unsigned{date.day()}, of_day / 3600, of_day / 60 % 60, of_day % 60,
        static_cast<int>((time_ns % kNanosPerSecond + kNanosPerSecond) % kNanosPerSecond));
    return text.data();
}

std::optional<std::int64_t> parse_utc(std::string_view text) {
    TimeFields fields(text);
    const int year = fields.number(4, 1678, 2261);
    fields.expect("-");
    const int month = fields.number(2, 1, 12);
    fields.expect("-");
    const auto date = std::chrono::year(year) / month / fields.number(2, 1, 31);
    std::int64_t seconds = std::chrono::sys_seconds(std::chrono::sys_days(date)).time_since_epoch().count();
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
    return date.ok() && fields.has_ended_well() ? std::optional(seconds * kNanosPerSecond + nanos)
                                                : std::nullopt;
}

}  // namespace fulmar::base
