// Finds out whether a path takes long frames. A switch drops them without a word, so only an answer shows
// that.
#include <chrono>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <vector>

#include "apps/fulmar/site/machine/probes.h"
#include "drivers/files/descriptor.h"
#include "drivers/packet_udp/socket_address.h"

namespace fulmar::site {
namespace {

/// An echo's header is as long as that of UDP, and sealing adds 24 bytes.
constexpr std::size_t kShortEcho = 8;
constexpr std::size_t kLongEcho = kShortEcho + kLongFrame + 24;
constexpr int kEchoAttempts = 3;
constexpr std::chrono::milliseconds kEchoWait{300};

/// source: raw(7). A socket gets all ICMP from its peer, and for IPv4 with the IP header.
bool awaits_echo(int socket, bool is_v4, std::size_t echo_length) {
    std::vector<std::uint8_t> packet(2 * kLongEcho);
    const auto end = std::chrono::steady_clock::now() + kEchoWait;
    pollfd readable{socket, POLLIN, 0};
    while (std::chrono::steady_clock::now() < end && ::poll(&readable, 1, kEchoWait.count()) > 0) {
        const ssize_t length = ::recv(socket, packet.data(), packet.size(), MSG_DONTWAIT);
        const std::size_t header = is_v4 ? std::size_t{4} * (packet[0] & 0x0FU) : 0;
        if (length == static_cast<ssize_t>(header + echo_length) &&
            packet[header] == (is_v4 ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY)) {
            return true;
        }
    }
    return false;
}

bool is_echoed(const port::IpAddress& ip, std::size_t echo_length, bool may_fragment) {
    const bool is_v4 = ip.is_v4();
    const drivers::Descriptor raw(is_v4 ? ::socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMP)
                                        : ::socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6));
    const auto set = [&](int level, int name, int value) {
        return ::setsockopt(raw.get(), level, name, &value, sizeof value) == 0;
    };
    drivers::SocketAddress peer;
    const socklen_t length = drivers::to_socket_address({ip, 0}, peer);
    if (!(may_fragment || (is_v4 ? set(IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DO)
                                 : set(IPPROTO_IPV6, IPV6_DONTFRAG, 1))) ||
        ::connect(raw.get(), &peer.any, length) != 0) {
        return false;
    }
    // All else is zero, so the checksum is the complement of the type's word. The kernel computes that of
    // IPv6.
    std::vector<std::uint8_t> echo(echo_length);
    echo.at(0) = is_v4 ? ICMP_ECHO : ICMP6_ECHO_REQUEST;
    echo.at(2) = UINT8_MAX - ICMP_ECHO;
    echo.at(3) = UINT8_MAX;
    for (int i = 0; i < kEchoAttempts; ++i) {
        if (::send(raw.get(), echo.data(), echo.size(), 0) < 0) {
            break;
        }
        if (awaits_echo(raw.get(), is_v4, echo_length)) {
            return true;
        }
    }
    return false;
}

}  // namespace

LongFrames probe_path(const std::string& ip_address) {
    const std::optional<port::IpAddress> ip = port::parse_ip(ip_address);
    if (!ip || !is_echoed(*ip, kShortEcho, true)) {
        return LongFrames::kUnsure;
    }
    if (is_echoed(*ip, kLongEcho, false)) {
        return LongFrames::kPass;
    }
    return is_echoed(*ip, kLongEcho, true) ? LongFrames::kUnsure : LongFrames::kAreLost;
}

}  // namespace fulmar::site
