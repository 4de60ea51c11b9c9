/// The frames of link aggregation: LACP's, and markers.
/// threads: values and pure functions.  source: IEEE 802.1AX, as DPDK's rte_eth_bond_8023ad.h lays them out.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "wire/slow_protocols.h"

namespace fulmar::net {

inline constexpr std::size_t kSlowFrameLength = 124;
using SlowFrame = std::array<std::byte, kSlowFrameLength>;

/// One end of a link.
struct LacpEnd {
    static constexpr std::uint8_t kActive = 0x01;
    static constexpr std::uint8_t kShortTimeout = 0x02;
    static constexpr std::uint8_t kAggregates = 0x04;
    static constexpr std::uint8_t kInSync = 0x08;
    static constexpr std::uint8_t kCollects = 0x10;
    static constexpr std::uint8_t kDistributes = 0x20;
    static constexpr std::uint8_t kDefaulted = 0x40;

    /// Links may be bonded if their ends agree in this.
    struct Group {
        std::uint16_t system_priority = 0;
        wire::MacAddress system;
        std::uint16_t key = 0;
        bool operator==(const Group&) const = default;
    };
    Group group;
    std::uint16_t port_priority = 0;
    std::uint16_t port = 0;
    std::uint8_t state = 0;

    [[nodiscard]] bool has(std::uint8_t bit) const { return (state & bit) != 0; }
    bool operator==(const LacpEnd&) const = default;
};

struct LacpMessage {
    LacpEnd actor;    ///< its sender
    LacpEnd partner;  ///< the other end, as the sender knows it
    bool operator==(const LacpMessage&) const = default;
};

/// `frame` has the type wire::kEtherTypeSlow, as below.
[[nodiscard]] std::optional<LacpMessage> parse_lacp(std::span<const std::byte> frame);
[[nodiscard]] SlowFrame write_lacp(const LacpMessage& message, const wire::MacAddress& source);
/// Returns nothing if the frame is no marker.
[[nodiscard]] std::optional<SlowFrame> answer_marker(
    std::span<const std::byte> frame, const wire::MacAddress& source);

}  // namespace fulmar::net
