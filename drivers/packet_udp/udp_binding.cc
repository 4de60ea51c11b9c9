#include "drivers/packet_udp/udp_binding.h"

#include <array>
#include <cerrno>
#include <linux/sock_diag.h>
#include <poll.h>
#include <string>
#include <system_error>
#include <utility>

#include "drivers/packet_udp/group_membership.h"
#include "drivers/packet_udp/interfaces.h"
#include "drivers/packet_udp/socket_address.h"
#include "drivers/port_owner/port_owner.h"

namespace fulmar::drivers {

namespace {

using Family = port::IpAddress::Family;

/// The system's own words, which tools search for, and how to mend it.
Unexpected<Error> fail_errno(const char* what, const port::Endpoint& endpoint, int error) {
    const auto text = std::string("cannot ") + what + " UDP " + port::to_string(endpoint) + ": " +
                      std::generic_category().message(error);
    switch (error) {
        case EADDRINUSE: {
            const std::string owner = port_owner("udp", endpoint.port);
            return fail(ErrorCode::kGeneric, text + (owner.empty() ? " (see ss -lunp)" : " by " + owner) +
                                                 "; stop its owner or choose another port");
        }
        case EADDRNOTAVAIL:
            return fail(ErrorCode::kInvalidChannel,
                text + "; it belongs to no interface of this machine (see ip addr)");
        case EMFILE: return fail(ErrorCode::kGeneric, text + "; raise the driver's `ulimit -n`");
        case EACCES:
        case EPERM: return fail(ErrorCode::kGeneric, text + "; ports below 1024 need CAP_NET_BIND_SERVICE");
        case ENETUNREACH:
        case EHOSTUNREACH: return fail(ErrorCode::kInvalidChannel, text + " (see ip route)");
        default: return fail(ErrorCode::kGeneric, text);
    }
}

Unexpected<Error> fail_join(const port::BindRequest& request, int error) {
    const auto by = request.interface.is_any() ? std::string() : " by " + port::to_string(request.interface);
    const auto text = "cannot join the group " + port::to_string(request.local.ip) + by + ": ";
    if (error == ENODEV || error == EADDRNOTAVAIL) {
        return fail(ErrorCode::kInvalidChannel,
            text + "no such interface; name one that is up by interface= (see ip addr)");
    }
    if (error == ENOBUFS) {
        return fail(ErrorCode::kGeneric, text + "too many groups (see net.ipv4.igmp_max_memberships)");
    }
    return fail(ErrorCode::kGeneric, text + std::generic_category().message(error));
}

bool set_options(const KernelSocket& socket, const port::BindRequest& request) {
    const port::IpAddress& ip = request.local.ip;
    const auto set = [&](int name, int value) { return value <= 0 || socket.set(SOL_SOCKET, name, value); };
    const auto set_ip = [&](int v4, int v6, int value) {
        return value <= 0 ||
               (ip.is_v4() ? socket.set(IPPROTO_IP, v4, value) : socket.set(IPPROTO_IPV6, v6, value));
    };
    const bool has_many_addresses = ip.is_any() && !request.remote.valid();
    // The kernel clamps buffer lengths to net.core.[rw]mem_max without an error; who cares reads them back.
    return (ip.is_v4() || socket.set(IPPROTO_IPV6, IPV6_V6ONLY, 1)) &&
           set(SO_RCVBUF, request.rcvbuf_length) && set(SO_SNDBUF, request.sndbuf_length) &&
           set(SO_RXQ_OVFL, request.is_raw ? 1 : 0) && set(SO_TIMESTAMPNS, request.is_timed ? 1 : 0) &&
           set_ip(IP_TOS, IPV6_TCLASS, request.tos) &&
           set_ip(IP_PKTINFO, IPV6_RECVPKTINFO, has_many_addresses ? 1 : 0) &&
           (ip.is_multicast() ? share_group(socket.fd(), ip)
                              : set_ip(IP_TTL, IPV6_UNICAST_HOPS, request.ttl));
}

/// A request without a local address follows its remote, else IPv4.
port::Endpoint local_of(const port::BindRequest& request) {
    auto local = request.local;
    if (!local.valid()) {
        local.ip.family = request.remote.valid() ? request.remote.ip.family : Family::kV4;
    }
    return local;
}

}  // namespace

Result<std::unique_ptr<UdpBinding>> UdpBinding::create(const port::BindRequest& request) {
    const auto local = local_of(request);
    if (request.remote.valid() && request.remote.ip.family != local.ip.family) {
        return fail(ErrorCode::kInvalidChannel,
            "local and remote addresses are of different families: " + port::to_string(local) + " and " +
                port::to_string(request.remote));
    }
    KernelSocket socket(local.ip);
    if (!socket.is_open()) {
        return fail_errno("open", local, errno);
    }
    auto binding = std::unique_ptr<UdpBinding>(new UdpBinding(request));
    binding->request_.local = local;
    binding->rcvbuf_length_default_ = socket.get(SOL_SOCKET, SO_RCVBUF);
    binding->sndbuf_length_default_ = socket.get(SOL_SOCKET, SO_SNDBUF);
    FULMAR_TRY_VOID(binding->configure(socket));
    binding->local_ = socket.local();
    if (!binding->local_.valid()) {
        return fail_errno("examine", local, errno);
    }
    binding->request_.local.port = binding->local_.port;
    binding->rcvbuf_length_ = socket.get(SOL_SOCKET, SO_RCVBUF);
    binding->sndbuf_length_ = socket.get(SOL_SOCKET, SO_SNDBUF);
    Interfaces interfaces;
    // A group whose channel names no interface must not move to another network later.
    if (auto& query = binding->request_.interface_query;
        query && query->name.empty() && query->prefix_length == 0) {
        query->name = interfaces.name_of(request.interface);
    }
    binding->adopt(std::move(socket), interfaces);
    return binding;
}

Status UdpBinding::configure(const KernelSocket& socket) const {
    const port::Endpoint& local = request_.local;
    if (!set_options(socket, request_)) {
        return fail_errno("set options of", local, errno);
    }
    SocketAddress address;
    const auto length = to_socket_address(local, address);
    if (local.ip.is_multicast() && !set_scope(request_, address)) {
        return fail_join(request_, errno);
    }
    if (::bind(socket.fd(), &address.any, length) != 0) {
        return fail_errno("bind", local, errno);
    }
    if (local.ip.is_multicast() && !join_group(socket.fd(), request_)) {
        return fail_join(request_, errno);
    }
    if (!local.ip.is_multicast()) {
        send_to_groups(socket.fd(), request_);
    }
    if (request_.remote.valid() && !socket.connect(request_.remote)) {
        return fail_errno("connect", request_.remote, errno);
    }
    return Done{};
}

/// A virtual interface hands a message over before it is cut, which a reader of raw packets cannot take.
bool UdpBinding::is_cut_on_way(Instant now, const port::Endpoint& destination) {
    constexpr std::uint8_t kLoopback = 127;
    const port::IpAddress& ip = destination.ip;
    if (ip == source_ || (ip.is_v4() && ip.bytes[0] == kLoopback)) {
        return true;
    }
    SocketPeer& peer = peers_.at(now, destination);
    if (!peer.is_by_device) {
        peer.is_by_device =
            is_device_or_loopback(Routing::next_hop(now < peer.own_until ? peer.own : source_, ip).interface);
    }
    return *peer.is_by_device;
}

/// The total wraps around. A datagram that was queued during look_for_drops() may have an older one.
std::uint32_t UdpBinding::count_drops(std::uint32_t total) {
    return static_cast<std::int32_t>(total - drops_) > 0 ? total - std::exchange(drops_, total) : 0;
}

/// The socket is found empty after its total was read, so all those drops are before the next datagram.
void UdpBinding::look_for_drops() {
    std::array<std::uint32_t, SK_MEMINFO_VARS> memory{};
    socklen_t length = sizeof memory;
    pollfd read{retired_.is_open() ? retired_.fd() : fd(), POLLIN, 0};
    if (is_raw() && ::getsockopt(read.fd, SOL_SOCKET, SO_MEMINFO, memory.data(), &length) == 0 &&
        memory[SK_MEMINFO_DROPS] != drops_ && ::poll(&read, 1, 0) == 0) {
        dropped += count_drops(memory[SK_MEMINFO_DROPS]);
    }
}

void UdpBinding::close_retired() {
    look_for_drops();
    retired_ = {};
    drops_ = 0;
}

void UdpBinding::on_link(int interface, bool is_up) {
    if (interface == link_ && std::exchange(is_link_up_, is_up) && !is_up) {
        base::count(outages_);
    }
}

void UdpBinding::adopt(KernelSocket socket, Interfaces& interfaces) {
    retired_ = std::exchange(socket_, std::move(socket));
    source_ = socket_.local().ip;
    group_interface_ = request_.interface;
    group_index_ = source_.is_multicast() ? interfaces.index_of(group_interface_) : 0;
    if (is_raw()) {
        set_link(static_cast<int>(source_.is_multicast() ? group_index_ : interfaces.index_of(source_)));
    }
    peers_.on_new_socket();
}

}  // namespace fulmar::drivers
