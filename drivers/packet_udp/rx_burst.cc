#include "drivers/packet_udp/rx_burst.h"

#include <algorithm>
#include <cerrno>

#include "base/bytes.h"

namespace fulmar::drivers {
namespace {

/// More than a packet of IPv4 or IPv6 can carry, and so more than one message.
constexpr std::size_t kMessageMax = 65'536;
/// The kernel joins datagrams until they are as long as a packet: with shorter buffers some would be cut off.
constexpr std::size_t kJoinedFrom = 65'000;
/// Messages read at once from a socket that joins: each may have as many packets as a burst.
constexpr std::size_t kJoinedAtOnce = 2;

/// Buffers an exact power of two apart would fall into the same cache sets; an odd number of lines
/// between them spreads the front of each, where small datagrams live.
constexpr std::size_t stride_for(std::size_t length) {
    constexpr std::size_t kSkewBytes = 23 * base::kCacheLineBytes;
    return base::align_up(length, base::kCacheLineBytes) + kSkewBytes;
}

template <class T>
T control_value(const cmsghdr& control) {
    T value;
    std::memcpy(&value, CMSG_DATA(&control), sizeof value);
    return value;
}

/// Returns the address of ours that a packet came to, or the any-address if the control message is another.
port::IpAddress own_address_in(const cmsghdr& control) {
    SocketAddress own{};
    if (control.cmsg_level == IPPROTO_IP && control.cmsg_type == IP_PKTINFO) {
        own.v4.sin_family = AF_INET;
        own.v4.sin_addr = control_value<in_pktinfo>(control).ipi_spec_dst;
    } else if (control.cmsg_level == IPPROTO_IPV6 && control.cmsg_type == IPV6_PKTINFO) {
        const auto info = control_value<in6_pktinfo>(control);
        own.v6.sin6_family = AF_INET6;
        own.v6.sin6_addr = info.ipi6_addr;
        own.v6.sin6_scope_id = info.ipi6_ifindex;
    }
    return from_socket_address(own).ip;
}

}  // namespace

RxBurst::RxBurst(std::size_t payload_max)
    : payload_max_(payload_max),
      joins_(payload_max >= kJoinedFrom),
      stride_(stride_for(joins_ ? kMessageMax : payload_max)),
      // Not zeroed: pages of a long buffer that no datagram ever reaches are never touched.
      memory_(std::make_unique_for_overwrite<std::byte[]>(stride_ * port::kBurstMax)) {
    for (std::size_t i = 0; i < port::kBurstMax; ++i) {
        vectors_[i] = {memory_.get() + i * stride_, joins_ ? kMessageMax : payload_max};
        headers_[i].msg_hdr.msg_iov = &vectors_[i];
        headers_[i].msg_hdr.msg_iovlen = 1;
        headers_[i].msg_hdr.msg_name = &addresses_[i];
        headers_[i].msg_hdr.msg_control = &controls_[i];
        make_ready(i);
    }
}

/// The kernel writes how long what it gave was over how much there was room for.
void RxBurst::make_ready(std::size_t buffer) {
    headers_[buffer].msg_hdr.msg_namelen = sizeof(SocketAddress);
    headers_[buffer].msg_hdr.msg_controllen = sizeof(Control);
}

void RxBurst::prepare(const UdpBinding& binding) const {
    const int on = 1;
    // The kernel counts a joined message that it drops as one datagram.
    if (joins_ && !binding.is_raw()) {
        // An older kernel refuses, and hands over each datagram by itself.
        (void)::setsockopt(binding.fd(), IPPROTO_UDP, UDP_GRO, &on, sizeof on);
    }
}

bool RxBurst::read(Instant now, UdpBinding& binding, std::size_t packets_wanted) {
    if (packets_ >= packets_wanted || end_ == port::kBurstMax) {
        return false;
    }
    const std::size_t room = std::min(packets_wanted - packets_, port::kBurstMax - end_);
    const std::size_t most = binding.has_joined() ? std::min(room, kJoinedAtOnce) : room;
    const int fd = binding.retired().is_open() ? binding.retired().fd() : binding.fd();
    const int received = ::recvmmsg(fd, &headers_[end_], static_cast<unsigned>(most), MSG_DONTWAIT, nullptr);
    // Nothing came, or an ICMP answer to something we sent (ECONNREFUSED and its kin), which reading clears:
    // a peer that is not there yet is no error of this socket.
    if (received < 0 && errno == ECONNREFUSED) {
        binding.is_unreachable = true;
    }
    for (int i = 0; i < received; ++i) {
        add(now, binding, end_);
    }
    return packets_ < packets_wanted && end_ < port::kBurstMax;
}

void RxBurst::add(Instant now, UdpBinding& binding, std::size_t buffer) {
    const std::size_t length = headers_[buffer].msg_len;
    Message& message = messages_[end_++];
    message = {.binding = &binding,
        .source = from_socket_address(addresses_[buffer]),
        .bytes = static_cast<std::byte*>(vectors_[buffer].iov_base),
        .length = length,
        .datagram = length};
    const std::uint32_t drops = read_controls(now, headers_[buffer].msg_hdr, message);
    make_ready(buffer);
    const std::size_t datagram = message.datagram;
    binding.set_joined(datagram < length);
    binding.on_heard(now);
    const std::size_t packets = datagram == 0 ? 1 : (length + datagram - 1) / datagram;
    if (datagram > payload_max_ || (headers_[buffer].msg_hdr.msg_flags & MSG_TRUNC) != 0) {
        truncated_ += packets;
        binding.count_too_long(packets);
        return;
    }
    message.dropped = drops != 0 ? binding.count_drops(drops) : 0;
    message.packets = packets;
    packets_ += packets;
}

/// Returns the socket's total of drops when it queued the message. The kernel leaves a total of 0 out.
std::uint32_t RxBurst::read_controls(Instant now, msghdr& header, Message& message) {
    std::uint32_t drops = 0;
    for (cmsghdr* each = CMSG_FIRSTHDR(&header); each != nullptr; each = CMSG_NXTHDR(&header, each)) {
        if (each->cmsg_level == IPPROTO_UDP && each->cmsg_type == UDP_GRO) {
            if (const int length = control_value<int>(*each); length > 0) {
                message.datagram = std::min(static_cast<std::size_t>(length), message.length);
            }
        } else if (each->cmsg_level == SOL_SOCKET && each->cmsg_type == SCM_TIMESTAMPNS) {
            const auto stamp = control_value<timespec>(*each);
            message.received_at = seconds(stamp.tv_sec).ns + stamp.tv_nsec;
        } else if (each->cmsg_level == SOL_SOCKET && each->cmsg_type == SO_RXQ_OVFL) {
            drops = control_value<std::uint32_t>(*each);
        } else if (const port::IpAddress own = own_address_in(*each); !own.is_any() && !own.is_multicast()) {
            SocketPeer& peer = message.binding->peers().at(now, message.source);
            peer.own = own;
            peer.own_until = now + SocketPeer::kOwnAddressLife;
            if (message.binding->is_raw()) {
                message.binding->set_link(control_value<in_pktinfo>(*each).ipi_ifindex);
            }
        }
    }
    return drops;
}

std::size_t RxBurst::take(std::span<port::RxPacket> out) {
    std::size_t taken = 0;
    for (; taken < out.size() && packets_ > 0; ++taken, --packets_) {
        while (messages_[first_].packets == 0) {
            ++first_;
        }
        Message& message = messages_[first_];
        if (message.dropped != 0) [[unlikely]] {
            if (taken > 0) {
                break;
            }
            message.binding->dropped += std::exchange(message.dropped, 0);
        }
        const std::size_t length = std::min(message.length, message.datagram);
        out[taken] = {.bytes = message.bytes,
            .length = static_cast<std::uint32_t>(length),
            .source = message.source,
            .binding = message.binding,
            .handle = &message};
        message.bytes += length;
        message.length -= length;
        --message.packets;
    }
    return taken;
}

void RxBurst::forget(const UdpBinding& binding) {
    for (std::size_t i = first_; i < end_; ++i) {
        if (messages_[i].binding == &binding) {
            packets_ -= std::exchange(messages_[i].packets, 0);
        }
    }
}

}  // namespace fulmar::drivers
