/// Owns the descriptor of a kernel socket that never blocks. A call that returns false leaves errno.
/// threads: one owner.
#pragma once

#include <sys/socket.h>

#include "drivers/files/descriptor.h"
#include "drivers/packet_udp/socket_address.h"

namespace fulmar::drivers {

class KernelSocket {
  public:
    KernelSocket() = default;
    KernelSocket(int family, int protocol)
        : fd_(::socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol)) {}
    /// Opens a UDP socket of the address's family.
    explicit KernelSocket(const port::IpAddress& like) : KernelSocket(like.is_v4() ? AF_INET : AF_INET6, 0) {}

    [[nodiscard]] bool is_open() const { return fd_.is_open(); }
    [[nodiscard]] int fd() const { return fd_.get(); }

    [[nodiscard]] bool set(int level, int name, int value) const {
        return ::setsockopt(fd(), level, name, &value, sizeof value) == 0;
    }
    /// Returns 0 if the kernel does not tell.
    [[nodiscard]] int get(int level, int name) const {
        int value = 0;
        socklen_t length = sizeof value;
        return ::getsockopt(fd(), level, name, &value, &length) == 0 ? value : 0;
    }
    [[nodiscard]] bool connect(const port::Endpoint& remote) const {
        SocketAddress address;
        const socklen_t length = to_socket_address(remote, address);
        return ::connect(fd(), &address.any, length) == 0;
    }
    [[nodiscard]] port::Endpoint local() const {
        SocketAddress address{};
        socklen_t length = sizeof address;
        return ::getsockname(fd(), &address.any, &length) == 0 ? from_socket_address(address)
                                                               : port::Endpoint{};
    }

  private:
    Descriptor fd_;
};

}  // namespace fulmar::drivers
