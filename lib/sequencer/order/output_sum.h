/// A number for each message that replicas write, so that sums of them tell whether two replicas have written
/// the same between two places. Not against an adversary.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "base/bytes.h"
#include "base/digest.h"
#include "fulmar/application.h"

namespace fulmar::sequencer {

/// number: the group's. The steps of its loop do not wait for each other: a message costs a few nanoseconds.
[[nodiscard]] inline std::uint32_t output_sum(
    std::uint64_t number, std::span<const std::byte> bytes, SourceId to, std::uint64_t cause) {
    constexpr std::uint64_t kStep = 0x9e3779b97f4a7c15ULL;
    constexpr std::uint64_t kLow = 0xffff'ffffULL;
    std::uint64_t place = (number + 1) * kStep;
    std::uint64_t mixed = bytes.size() + (std::uint64_t{to} << 32);
    const auto take = [&](std::uint64_t word) {
        const std::uint64_t moved = word + place;
        mixed += (moved & kLow) * (moved >> 32) + word;
        place += kStep;
    };
    const std::size_t whole = bytes.size() / sizeof(std::uint64_t) * sizeof(std::uint64_t);
    for (std::size_t at = 0; at < whole; at += sizeof(std::uint64_t)) {
        take(base::load_le<std::uint64_t>(bytes.data(), at));
    }
    if (whole < bytes.size()) {
        std::uint64_t rest = 0;
        for (std::size_t at = bytes.size(); at-- > whole;) {
            rest = rest << 8 | std::to_integer<std::uint64_t>(bytes[at]);
        }
        take(rest);
    }
    return static_cast<std::uint32_t>(base::digest(mixed, cause * kStep + number) >> 32);
}

}  // namespace fulmar::sequencer
