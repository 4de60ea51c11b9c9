/// Reads sockets in bursts, and hands out the packets one by one.
///
/// A sender on this machine that has the kernel cut its packets, and many network devices, bring several
/// datagrams as one message. Sockets hand it over whole (UDP_GRO, since Linux 5.0), and it is cut here.
/// threads: one owner.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <netinet/udp.h>
#include <span>
#include <sys/socket.h>

#include "drivers/packet_udp/socket_address.h"
#include "drivers/packet_udp/udp_binding.h"
#include "port/packet_port.h"

namespace fulmar::drivers {

class RxBurst {
  public:
    /// payload_max: longer datagrams are dropped and counted.  units: bytes
    explicit RxBurst(std::size_t payload_max);

    /// A socket that is read from now on.
    void prepare(const UdpBinding& binding) const;
    /// Forgets what was handed out: those packets must not be in use any more.
    void clear() { first_ = end_ = 0; }
    /// Reads a socket, until so many packets are here. Returns whether there is room for another one's.
    bool read(Instant now, UdpBinding& binding, std::size_t packets_wanted);
    /// Packets to hand out.
    [[nodiscard]] std::size_t size() const { return packets_; }
    /// Hands out the oldest; returns how many. A packet that follows a socket's drops begins a burst.
    [[nodiscard]] std::size_t take(std::span<port::RxPacket> out);
    /// The kernel's time for a packet that was handed out, or 0.  units: ns since 1970
    [[nodiscard]] static std::int64_t received_at(const port::RxPacket& packet) {
        return static_cast<const Message*>(packet.handle)->received_at;
    }
    /// Drops what came for a socket that is closed.
    void forget(const UdpBinding& binding);

    [[nodiscard]] const std::uint64_t& truncated() const { return truncated_; }

  private:
    struct Message {
        UdpBinding* binding = nullptr;
        port::Endpoint source;
        std::byte* bytes = nullptr;
        std::size_t length = 0;    // of what was not handed out yet
        std::size_t datagram = 0;  // length of each but the last
        std::size_t packets = 0;
        std::int64_t received_at = 0;
        std::uint32_t dropped = 0;  // by its socket, just before it
    };
    union Control {
        cmsghdr header;
        std::array<std::byte,
            2 * CMSG_SPACE(sizeof(int)) + CMSG_SPACE(sizeof(timespec)) + CMSG_SPACE(sizeof(in6_pktinfo))>
            bytes;
    };

    void make_ready(std::size_t buffer);
    void add(Instant now, UdpBinding& binding, std::size_t buffer);
    static std::uint32_t read_controls(Instant now, msghdr& header, Message& message);

    const std::size_t payload_max_;
    const bool joins_;  // buffers hold as much as one message can have
    const std::size_t stride_;
    std::unique_ptr<std::byte[]> memory_;
    std::array<Message, port::kBurstMax> messages_;
    std::size_t first_ = 0;    // message that has packets to hand out
    std::size_t end_ = 0;      // behind the newest; each has the buffer of its number
    std::size_t packets_ = 0;  // in all of them
    std::uint64_t truncated_ = 0;
    std::array<mmsghdr, port::kBurstMax> headers_{};
    std::array<iovec, port::kBurstMax> vectors_{};
    std::array<SocketAddress, port::kBurstMax> addresses_{};
    std::array<Control, port::kBurstMax> controls_{};
};

}  // namespace fulmar::drivers
