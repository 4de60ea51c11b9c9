/// An IPv4 address and a UDP port, as the reserved value of a raw channel's message holds them.
/// threads: values, no sharing.
#pragma once

#include <cstdint>

namespace fulmar {

/// The address in a raw channel's message. A received message has its sender's. A publication without an
/// `endpoint` sends to the offered one.
struct RawAddress {
    std::uint32_t ip = 0;    ///< in host byte order: 10.0.0.1 is 0x0A000001
    std::uint16_t port = 0;  ///< in host byte order

    bool operator==(const RawAddress&) const = default;

    /// Reads the address from Header::reserved_value().
    [[nodiscard]] static constexpr RawAddress of(std::int64_t reserved_value) {
        return {static_cast<std::uint32_t>(reserved_value >> 16), static_cast<std::uint16_t>(reserved_value)};
    }
    /// The value to offer with a message for this address.
    [[nodiscard]] constexpr std::int64_t reserved_value() const { return std::int64_t{ip} << 16 | port; }
};

}  // namespace fulmar
