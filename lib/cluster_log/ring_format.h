/// The file of a member's write-ahead ring.
///
///   member.ring   records of 4096 bytes, or zeros; little-endian:
///     crc32c:u32 of the rest of the header and the bytes  version:u16  length:u16
///     generation:i64  position:i64  durable:i64
///     `length` bytes of the log from `position` on; the rest of the record means nothing
///
/// A commit is one record or several. Every record has its own header, so no command can pass for one.
/// `durable` says up to where the log survived a power cut when the record was written. Only records of the
/// generation in the catalog count, wherever they lie in the file. The file always has one, which may be
/// empty.
/// threads: pure functions.  units: bytes, positions of the log.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace fulmar::cluster {

inline constexpr std::string_view kRingFileName = "member.ring";
inline constexpr std::size_t kRingRecordLength = 4096;
inline constexpr std::size_t kRingHeaderLength = 32;
inline constexpr std::size_t kRingPayloadMax = kRingRecordLength - kRingHeaderLength;

/// Returns the length of the file, which is that of a segment within these bounds.
[[nodiscard]] constexpr std::size_t ring_length(std::int32_t segment_length) {
    constexpr std::int32_t kLeast = 64 * 1024;
    constexpr std::int32_t kMost = 4 * 1024 * 1024;
    return static_cast<std::size_t>(std::clamp(segment_length, kLeast, kMost) / kLeast) * kLeast;
}

struct RingHeader {
    std::int64_t generation = 0;
    std::int64_t position = 0;
    std::int64_t durable = 0;
    std::size_t length = 0;

    [[nodiscard]] std::int64_t end() const { return position + static_cast<std::int64_t>(length); }
    bool operator==(const RingHeader&) const = default;
};

/// Writes the header of a record whose bytes are in place.
void seal_ring_record(std::span<std::byte, kRingRecordLength> record, const RingHeader& header);
/// Returns nothing unless the record is whole.
[[nodiscard]] std::optional<RingHeader> read_ring_record(
    std::span<const std::byte, kRingRecordLength> record);

}  // namespace fulmar::cluster
