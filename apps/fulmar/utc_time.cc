#include "apps/fulmar/utc_time.h"

#include <chrono>
#include <fmt/core.h>

namespace fulmar::cli {

namespace {

/// Takes the parts of a time from the front of its text.
class TimeScanner {
  public:
    explicit TimeScanner(std::string_view text) : rest_(text) {}

    /// Takes the next character if it is one of `choices`.
    bool accept(std::string_view choices) {
        const bool is_there = !rest_.empty() && choices.find(rest_.front()) != std::string_view::npos;
        rest_.remove_prefix(is_there ? 1 : 0);
        return is_there;
    }
    void expect(std::string_view choices) { is_valid_ = accept(choices) && is_valid_; }

    int number(int digits, int max) {
        int value = 0;
        for (; digits > 0 && has_digit(); --digits) {
            value = value * 10 + take_digit();
        }
        is_valid_ = is_valid_ && digits == 0 && value <= max;
        return value;
    }

    std::chrono::nanoseconds fraction() {
        is_valid_ = is_valid_ && has_digit();
        std::int64_t ns = 0;
        for (std::int64_t unit = 100'000'000; unit > 0 && has_digit(); unit /= 10) {
            ns += unit * take_digit();
        }
        return std::chrono::nanoseconds(ns);
    }

    std::chrono::minutes hours_and_minutes() {
        const std::chrono::hours hours(number(2, 23));
        expect(":");
        return hours + std::chrono::minutes(number(2, 59));
    }

    [[nodiscard]] bool has_read_all() const { return is_valid_ && rest_.empty(); }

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
    bool is_valid_ = true;
};

}  // namespace

std::string utc_text(std::int64_t time_ns) {
    const std::chrono::sys_time<std::chrono::nanoseconds> time{std::chrono::nanoseconds(time_ns)};
    const auto second = std::chrono::floor<std::chrono::seconds>(time);
    const auto midnight = std::chrono::floor<std::chrono::days>(second);
    const std::chrono::year_month_day date(midnight);
    const std::chrono::hh_mm_ss clock(second - midnight);
    constexpr std::int64_t kSecond = 1'000'000'000;
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:09}Z", static_cast<int>(date.year()),
        static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), clock.hours().count(),
        clock.minutes().count(), clock.seconds().count(), (time_ns % kSecond + kSecond) % kSecond);
}

std::optional<std::int64_t> parse_utc(std::string_view text) {
    constexpr int kLastYear = 2261;  // 64 bits of nanoseconds end in the year after it
    TimeScanner scanner(text);
    const std::chrono::year year(scanner.number(4, kLastYear));
    scanner.expect("-");
    const std::chrono::month month(static_cast<unsigned>(scanner.number(2, 12)));
    scanner.expect("-");
    const std::chrono::day day(static_cast<unsigned>(scanner.number(2, 31)));
    scanner.expect("Tt ");
    std::chrono::nanoseconds of_day = scanner.hours_and_minutes();
    if (scanner.accept(":")) {
        of_day += std::chrono::seconds(scanner.number(2, 59));
        if (scanner.accept(".,")) {
            of_day += scanner.fraction();
        }
    }
    if (scanner.accept("+")) {
        of_day -= scanner.hours_and_minutes();
    } else if (scanner.accept("-")) {
        of_day += scanner.hours_and_minutes();
    } else {
        scanner.accept("Zz");
    }
    const std::chrono::year_month_day date(year, month, day);
    if (!scanner.has_read_all() || !date.ok() || year < std::chrono::year(1970)) {
        return std::nullopt;
    }
    const std::int64_t time_ns = (std::chrono::sys_days(date).time_since_epoch() + of_day).count();
    return time_ns < 0 ? std::nullopt : std::optional(time_ns);
}

}  // namespace fulmar::cli
