#include "pmd_glue/xdp_sockets.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstring>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace fulmar::pmd_glue {
namespace {

constexpr std::chrono::milliseconds kOwnerTimeout{400};

struct Name {
    sockaddr_un address{};
    socklen_t length = 0;

    /// One that begins with a zero is no file, and belongs to the network namespace.
    explicit Name(const std::string& interface_name) {
        const auto name = ("fulmar-af_xdp-" + interface_name).substr(0, sizeof address.sun_path - 1);
        address.sun_family = AF_UNIX;
        std::memcpy(address.sun_path + 1, name.data(), name.size());
        length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
    }
    [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address); }
};

/// Returns false when that did not happen in time. A connection that nobody accepts ends with its listener.
bool await_end_of_owner(const Name& name, std::chrono::milliseconds timeout) {
    const int connection = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    pollfd end{connection, 0, 0};
    const bool has_ended = ::connect(connection, name.get(), name.length) != 0
                               ? errno == ECONNREFUSED
                               : ::poll(&end, 1, static_cast<int>(timeout.count())) == 1;
    ::close(connection);
    return has_ended;
}

}  // namespace

Result<XdpClaim> XdpClaim::take(const std::string& interface_name) {
    using Clock = std::chrono::steady_clock;
    XdpClaim claim;
    claim.fd_ = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const Name name(interface_name);
    const auto end = Clock::now() + kOwnerTimeout;
    while (::bind(claim.fd_, name.get(), name.length) != 0) {
        const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(end - Clock::now());
        if (left.count() <= 0 || !await_end_of_owner(name, left)) {
            ::close(std::exchange(claim.fd_, -1));
            return fail(ErrorCode::kGeneric,
                fmt::format("af_xdp:{}: another driver has this interface: stop it, or choose another one",
                    interface_name));
        }
    }
    ::listen(claim.fd_, SOMAXCONN);
    return claim;
}

XdpClaim::~XdpClaim() {
    if (fd_ >= 0) {
        ::close(fd_);
    }
}

}  // namespace fulmar::pmd_glue
