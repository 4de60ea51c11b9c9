/// Durations and instants of the monotonic clock, as strong types in nanoseconds.
/// threads: values, no sharing.
#pragma once

#include <compare>
#include <cstdint>
#include <limits>

namespace fulmar {

/// A length of time.  units: nanoseconds.
struct Duration {
    std::int64_t ns = 0;  ///< the length in nanoseconds

    constexpr auto operator<=>(const Duration&) const = default;
    /// Adds two durations.
    constexpr Duration operator+(Duration other) const { return {ns + other.ns}; }
    /// Subtracts a duration.
    constexpr Duration operator-(Duration other) const { return {ns - other.ns}; }
    /// Multiplies the duration.
    constexpr Duration operator*(std::int64_t factor) const { return {ns * factor}; }
    /// Divides the duration, and rounds toward zero.
    constexpr Duration operator/(std::int64_t divisor) const { return {ns / divisor}; }
};

/// Returns `n` nanoseconds.
constexpr Duration nanoseconds(std::int64_t n) {
    return {n};
}
/// Returns `n` microseconds.
constexpr Duration microseconds(std::int64_t n) {
    return {n * 1'000};
}
/// Returns `n` milliseconds.
constexpr Duration milliseconds(std::int64_t n) {
    return {n * 1'000'000};
}
/// Returns `n` seconds.
constexpr Duration seconds(std::int64_t n) {
    return {n * 1'000'000'000};
}

/// A point on the monotonic clock of one process or one simulation; never wall time.
struct Instant {
    std::int64_t ns = 0;  ///< nanoseconds since the clock's start

    /// An instant after all others, for "no deadline".
    static constexpr Instant never() { return {std::numeric_limits<std::int64_t>::max()}; }

    constexpr auto operator<=>(const Instant&) const = default;
    /// The instant that is `d` later.
    constexpr Instant operator+(Duration d) const { return {ns + d.ns}; }
    /// The instant that is `d` earlier.
    constexpr Instant operator-(Duration d) const { return {ns - d.ns}; }
    /// The time since `other`.
    constexpr Duration operator-(Instant other) const { return {ns - other.ns}; }
};

/// Returns the earlier of two instants.
constexpr Instant earlier(Instant a, Instant b) {
    return a < b ? a : b;
}

}  // namespace fulmar
