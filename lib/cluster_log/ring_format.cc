#include "cluster_log/ring_format.h"

#include "archive/checksum.h"
#include "base/bytes.h"

namespace fulmar::cluster {
namespace {

constexpr std::uint16_t kRingVersion = 1;

constexpr std::size_t kRingChecksumAt = 0;
constexpr std::size_t kRingVersionAt = 4;
constexpr std::size_t kRingLengthAt = 6;
constexpr std::size_t kRingGenerationAt = 8;
constexpr std::size_t kRingPositionAt = 16;
constexpr std::size_t kRingDurableAt = 24;

std::uint32_t ring_checksum(std::span<const std::byte> record, std::size_t length) {
    return archive::crc32c(record.first(kRingHeaderLength + length).subspan(kRingVersionAt));
}

}  // namespace

void seal_ring_record(std::span<std::byte, kRingRecordLength> record, const RingHeader& header) {
    base::store_le(record.data(), kRingVersionAt, kRingVersion);
    base::store_le(record.data(), kRingLengthAt, static_cast<std::uint16_t>(header.length));
    base::store_le(record.data(), kRingGenerationAt, header.generation);
    base::store_le(record.data(), kRingPositionAt, header.position);
    base::store_le(record.data(), kRingDurableAt, header.durable);
    base::store_le(record.data(), kRingChecksumAt, ring_checksum(record, header.length));
}

std::optional<RingHeader> read_ring_record(std::span<const std::byte, kRingRecordLength> record) {
    const RingHeader header{.generation = base::load_le<std::int64_t>(record.data(), kRingGenerationAt),
        .position = base::load_le<std::int64_t>(record.data(), kRingPositionAt),
        .durable = base::load_le<std::int64_t>(record.data(), kRingDurableAt),
        .length = base::load_le<std::uint16_t>(record.data(), kRingLengthAt)};
    const bool is_sane = base::load_le<std::uint16_t>(record.data(), kRingVersionAt) == kRingVersion &&
                         header.length <= kRingPayloadMax && header.position >= 0 &&
                         header.position <= INT64_MAX / 2;
    if (!is_sane || base::load_le<std::uint32_t>(record.data(), kRingChecksumAt) !=
                        ring_checksum(record, header.length)) {
        return std::nullopt;
    }
    return header;
}

}  // namespace fulmar::cluster
