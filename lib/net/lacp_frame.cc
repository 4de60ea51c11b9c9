#include "net/lacp_frame.h"

#include <cstring>

namespace fulmar::net {
namespace {

// A subtype and a version, then parts that begin with their type and length.
constexpr std::size_t kSubtypeAt = wire::kEthernetHeaderLength;
constexpr std::size_t kFirstPartAt = 16;
constexpr std::size_t kPartnerAt = 36;
constexpr std::size_t kCollectorAt = 56;
constexpr std::byte kLacpSubtype{1};
constexpr std::byte kMarkerSubtype{2};
constexpr std::byte kLacpVersion{1};
constexpr std::uint16_t kActorPart = 0x0114;
constexpr std::uint16_t kPartnerPart = 0x0214;
constexpr std::uint16_t kCollectorPart = 0x0310;
constexpr std::uint16_t kMarkerPart = 0x0110;
constexpr std::uint16_t kMarkerAnswerPart = 0x0210;

// Within the part of an end.
constexpr std::size_t kSystemPriorityAt = 2;
constexpr std::size_t kSystemAt = 4;
constexpr std::size_t kKeyAt = 10;
constexpr std::size_t kPortPriorityAt = 12;
constexpr std::size_t kPortNumberAt = 14;
constexpr std::size_t kStateAt = 16;

bool is_slow_frame_of(std::span<const std::byte> frame, std::byte subtype, std::uint16_t first_part) {
    return frame.size() >= kSlowFrameLength && frame[kSubtypeAt] == subtype &&
           wire::load_be16(&frame[kFirstPartAt]) == first_part;
}

LacpEnd load_end(const std::byte* part) {
    return {{wire::load_be16(part + kSystemPriorityAt), wire::load_mac(part + kSystemAt),
                wire::load_be16(part + kKeyAt)},
        wire::load_be16(part + kPortPriorityAt), wire::load_be16(part + kPortNumberAt),
        std::to_integer<std::uint8_t>(part[kStateAt])};
}

void store_end(std::byte* part, std::uint16_t type_and_length, const LacpEnd& end) {
    wire::store_be16(part, type_and_length);
    wire::store_be16(part + kSystemPriorityAt, end.group.system_priority);
    std::memcpy(part + kSystemAt, end.group.system.bytes.data(), end.group.system.bytes.size());
    wire::store_be16(part + kKeyAt, end.group.key);
    wire::store_be16(part + kPortPriorityAt, end.port_priority);
    wire::store_be16(part + kPortNumberAt, end.port);
    part[kStateAt] = std::byte{end.state};
}

}  // namespace

std::optional<LacpMessage> parse_lacp(std::span<const std::byte> frame) {
    if (!is_slow_frame_of(frame, kLacpSubtype, kActorPart)) {
        return std::nullopt;
    }
    return LacpMessage{load_end(&frame[kFirstPartAt]), load_end(&frame[kPartnerAt])};
}

SlowFrame write_lacp(const LacpMessage& message, const wire::MacAddress& source) {
    SlowFrame frame{};
    wire::write_ethernet({wire::kSlowProtocolsMac, source, wire::kEtherTypeSlow}, frame.data());
    frame[kSubtypeAt] = kLacpSubtype;
    frame[kSubtypeAt + 1] = kLacpVersion;
    store_end(&frame[kFirstPartAt], kActorPart, message.actor);
    store_end(&frame[kPartnerAt], kPartnerPart, message.partner);
    wire::store_be16(&frame[kCollectorAt], kCollectorPart);
    return frame;
}

std::optional<SlowFrame> answer_marker(std::span<const std::byte> frame, const wire::MacAddress& source) {
    if (!is_slow_frame_of(frame, kMarkerSubtype, kMarkerPart)) {
        return std::nullopt;
    }
    SlowFrame answer{};
    std::memcpy(answer.data(), frame.data(), answer.size());
    wire::write_ethernet({wire::kSlowProtocolsMac, source, wire::kEtherTypeSlow}, answer.data());
    wire::store_be16(&answer[kFirstPartAt], kMarkerAnswerPart);
    return answer;
}

}  // namespace fulmar::net
