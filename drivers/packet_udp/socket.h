/// Owns the descriptor of a kernel socket that never blocks. A call that returns false leaves errno.
/// threads: one owner.
#pragma once

#include <sys/socket.h>
#include <unistd.h>
#include <utility>

#include "drivers/packet_udp/socket_address.h"

namespace fulmar::drivers {

class KernelSocket {
  public:
    KernelSocket() = default;
    KernelSocket(int family, int protocol)
        : fd_(::socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol)) {}
    /// Opens a UDP socket of the address's family.
    explicit KernelSocket(const port::IpAddress& like) : KernelSocket(like.is_v4() ? AF_INET : AF_INET6, 0) {}
    KernelSocket(KernelSocket&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
    KernelSocket& operator=(KernelSocket&& other) noexcept {
        std::swap(fd_, other.fd_);
        return *this;
    }
    ~KernelSocket() {
        if (is_open()) {
            (void)::close(fd_);
        }
    }

    [[nodiscard]] bool is_open() const { return fd_ >= 0; }
    [[nodiscard]] int fd() const { return fd_; }

    [[nodiscard]] bool set(int level, int name, int value) const {
        return ::setsockopt(fd_, level, name, &value, sizeof value) == 0;
    }
    /// Returns 0 if the kernel does not tell.
    [[nodiscard]] int get(int level, int name) const {
        int value = 0;
        socklen_t length = sizeof value;
        return ::getsockopt(fd_, level, name, &value, &length) == 0 ? value : 0;
    }
    [[nodiscard]] bool connect(const port::Endpoint& remote) const {
        SocketAddress address;
        const socklen_t length = to_socket_address(remote, address);
        return ::connect(fd_, &address.any, length) == 0;
    }
    [[nodiscard]] port::Endpoint local() const {
        SocketAddress address{};
        socklen_t length = sizeof address;
        return ::getsockname(fd_, &address.any, &length) == 0 ? from_socket_address(address)
                                                              : port::Endpoint{};
    }

  private:
    int fd_ = -1;
};

}  // namespace fulmar::drivers
