// A binding follows its peer's address, and the changes of its own machine's network.
#include <cerrno>
#include <sys/socket.h>

#include "drivers/packet_udp/group_membership.h"
#include "drivers/packet_udp/socket_address.h"
#include "drivers/packet_udp/udp_binding.h"

namespace fulmar::drivers {

/// The kernel chose the socket's own address for the old peer, and forgets it with the connection; the port
/// has to stay, since receivers answer to it. Should one of the calls fail, packets name their destination,
/// as on a socket that was never connected.
void UdpBinding::move_remote(const port::Endpoint& remote) {
    if (!request_.remote.valid()) {
        return;
    }
    request_.remote = {};
    SocketAddress address{};
    address.any.sa_family = AF_UNSPEC;
    if (::connect(fd(), &address.any, sizeof address.any) != 0) {
        return;
    }
    const socklen_t length = to_socket_address({socket_.local().ip, local_.port}, address);
    (void)::bind(fd(), &address.any, length);  // EINVAL: the port was kept
    if (socket_.connect(remote)) {
        request_.remote = remote;
    }
    source_ = socket_.local().ip;
    cut_below_ = std::numeric_limits<std::size_t>::max();
}

/// Both sockets share the port for a moment, so it is never free, and no other user can take it.
bool UdpBinding::renew(Interfaces& interfaces) {
    KernelSocket fresh(request_.local.ip);
    const bool is_ready = fresh.set(SOL_SOCKET, SO_REUSEPORT, 1) &&
                          socket_.set(SOL_SOCKET, SO_REUSEPORT, 1) && configure(fresh).has_value();
    if (is_ready) {
        (void)socket_.connect(socket_.local());  // It gets no more packets, even if a forked child keeps it.
        adopt(std::move(fresh), interfaces);
    }
    (void)socket_.set(SOL_SOCKET, SO_REUSEPORT, 0);
    return is_ready;
}

/// Listing the interfaces may wait for a lock in the kernel, so most bindings do without.
bool UdpBinding::on_network_change() {
    peers_.forget_routes();
    cut_below_ = std::numeric_limits<std::size_t>::max();
    doubts_source_ = request_.remote.valid() && request_.local.ip.is_any();
    return source_.is_multicast() || request_.interface_query || is_raw();
}

bool UdpBinding::follow(Interfaces& interfaces) {
    choose_interface(interfaces);
    if (!source_.is_multicast()) {
        set_link(is_raw() ? static_cast<int>(interfaces.index_of(source_)) : 0);
        send_to_groups(fd(), request_);  // The interface may have another address or number.
        return request_.interface_query && !request_.local.ip.is_any() && request_.local.ip != source_;
    }
    const unsigned index = interfaces.index_of(request_.interface);
    if (group_index_ != 0 && (index != group_index_ || request_.interface != group_interface_)) {
        leave_group(fd(), source_, std::exchange(group_index_, 0));
    }
    return index != group_index_;
}

/// The binding keeps its address for as long as the machine has it.
void UdpBinding::choose_interface(const Interfaces& interfaces) {
    if (!request_.interface_query || !interfaces.name_of(request_.interface).empty()) {
        return;
    }
    if (const auto found = interfaces.find(*request_.interface_query)) {
        if (request_.local.ip == request_.interface) {
            request_.local.ip = *found;
        }
        request_.interface = *found;
    }
}

bool UdpBinding::check_source(Instant now) {
    heard_ = now;  // A renewal that fails is tried again after another silence.
    const KernelSocket trial(source_);
    doubts_source_ = trial.connect(request_.remote) && trial.local().ip != source_;
    return doubts_source_;
}

}  // namespace fulmar::drivers
