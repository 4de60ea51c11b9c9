/// The checksum of one output of a replica. Adding the checksums of a range of outputs shows whether two
/// replicas wrote the same outputs there. The checksum is not cryptographic.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "base/bytes.h"
#include "base/digest.h"
#include "fulmar/application.h"

namespace fulmar::sequencer {

/// `number` is the group's sequence number. The loop's iterations are independent of each other, so a message
/// costs a few nanoseconds.
[[nodiscard]] inline std::uint32_t output_sum(
    std::uint64_t number, std::span<const std::byte> bytes, SourceId to, std::uint64_t cause) {
    constexpr std::uint64_t kStep = 0x9e3779b97f4a7c15ULL;
    constexpr std::uint64_t kLow = 0xffff'ffffULL;
    std::uint64_t salt = (number + 1) * kStep;
    std::uint64_t mixed = bytes.size() + (std::uint64_t{to} << 32);
    const auto mix = [&](std::uint64_t word) {
        const std::uint64_t salted = word + salt;
        mixed += (salted & kLow) * (salted >> 32) + word;
        salt += kStep;
    };
    const std::size_t words_end = bytes.size() / sizeof(std::uint64_t) * sizeof(std::uint64_t);
    for (std::size_t at = 0; at < words_end; at += sizeof(std::uint64_t)) {
        mix(base::load_le<std::uint64_t>(bytes.data(), at));
    }
    if (words_end < bytes.size()) {
        std::uint64_t rest = 0;
        for (std::size_t at = bytes.size(); at-- > words_end;) {
            rest = rest << 8 | std::to_integer<std::uint64_t>(bytes[at]);
        }
        mix(rest);
    }
    return static_cast<std::uint32_t>(base::digest(mixed, cause * kStep + number) >> 32);
}

}  // namespace fulmar::sequencer
