#include "secure/format.h"

#include <algorithm>

#include "base/assert.h"

namespace fulmar::secure {
namespace {

using base::load_le;
using base::store_le;

namespace packet_field {
constexpr std::size_t kType = 4;
constexpr std::size_t kSide = 5;
constexpr std::size_t kNumber = 8;
constexpr std::size_t kRun = 16;
constexpr std::size_t kCookie = 32;
constexpr std::size_t kIndex = 56;
constexpr std::size_t kAcknowledged = 58;
}  // namespace packet_field

namespace greeting_field {
constexpr std::size_t kType = 0;
constexpr std::size_t kReason = 1;
constexpr std::size_t kNoticeLength = 2;
constexpr std::size_t kKeyNumber = 4;
constexpr std::size_t kGeneration = 8;
constexpr std::size_t kRun = 16;
}  // namespace greeting_field

constexpr std::uint8_t kGreetingReady = 1;
constexpr std::uint8_t kGreetingRefused = 2;

/// Returns the length without a piece's data, or 0 for an unknown type.
constexpr std::size_t fixed_length(LinkPacket::Type type) {
    using Type = LinkPacket::Type;
    switch (type) {
        case Type::kQuestion:
        case Type::kAnswer: return LinkPacket::kAnswerBytes;
        case Type::kToServer:
        case Type::kToClient: return LinkPacket::kPieceHeaderBytes;
        case Type::kUnknownKey:
        case Type::kNoLinks:
        case Type::kLinksOnly: return LinkPacket::kShortBytes;
    }
    return 0;
}

}  // namespace

std::uint64_t name_hash(Crypto& crypto, std::string_view name) {
    return load_le<std::uint64_t>(crypto.sha256(std::as_bytes(std::span(name))).data(), 0);
}

std::optional<Signal> Signal::read(Bytes bytes) {
    if (bytes.size() != kBytes) {
        return std::nullopt;
    }
    const auto type = load_le<Type>(bytes.data(), 0);
    if (type < Type::kChallenge || type > Type::kWrongPeer) {
        return std::nullopt;
    }
    return Signal{type, load_le<Cookie>(bytes.data(), 1)};
}

std::array<std::byte, Signal::kBytes> Signal::write() const {
    std::array<std::byte, kBytes> bytes{};
    store_le(bytes.data(), 0, type);
    store_le(bytes.data(), 1, cookie);
    return bytes;
}

std::optional<LinkPacket> LinkPacket::read(Bytes datagram) {
    if (datagram.size() < kShortBytes || kind_of(datagram) != DatagramKind::kLinkPacket) {
        return std::nullopt;
    }
    const std::byte* bytes = datagram.data();
    LinkPacket packet;
    packet.type = load_le<Type>(bytes, packet_field::kType);
    const std::size_t fixed = fixed_length(packet.type);
    const auto side = load_le<std::uint8_t>(bytes, packet_field::kSide);
    if (datagram.size() < fixed || datagram.size() > (fixed == kPieceHeaderBytes ? kBytesMax : fixed) ||
        side >= kSides.size()) {
        return std::nullopt;
    }
    packet.side = kSides[side];
    packet.number = load_le<std::uint64_t>(bytes, packet_field::kNumber);
    if (fixed >= kAnswerBytes) {
        packet.run = load_le<RunId>(bytes, packet_field::kRun);
        packet.cookie = load_le<Cookie>(bytes, packet_field::kCookie);
    }
    if (fixed == kPieceHeaderBytes) {
        packet.index = load_le<std::uint16_t>(bytes, packet_field::kIndex);
        packet.acknowledged = load_le<std::uint16_t>(bytes, packet_field::kAcknowledged);
        packet.data = datagram.subspan(fixed);
    }
    return packet;
}

Bytes LinkPacket::write(Buffer& buffer) const {
    FULMAR_ASSERT(data.size() <= kDataMax, "a piece is cut before it is written");
    std::byte* bytes = buffer.data();
    store_le(bytes, 0, std::uint64_t{word::kMark});
    store_le(bytes, packet_field::kType, type);
    store_le(bytes, packet_field::kSide, side);
    store_le(bytes, packet_field::kNumber, number);
    store_le(bytes, packet_field::kRun, run);
    store_le(bytes, packet_field::kCookie, cookie);
    store_le(bytes, packet_field::kIndex, index);
    store_le(bytes, packet_field::kAcknowledged, acknowledged);
    std::ranges::copy(data, bytes + kPieceHeaderBytes);
    return {bytes, fixed_length(type) + data.size()};
}

std::optional<Greeting> Greeting::read(Bytes bytes) {
    if (bytes.size() != kBytes) {
        return std::nullopt;
    }
    const auto type = load_le<std::uint8_t>(bytes.data(), greeting_field::kType);
    if (type == kGreetingRefused) {
        const auto reason = load_le<LinkRefusal>(bytes.data(), greeting_field::kReason);
        return Greeting{.refusal = reason < LinkRefusal::kCount ? reason : LinkRefusal::kHandshake,
            .notice_length = load_le<std::uint8_t>(bytes.data(), greeting_field::kNoticeLength)};
    }
    const Greeting greeting{.key_number = load_le<std::uint32_t>(bytes.data(), greeting_field::kKeyNumber),
        .generation = load_le<std::uint64_t>(bytes.data(), greeting_field::kGeneration),
        .run = load_le<RunId>(bytes.data(), greeting_field::kRun)};
    if (type != kGreetingReady || greeting.key_number == 0 || greeting.key_number > word::kKeyNumber ||
        greeting.generation > kGenerationMax) {
        return std::nullopt;
    }
    return greeting;
}

std::array<std::byte, Greeting::kBytes> Greeting::write() const {
    std::array<std::byte, kBytes> bytes{};
    store_le(bytes.data(), greeting_field::kType, refusal ? kGreetingRefused : kGreetingReady);
    store_le(bytes.data(), greeting_field::kReason, refusal.value_or(LinkRefusal{}));
    store_le(bytes.data(), greeting_field::kNoticeLength, notice_length);
    store_le(bytes.data(), greeting_field::kKeyNumber, key_number);
    store_le(bytes.data(), greeting_field::kGeneration, generation);
    store_le(bytes.data(), greeting_field::kRun, run);
    return bytes;
}

}  // namespace fulmar::secure
