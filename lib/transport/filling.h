/// Gives the datagrams of a burst one length, so that the kernel takes them together (lib/decisions/0031).
/// The sender appends zeros, and the receiver stops at a frame length of zero. Other receivers reject such
/// datagrams, so each status message says what its receiver takes.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <span>

#include "port/packet_port.h"
#include "wire/frame.h"

namespace fulmar::transport {

class NetworkPublication;

// Flags of a status message.
inline constexpr std::uint8_t kSmTakesZeros = 0x02;
inline constexpr std::uint8_t kSmHasSocket = 0x04;
inline constexpr std::uint8_t kSmOffers = kSmTakesZeros | kSmHasSocket;

/// Splits the packets into runs, and sets the zeros of all but the last one in each. Zeros add at most a
/// quarter to a run.
void plan_zeros(std::span<port::TxPacket> packets);

/// Takes the offer of zeros from a message whose receiver is over half its window behind. Zeros save the
/// sender's time, which is not what holds that stream up, and on a full link they would lengthen the queue.
/// Loopback has no link, so its offers stay.
void decline_zeros_if_behind(
    wire::StatusMessage& message, const port::Endpoint& source, const NetworkPublication& publication);

/// Fits a packet to a receiver whose last status message had these flags.
inline void fit_to_offers(port::TxPacket& packet, std::uint8_t flags) {
    packet.zeros = (flags & kSmTakesZeros) != 0 ? packet.zeros : std::uint16_t{0};
    packet.is_to_socket = (flags & kSmHasSocket) != 0;
}

}  // namespace fulmar::transport
