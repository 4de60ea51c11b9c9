/// Packets of one socket, as the messages of one system call.
///
/// Most of what a datagram costs is its way through the kernel. So packets of one length for one destination
/// go as one message, which the kernel cuts into datagrams at the end of that way (UDP_SEGMENT, since
/// Linux 4.18).
/// threads: one owner.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <netinet/udp.h>
#include <span>
#include <sys/socket.h>

#include "drivers/packet_udp/send_failures.h"
#include "drivers/packet_udp/socket_address.h"
#include "drivers/packet_udp/udp_binding.h"
#include "port/packet_port.h"

namespace fulmar::drivers {

class TxBurst {
  public:
    struct Sent {
        std::size_t taken = 0;  ///< packets from the front: sent, dropped, or refused for good
        bool is_full = false;   ///< the next one found no room
        std::uint64_t packets = 0;
        std::uint64_t bytes = 0;
        std::uint64_t errors = 0;   ///< packets that the kernel refused for good
        std::uint64_t dropped = 0;  ///< packets for machines that are off
    };

    /// Sends the packets from the front that have the first one's socket, up to kBurstMax. What finds no room
    /// is not taken.
    [[nodiscard]] Sent send(Instant now, std::span<const port::TxPacket> packets);

    [[nodiscard]] SendFailures& failures() { return failures_; }
    [[nodiscard]] const SendFailures& failures() const { return failures_; }

  private:
    /// One destination's packets, of one length; the last may be shorter.
    struct Message {
        std::size_t first = 0;  // packet
        std::size_t packets = 0;
        std::size_t bytes = 0;     // with the zeros between the packets
        std::size_t datagram = 0;  // length of each but the last
        std::size_t last = 0;      // length of the last, if it gets its zeros
        std::size_t vector = 0;    // where its pieces begin in vectors_
    };
    union Control {
        cmsghdr header;
        std::array<std::byte, CMSG_SPACE(sizeof(std::uint16_t)) + CMSG_SPACE(sizeof(in6_pktinfo))> bytes;
    };

    [[nodiscard]] std::size_t gather(
        Instant now, std::span<const port::TxPacket> packets, UdpBinding& binding);
    [[nodiscard]] std::size_t message_for(
        Instant now, std::span<const port::TxPacket> packets, std::size_t packet, UdpBinding& binding);
    void prepare(Instant now, const port::TxPacket& first, std::size_t message, UdpBinding& binding);
    void on_refused(Instant now, const port::TxPacket& first, std::size_t message, Sent& sent);
    [[nodiscard]] int send_singly(int fd, std::size_t message, Sent& sent);

    std::array<Message, port::kBurstMax> messages_;
    std::size_t count_ = 0;
    std::array<std::uint8_t, port::kBurstMax> message_of_;  // by packet
    std::array<mmsghdr, port::kBurstMax> headers_{};
    std::array<iovec, 2 * port::kBurstMax> vectors_{};  // for packets and their zeros
    std::array<SocketAddress, port::kBurstMax> addresses_{};
    std::array<Control, port::kBurstMax> controls_{};
    SendFailures failures_;
};

}  // namespace fulmar::drivers
