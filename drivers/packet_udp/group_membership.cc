#include "drivers/packet_udp/group_membership.h"

#include <cerrno>
#include <cstring>
#include <netinet/in.h>
#include <sys/socket.h>

#include "drivers/packet_udp/interfaces.h"

namespace fulmar::drivers {
namespace {

template <class Value>
bool set_option(int fd, int level, int name, const Value& value) {
    return ::setsockopt(fd, level, name, &value, sizeof value) == 0;
}

in_addr to_in_addr(const port::IpAddress& ip) {
    return {ip.is_v4() ? htonl(ip.to_v4()) : INADDR_ANY};
}

bool join_v4(int fd, const port::BindRequest& request) {
    const ip_mreqn membership{to_in_addr(request.local.ip), to_in_addr(request.interface), 0};
    const ip_mreq_source of_source{
        membership.imr_multiaddr, membership.imr_address, to_in_addr(request.source)};
    return (of_source.imr_sourceaddr.s_addr != INADDR_ANY
                   ? set_option(fd, IPPROTO_IP, IP_ADD_SOURCE_MEMBERSHIP, of_source)
                   : set_option(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, membership)) &&
           set_option(fd, IPPROTO_IP, IP_MULTICAST_IF, membership) &&
           set_option(fd, IPPROTO_IP, IP_MULTICAST_LOOP, 1) &&
           (request.ttl <= 0 || set_option(fd, IPPROTO_IP, IP_MULTICAST_TTL, request.ttl));
}

bool join_v6(int fd, const port::BindRequest& request) {
    ipv6_mreq membership{};
    std::memcpy(
        &membership.ipv6mr_multiaddr, request.local.ip.bytes.data(), sizeof membership.ipv6mr_multiaddr);
    if (!request.interface.is_any()) {
        membership.ipv6mr_interface = interface_index(request.interface);
    }
    const auto index = static_cast<int>(membership.ipv6mr_interface);
    return set_option(fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, membership) &&
           set_option(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, index) &&
           set_option(fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 1) &&
           (request.ttl <= 0 || set_option(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, request.ttl));
}

}  // namespace

bool set_scope(const port::BindRequest& request, SocketAddress& group) {
    if (group.any.sa_family != AF_INET6 || request.interface.is_any()) {
        return true;
    }
    group.v6.sin6_scope_id = interface_index(request.interface);
    errno = EADDRNOTAVAIL;
    return group.v6.sin6_scope_id != 0;
}

bool share_group(int fd, const port::IpAddress& group) {
    // Bound to the group's address, the socket would still hear it by interfaces where only others joined.
    return set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1) &&
           (group.is_v4() ? set_option(fd, IPPROTO_IP, IP_MULTICAST_ALL, 0)
                          : set_option(fd, IPPROTO_IPV6, IPV6_MULTICAST_ALL, 0));
}

bool join_group(int fd, const port::BindRequest& request) {
    return request.local.ip.is_v4() ? join_v4(fd, request) : join_v6(fd, request);
}

void send_to_groups(int fd, const port::BindRequest& request) {
    if (!request.local.ip.is_v4() || request.remote.valid() || request.is_for_sender) {
        return;
    }
    if (request.ttl > 0) {
        (void)set_option(fd, IPPROTO_IP, IP_MULTICAST_TTL, request.ttl);
    }
    if (request.interface.is_v4() && !request.interface.is_any()) {
        (void)set_option(fd, IPPROTO_IP, IP_MULTICAST_IF, to_in_addr(request.interface));
    }
}

void leave_group(int fd, const port::IpAddress& group, unsigned interface) {
    SocketAddress address;
    const socklen_t length = to_socket_address({group, 0}, address);
    group_req membership{};
    membership.gr_interface = interface;
    std::memcpy(&membership.gr_group, &address, length);
    (void)set_option(fd, group.is_v4() ? IPPROTO_IP : IPPROTO_IPV6, MCAST_LEAVE_GROUP, membership);
}

}  // namespace fulmar::drivers
