#include "drivers/packet_udp/tx_burst.h"

#include <algorithm>
#include <cerrno>

namespace fulmar::drivers {
namespace {

/// The kernel takes 64; some versions count the headers as well.
constexpr std::size_t kDatagramsMax = 48;
/// The longest payload of a packet, as which the whole message travels.
constexpr std::size_t kJoinedMax = 65'000;
/// Stands for the message of a packet that goes with none.
constexpr std::uint8_t kDropped = UINT8_MAX;
constexpr std::array<std::byte, kJoinedMax> kZeros{};

/// A socket that is not full takes a message of any length. A long one would defeat a small `so-sndbuf`.
std::size_t joined_max(const UdpBinding& binding) {
    return std::min(kJoinedMax, static_cast<std::size_t>(binding.sndbuf_length() / 2));
}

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
    if (messages.size() > 1 || first.msg_iovlen > 1 || first.msg_controllen > 0) {
        return ::sendmmsg(fd, messages.data(), static_cast<unsigned>(messages.size()), MSG_DONTWAIT);
    }
    const ssize_t sent = ::sendto(fd, first.msg_iov->iov_base, first.msg_iov->iov_len, MSG_DONTWAIT,
        static_cast<const sockaddr*>(first.msg_name), first.msg_namelen);
    return sent < 0 ? -1 : 1;
}

template <class T>
void add_control(msghdr& header, int level, int type, const T& value) {
    std::byte* end = static_cast<std::byte*>(header.msg_control) + header.msg_controllen;
    cmsghdr control{};
    control.cmsg_level = level;
    control.cmsg_type = type;
    control.cmsg_len = CMSG_LEN(sizeof value);
    std::memcpy(end, &control, sizeof control);
    std::memcpy(end + CMSG_LEN(0), &value, sizeof value);
    header.msg_controllen += CMSG_SPACE(sizeof value);
}

void send_from(msghdr& header, const port::IpAddress& own) {
    SocketAddress address;
    (void)to_socket_address({own, 0}, address);
    if (own.is_v4()) {
        add_control(header, IPPROTO_IP, IP_PKTINFO, in_pktinfo{0, address.v4.sin_addr, {}});
    } else {
        add_control(header, IPPROTO_IPV6, IPV6_PKTINFO, in6_pktinfo{address.v6.sin6_addr, own.scope});
    }
}

}  // namespace

/// The message that the packet goes with; a new one where it fits none.
std::size_t TxBurst::message_for(
    Instant now, std::span<const port::TxPacket> packets, std::size_t packet, UdpBinding& binding) {
    const port::TxPacket& added = packets[packet];
    const std::size_t filled = added.length + added.zeros;
    if (count_ > 0 && packets[messages_[count_ - 1].first].destination == added.destination) {
        const Message& message = messages_[count_ - 1];
        if (message.last == message.datagram && filled <= message.datagram && added.length > 0 &&
            message.packets < kDatagramsMax &&
            message.packets * message.datagram + added.length <= joined_max(binding) &&
            binding.cuts(now, added, message.datagram)) {
            return count_ - 1;
        }
    }
    messages_[count_] = {.first = packet, .datagram = filled};
    return count_++;
}

