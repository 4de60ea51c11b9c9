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
        headers_[i].msg_hdr.msg_control = joins_ ? &controls_[i] : nullptr;
        make_ready(i);
    }
}

/// The kernel writes how long what it gave was over how much there was room for.
void RxBurst::make_ready(std::size_t buffer) {
    headers_[buffer].msg_hdr.msg_namelen = sizeof(SocketAddress);
    headers_[buffer].msg_hdr.msg_controllen = joins_ ? sizeof(Control) : 0;
}

void RxBurst::prepare(const UdpBinding& binding) const {
    const int on = 1;
    if (joins_) {
        // An older kernel refuses, and hands over each datagram by itself.
        (void)::setsockopt(binding.fd(), IPPROTO_UDP, UDP_GRO, &on, sizeof on);
    }
}

bool RxBurst::read(UdpBinding& binding, std::size_t packets_wanted) {
    if (packets_ >= packets_wanted || end_ == port::kBurstMax) {
        return false;
    }
    const std::size_t room = std::min(packets_wanted - packets_, port::kBurstMax - end_);
    const std::size_t most = binding.has_joined() ? std::min(room, kJoinedAtOnce) : room;
    const int received =
        ::recvmmsg(binding.fd(), &headers_[end_], static_cast<unsigned>(most), MSG_DONTWAIT, nullptr);
    // Nothing came, or an ICMP answer to something we sent (ECONNREFUSED and its kin), which reading clears:
    // a peer that is not there yet is no error of this socket.
    if (received < 0 && errno == ECONNREFUSED) {
        binding.is_unreachable = true;
    }
    for (int i = 0; i < received; ++i) {
        add(binding, end_);
    }
    return packets_ < packets_wanted && end_ < port::kBurstMax;
}

void RxBurst::add(UdpBinding& binding, std::size_t buffer) {
    const std::size_t length = headers_[buffer].msg_len;
    const std::size_t datagram = datagram_length(buffer);
    make_ready(buffer);
    binding.set_joined(datagram < length);
    Message& message = messages_[end_++];
    message = {.binding = &binding,
        .source = from_socket_address(addresses_[buffer]),
        .bytes = static_cast<std::byte*>(vectors_[buffer].iov_base),
        .length = length,
        .datagram = datagram};
    const std::size_t packets = datagram == 0 ? 1 : (length + datagram - 1) / datagram;
    if (datagram > payload_max_ || (headers_[buffer].msg_hdr.msg_flags & MSG_TRUNC) != 0) {
        truncated_ += packets;
        return;
    }
    message.packets = packets;
    packets_ += packets;
}

/// All datagrams of a message have this length, but for the last, which may be shorter.
std::size_t RxBurst::datagram_length(std::size_t buffer) {
    msghdr& header = headers_[buffer].msg_hdr;
    for (cmsghdr* each = CMSG_FIRSTHDR(&header); each != nullptr; each = CMSG_NXTHDR(&header, each)) {
        if (each->cmsg_level == IPPROTO_UDP && each->cmsg_type == UDP_GRO) {
            int length = 0;
            std::memcpy(&length, CMSG_DATA(each), sizeof length);
            return length > 0
                       ? std::min<std::size_t>(static_cast<std::size_t>(length), headers_[buffer].msg_len)
                       : headers_[buffer].msg_len;
        }
    }
    return headers_[buffer].msg_len;
}

std::size_t RxBurst::take(std::span<port::RxPacket> out) {
    std::size_t taken = 0;
    for (; taken < out.size() && packets_ > 0; ++taken, --packets_) {
        while (messages_[first_].packets == 0) {
            ++first_;
        }
        Message& message = messages_[first_];
        const std::size_t length = std::min(message.length, message.datagram);
        out[taken] = {.bytes = message.bytes,
            .length = static_cast<std::uint32_t>(length),
            .source = message.source,
            .binding = message.binding};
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
