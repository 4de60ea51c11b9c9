#include "wire/igmp.h"

#include "wire/checksum.h"
#include "wire/network_order.h"

namespace fulmar::wire {

namespace {

constexpr std::size_t kCodeOffset = 1;
constexpr std::size_t kIgmpChecksumOffset = 2;
constexpr std::size_t kGroupOffset = 4;
constexpr std::size_t kRecordCountOffset = 6;
constexpr std::size_t kRobustnessOffset = 8;
constexpr std::size_t kQuerySourceCountOffset = 10;
constexpr std::size_t kRecordSourceCountOffset = 2;
constexpr std::size_t kQueryV3LengthMin = 12;
constexpr std::uint8_t kRobustnessMask = 0x07;
constexpr std::uint8_t kV1Code = 100;

bool is_group(std::uint32_t ip) {
    return (ip >> 28) == 0xE;
}

/// Tenths of a second. From 128 on the code of version 3 has three bits of exponent and four of mantissa.
std::int64_t response_code(std::uint8_t code, IgmpVersion version) {
    if (version == IgmpVersion::kV1) {
        return kV1Code;
    }
    if (version == IgmpVersion::kV2 || code < 128) {
        return code;
    }
    return std::int64_t{(code & 0x0F) | 0x10} << (((code >> 4) & 0x07) + 3);
}

void write_checksum(std::byte* out, std::size_t length) {
    store_be16(out + kIgmpChecksumOffset, 0);
    store_be16(out + kIgmpChecksumOffset, finish_checksum(sum_of({out, length})));
}

}  // namespace

std::optional<IgmpType> igmp_type(std::span<const std::byte> message) {
    if (message.size() < kIgmpLength || finish_checksum(sum_of(message)) != 0) {
        return std::nullopt;
    }
    return static_cast<IgmpType>(message[0]);
}

std::optional<IgmpQuery> parse_igmp_query(std::span<const std::byte> message) {
    const bool is_short = message.size() == kIgmpLength;
    if (!is_short && message.size() < kQueryV3LengthMin) {
        return std::nullopt;
    }
    const auto code = std::to_integer<std::uint8_t>(message[kCodeOffset]);
    IgmpQuery query;
    query.version = !is_short ? IgmpVersion::kV3 : code == 0 ? IgmpVersion::kV1 : IgmpVersion::kV2;
    query.group = igmp_group(message);
    query.answer_within = milliseconds(100) * response_code(code, query.version);
    if (!is_short) {
        query.robustness = std::to_integer<std::uint8_t>(message[kRobustnessOffset]) & kRobustnessMask;
        const std::size_t length = load_be16(message.data() + kQuerySourceCountOffset) * kIgmpSourceLength;
        if (message.size() < kQueryV3LengthMin + length) {
            return std::nullopt;
        }
        query.sources = message.subspan(kQueryV3LengthMin, length);
    }
    if (query.group != 0 && !is_group(query.group)) {
        return std::nullopt;
    }
    return query;
}

std::uint32_t igmp_group(std::span<const std::byte> message) {
    return load_be32(message.data() + kGroupOffset);
}

void write_igmp(IgmpType type, std::uint32_t group, std::byte* out) {
    out[0] = static_cast<std::byte>(type);
    out[kCodeOffset] = std::byte{0};
    store_be32(out + kGroupOffset, group);
    write_checksum(out, kIgmpLength);
}

void IgmpReportWriter::add(IgmpRecordType type, std::uint32_t group) {
    last_ = out_.data() + length();
    last_[0] = static_cast<std::byte>(type);
    last_[1] = std::byte{0};  // no auxiliary data
    store_be16(last_ + kRecordSourceCountOffset, 0);
    store_be32(last_ + kGroupOffset, group);
    ++records_;
}

void IgmpReportWriter::add(IgmpRecordType type, std::uint32_t group, std::uint32_t source) {
    if (empty() || last_[0] != static_cast<std::byte>(type) || load_be32(last_ + kGroupOffset) != group) {
        add(type, group);
    }
    std::byte* const count = last_ + kRecordSourceCountOffset;
    store_be16(count, static_cast<std::uint16_t>(load_be16(count) + 1));
    store_be32(out_.data() + length(), source);
    ++sources_;
}

std::span<const std::byte> IgmpReportWriter::finish() {
    out_[0] = static_cast<std::byte>(IgmpType::kReportV3);
    out_[kCodeOffset] = std::byte{0};
    store_be16(out_.data() + kGroupOffset, 0);
    store_be16(out_.data() + kRecordCountOffset, static_cast<std::uint16_t>(records_));
    write_checksum(out_.data(), length());
    return out_.first(length());
}

}  // namespace fulmar::wire