std::size_t TxBurst::gather(Instant now, std::span<const port::TxPacket> packets, UdpBinding& binding) {
    count_ = 0;
    std::size_t total = 0;
    for (; total < std::min(packets.size(), port::kBurstMax) && packets[total].binding == &binding; ++total) {
        if (!binding.peers()
                 .at(now, packets[total].destination)
                 .admit(packets[total].length, binding.is_raw())) {
            message_of_[total] = kDropped;
            continue;
        }
        const std::size_t at = message_for(now, packets, total, binding);
        message_of_[total] = static_cast<std::uint8_t>(at);
        Message& message = messages_[at];
        message.bytes = message.packets++ * message.datagram + packets[total].length;
        message.last = packets[total].length + packets[total].zeros;
    }
    std::size_t vector = 0;
    for (std::size_t i = 0; i < count_; ++i) {
        messages_[i].vector = vector;
        prepare(now, packets[messages_[i].first], i, binding);
        vector += 2 * messages_[i].packets;
    }
    for (std::size_t i = 0; i < total; ++i) {
        if (message_of_[i] == kDropped) {
            continue;
        }
        auto& header = headers_[message_of_[i]].msg_hdr;
        const std::size_t datagram = messages_[message_of_[i]].datagram;
        if (const std::size_t before =
                header.msg_iovlen > 0 ? header.msg_iov[header.msg_iovlen - 1].iov_len : datagram;
            before < datagram) {
            header.msg_iov[header.msg_iovlen++] = {const_cast<std::byte*>(kZeros.data()), datagram - before};
        }
        header.msg_iov[header.msg_iovlen++] = {const_cast<std::byte*>(packets[i].bytes), packets[i].length};
    }
    return total;
}

void TxBurst::prepare(Instant now, const port::TxPacket& first, std::size_t message, UdpBinding& binding) {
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
    header.msg_control = &controls_[message];
    header.msg_controllen = 0;
    if (const SocketPeer& peer = binding.peers().at(now, first.destination); now < peer.own_until) {
        send_from(header, peer.own);
    }
    if (messages_[message].packets > 1) {
        add_control(
            header, IPPROTO_UDP, UDP_SEGMENT, static_cast<std::uint16_t>(messages_[message].datagram));
    }
}

TxBurst::Sent TxBurst::send(Instant now, std::span<const port::TxPacket> packets) {
    auto& binding = *static_cast<UdpBinding*>(packets.front().binding);
    Sent sent{.taken = gather(now, packets, binding)};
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
            break;
        }
        if (errno == EINTR || (errno == ECONNREFUSED && !retried)) {
            // An earlier packet was answered by "port unreachable"; the report stands in for this one's
            // turn and is gone now.
            retried = errno == ECONNREFUSED;
            binding.is_unreachable = binding.is_unreachable || retried;
            continue;
        }
        on_refused(now, packets[messages_[next].first], next, sent);
        ++next;
        retried = false;
    }
    sent.dropped =
        static_cast<std::uint64_t>(std::count(message_of_.data(), message_of_.data() + sent.taken, kDropped));
    return sent;
}

void TxBurst::on_refused(Instant now, const port::TxPacket& first, std::size_t message, Sent& sent) {
    int error = errno;
    auto& binding = *static_cast<UdpBinding*>(first.binding);
    if (messages_[message].packets > 1 && cannot_cut(error)) {
        error = send_singly(binding.fd(), message, sent);
        if (error == 0) {
            binding.cut_only_below(messages_[message].datagram);
        }
    } else {
        sent.errors += messages_[message].packets;
    }
    if (error != 0 && error != ECONNREFUSED && !is_full(error) && !binding.is_tentative()) {
        SocketPeer& peer = binding.peers().at(now, first.destination);
        if (error == ENETUNREACH || error == EINVAL) {
            peer.own_until = {};  // The machine may have lost that address.
        }
        failures_.note(now, peer, {error, first.destination});
    }
}

/// A datagram that finds no room here is lost, and the stream repairs it as any other loss. Returns the first
/// datagram's error, or 0.
int TxBurst::send_singly(int fd, std::size_t message, Sent& sent) {
    int error = 0;
    msghdr header = headers_[message].msg_hdr;
    header.msg_controllen -= CMSG_SPACE(sizeof(std::uint16_t));  // UDP_SEGMENT comes last.
    header.msg_iovlen = 1;
    for (std::size_t i = 0; i < messages_[message].packets; ++i, ++header.msg_iov) {
        header.msg_iov += header.msg_iov->iov_base == kZeros.data() ? 1 : 0;
        if (::sendmsg(fd, &header, MSG_DONTWAIT) < 0) {
            error = i == 0 ? errno : error;
            ++sent.errors;
        } else {
            ++sent.packets;
            sent.bytes += header.msg_iov->iov_len;
        }
    }
    return error;
}

}  // namespace fulmar::drivers
