#include "wire/resolution.h"

#include <algorithm>
#include <cstring>

#include "base/bytes.h"
#include "wire/frame.h"

namespace fulmar::wire {
namespace {

// An entry: its kind, its flags, a port, an age, an address, the name's length, and the name.
constexpr std::size_t kEntryFlagsAt = 1;
constexpr std::size_t kEntryPortAt = 2;
constexpr std::size_t kEntryAgeAt = 4;
constexpr std::size_t kEntryAddressAt = 8;
constexpr std::uint8_t kEntryV4 = 1;
constexpr std::uint8_t kEntryV6 = 2;
constexpr std::uint8_t kEntryIsOwn = 0x80;

constexpr std::size_t entry_address_length(bool is_v4) {
    return is_v4 ? 4 : 16;
}
constexpr std::size_t entry_name_at(bool is_v4) {
    return kEntryAddressAt + entry_address_length(is_v4) + sizeof(std::uint16_t);
}
constexpr std::size_t entry_length(bool is_v4, std::size_t name_length) {
    return (entry_name_at(is_v4) + name_length + 7) / 8 * 8;
}

}  // namespace

std::optional<std::vector<Resolution>> parse_resolutions(std::span<const std::byte> packet) {
    if (std::ssize(packet) < kResolutionLengthMin ||
        base::load_le<std::uint8_t>(packet.data(), field::kVersion) != kFrameVersion ||
        base::load_le<std::uint16_t>(packet.data(), field::kType) !=
            static_cast<std::uint16_t>(FrameType::kResolution)) {
        return std::nullopt;
    }
    std::vector<Resolution> entries;
    for (auto rest = packet.subspan(kFrameHeaderLength); !rest.empty();) {
        const auto kind = base::load_le<std::uint8_t>(rest.data(), 0);
        const bool is_v4 = kind == kEntryV4;
        const std::size_t name_at = entry_name_at(is_v4);
        if ((!is_v4 && kind != kEntryV6) || rest.size() < name_at) {
            return std::nullopt;
        }
        const auto name_length = base::load_le<std::uint16_t>(rest.data(), name_at - sizeof(std::uint16_t));
        if (name_length > kResolutionNameMax || rest.size() < name_at + name_length) {
            return std::nullopt;
        }
        Resolution& entry = entries.emplace_back();
        entry.name = {reinterpret_cast<const char*>(rest.data() + name_at), name_length};
        entry.endpoint.ip.family = is_v4 ? port::IpAddress::Family::kV4 : port::IpAddress::Family::kV6;
        std::memcpy(
            entry.endpoint.ip.bytes.data(), rest.data() + kEntryAddressAt, entry_address_length(is_v4));
        entry.endpoint.port = base::load_le<std::uint16_t>(rest.data(), kEntryPortAt);
        entry.age_ms = base::load_le<std::int32_t>(rest.data(), kEntryAgeAt);
        entry.is_own = (base::load_le<std::uint8_t>(rest.data(), kEntryFlagsAt) & kEntryIsOwn) != 0;
        rest = rest.subspan(std::min(rest.size(), entry_length(is_v4, name_length)));
    }
    return entries;
}

void append_resolution(const Resolution& entry, std::vector<std::byte>& frame) {
    const bool is_v4 = entry.endpoint.ip.is_v4();
    const std::size_t begin = std::max<std::size_t>(frame.size(), kFrameHeaderLength);
    frame.resize(begin + entry_length(is_v4, entry.name.size()));
    base::store_le(frame.data(), field::kFrameLength, static_cast<std::int32_t>(frame.size()));
    base::store_le(frame.data(), field::kType, static_cast<std::uint16_t>(FrameType::kResolution));
    std::byte* out = frame.data() + begin;
    const std::size_t name_at = entry_name_at(is_v4);
    base::store_le(out, 0, is_v4 ? kEntryV4 : kEntryV6);
    base::store_le(out, kEntryFlagsAt, entry.is_own ? kEntryIsOwn : std::uint8_t{0});
    base::store_le(out, kEntryPortAt, entry.endpoint.port);
    base::store_le(out, kEntryAgeAt, entry.age_ms);
    std::memcpy(out + kEntryAddressAt, entry.endpoint.ip.bytes.data(), entry_address_length(is_v4));
    base::store_le(out, name_at - sizeof(std::uint16_t), static_cast<std::uint16_t>(entry.name.size()));
    std::ranges::copy(std::as_bytes(std::span(entry.name)), out + name_at);
}

}  // namespace fulmar::wire
