#include "drivers/packet_udp/tx_burst.h"

#include <algorithm>
#include <cerrno>

namespace fulmar::drivers {
namespace {

/// The kernel takes 64; some versions count the headers as well.
constexpr std::size_t kDatagramsMax = 48;
/// The longest payload of a packet, as which the whole message travels.
constexpr std::size_t kJoinedMax = 65'000;
/// So many destinations may take turns and still have their packets joined.
constexpr std::size_t kDestinationsJoined = 8;

bool is_full(int error) {
    return error == EAGAIN || error == EWOULDBLOCK || error == ENOBUFS || error == ENOMEM;
}

/// The kernel does not cut this message: a datagram is too long for the path, or the device computes no
/// checksums.
bool cannot_cut(int error) {
    return error == EINVAL || error == EMSGSIZE || error == EIO;
}

/// Returns what sendmmsg does. A single datagram takes the cheaper call, which has no headers to copy.
int send_messages(int fd, std::span<mmsghdr> messages) {
    const msghdr& first = messages.front().msg_hdr;
    if (messages.size() > 1 || first.msg_iovlen > 1) {
        return ::sendmmsg(fd, messages.data(), static_cast<unsigned>(messages.size()), MSG_DONTWAIT);
    }
    const ssize_t sent = ::sendto(fd, first.msg_iov->iov_base, first.msg_iov->iov_len, MSG_DONTWAIT,
        static_cast<const sockaddr*>(first.msg_name), first.msg_namelen);
    return sent < 0 ? -1 : 1;
}

}  // namespace

TxBurst::TxBurst() {
    for (Control& control : controls_) {
        control.header.cmsg_level = IPPROTO_UDP;
        control.header.cmsg_type = UDP_SEGMENT;
        control.header.cmsg_len = CMSG_LEN(sizeof(std::uint16_t));
    }
}

/// The message that the packet goes with; a new one where it fits none.
std::size_t TxBurst::message_for(
    std::span<const port::TxPacket> packets, std::size_t packet, const UdpBinding& binding) {
    const port::TxPacket& added = packets[packet];
    if (binding.cuts(added.destination, added.length)) {
        for (std::size_t back = 1; back <= std::min(count_, kDestinationsJoined); ++back) {
            const Message& message = messages_[count_ - back];
            if (packets[message.first].destination != added.destination) {
                continue;
            }
            if (message.last == message.datagram && added.length <= message.datagram && added.length > 0 &&
                message.packets < kDatagramsMax && message.bytes + added.length <= kJoinedMax) {
                return count_ - back;
            }
            break;  // packets of one destination keep their order
        }
    }
    messages_[count_] = {.first = packet, .datagram = added.length};
    return count_++;
}

std::size_t TxBurst::gather(std::span<const port::TxPacket> packets, const UdpBinding& binding) {
    count_ = 0;
    std::size_t total = 0;
    for (; total < std::min(packets.size(), port::kBurstMax) && packets[total].binding == &binding; ++total) {
        const std::size_t at = message_for(packets, total, binding);
        message_of_[total] = static_cast<std::uint8_t>(at);
        Message& message = messages_[at];
        ++message.packets;
        message.bytes += packets[total].length;
        message.last = packets[total].length;
    }
    std::size_t vector = 0;
    for (std::size_t i = 0; i < count_; ++i) {
        messages_[i].vector = vector;
        prepare(packets[messages_[i].first], i, binding);
        vector += messages_[i].packets;
    }
    for (std::size_t i = 0; i < total; ++i) {
        auto& header = headers_[message_of_[i]].msg_hdr;
        header.msg_iov[header.msg_iovlen++] = {const_cast<std::byte*>(packets[i].bytes), packets[i].length};
    }
    return total;
}

void TxBurst::prepare(const port::TxPacket& first, std::size_t message, const UdpBinding& binding) {
    auto& header = headers_[message].msg_hdr;
    header.msg_iov = &vectors_[messages_[message].vector];
    header.msg_iovlen = 0;
    if (first.destination == binding.remote()) {
        header.msg_name = nullptr;  // connected: the kernel keeps the route
        header.msg_namelen = 0;
    } else {
        header.msg_name = &addresses_[message];
        header.msg_namelen = to_socket_address(first.destination, addresses_[message]);
    }
    header.msg_control = nullptr;
    header.msg_controllen = 0;
    if (messages_[message].packets > 1) {
        const auto datagram = static_cast<std::uint16_t>(messages_[message].datagram);
        std::memcpy(CMSG_DATA(&controls_[message].header), &datagram, sizeof datagram);
        header.msg_control = &controls_[message];
        header.msg_controllen = sizeof(Control);
    }
}

TxBurst::Sent TxBurst::send(std::span<const port::TxPacket> packets) {
    auto& binding = *static_cast<UdpBinding*>(packets.front().binding);
    const std::size_t total = gather(packets, binding);
    Sent sent;
    std::size_t next = 0;
    bool retried = false;
    while (next < count_) {
        const int taken = send_messages(binding.fd(), std::span(headers_).subspan(next, count_ - next));
        if (taken > 0) {
            for (const std::size_t end = next + static_cast<std::size_t>(taken); next < end; ++next) {
                sent.packets += messages_[next].packets;
                sent.bytes += messages_[next].bytes;
            }
            retried = false;
            continue;
        }
        if (is_full(errno)) {
            sent.taken = messages_[next].first;
            sent.is_full = true;
            return sent;
        }
        if (errno == EINTR || (errno == ECONNREFUSED && !retried)) {
            // An earlier packet was answered by "port unreachable"; the report stands in for this one's
            // turn and is gone now.
            retried = errno == ECONNREFUSED;
            binding.is_unreachable = binding.is_unreachable || retried;
            continue;
        }
        if (messages_[next].packets > 1 && cannot_cut(errno)) {
            binding.cut_only_below(messages_[next].datagram);
            send_singly(binding.fd(), next, sent);
        } else {
            sent.errors += messages_[next].packets;
        }
        ++next;
        retried = false;
    }
    sent.taken = total;
    return sent;
}

/// A datagram that finds no room here is lost, and the stream repairs it as any other loss.
void TxBurst::send_singly(int fd, std::size_t message, Sent& sent) {
    msghdr header = headers_[message].msg_hdr;
    header.msg_control = nullptr;
    header.msg_controllen = 0;
    header.msg_iovlen = 1;
    for (std::size_t i = 0; i < messages_[message].packets; ++i, ++header.msg_iov) {
        if (::sendmsg(fd, &header, MSG_DONTWAIT) < 0) {
            ++sent.errors;
        } else {
            ++sent.packets;
            sent.bytes += header.msg_iov->iov_len;
        }
    }
}

}  // namespace fulmar::drivers
