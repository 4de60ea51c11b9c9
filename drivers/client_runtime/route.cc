#include "fulmar/route.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <netdb.h>
#include <optional>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>

namespace fulmar {
namespace {

/// The driver opens its endpoint for this stream, to which nobody subscribes.
constexpr std::int32_t kProbeStreamId = 7107;

/// `host` or `[host]` of `host:port`.
std::string_view host_of(std::string_view endpoint) {
    return endpoint.substr(0, endpoint.rfind(':'));
}

/// Connecting a datagram socket makes the kernel choose a source address, and sends nothing.
Result<std::string> source_towards(const addrinfo& target) {
    sockaddr_storage source{};
    socklen_t length = sizeof source;
    auto* const address = reinterpret_cast<sockaddr*>(&source);
    const int fd = ::socket(target.ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const bool has_route = fd >= 0 && ::connect(fd, target.ai_addr, target.ai_addrlen) == 0 &&
                           ::getsockname(fd, address, &length) == 0;
    const int error = errno;
    if (fd >= 0) {
        (void)::close(fd);
    }
    std::array<char, NI_MAXHOST> host{};
    if (!has_route ||
        ::getnameinfo(address, length, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) != 0) {
        return fail(ErrorCode::kUnknownHost, std::generic_category().message(error));
    }
    return target.ai_family == AF_INET6 ? "[" + std::string(host.data()) + "]" : std::string(host.data());
}

/// The kernel's answer. IPv4 comes first, as it does for the driver.
Result<std::string> kernel_address(std::string_view endpoint) {
    std::string_view host = host_of(endpoint);
    if (host.starts_with('[') && host.ends_with(']')) {
        host = host.substr(1, host.size() - 2);
    }
    addrinfo hints{};
    hints.ai_socktype = SOCK_DGRAM;
    hints.ai_flags = AI_NUMERICSERV;
    addrinfo* found = nullptr;
    const std::string port(endpoint.substr(endpoint.rfind(':') + 1));
    if (const int error = ::getaddrinfo(std::string(host).c_str(), port.c_str(), &hints, &found);
        error != 0) {
        return fail(ErrorCode::kUnknownHost, ::gai_strerror(error));
    }
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, &::freeaddrinfo);
    const addrinfo* target = found;
    while (target != nullptr && target->ai_family != AF_INET) {
        target = target->ai_next;
    }
    return source_towards(target != nullptr ? *target : *found);
}

/// A port that bypasses the kernel has an address of its own, which only the driver knows. A driver on
/// sockets binds all addresses, and nothing is returned.
std::optional<std::string> driver_address(Client& client, std::string_view endpoint) {
    const auto probe = client.add_exclusive_publication(
        "aeron:udp?endpoint=" + std::string(endpoint) + "|term-length=64k|linger=0", kProbeStreamId);
    if (!probe) {
        return std::nullopt;
    }
    for (const std::string& address : (*probe)->local_socket_addresses()) {
        if (const std::string_view host = host_of(address); host != "0.0.0.0" && host != "[::]") {
            return std::string(host);
        }
    }
    return std::nullopt;
}

bool is_host_and_port(std::string_view endpoint) {
    const std::size_t colon = endpoint.rfind(':');
    return colon != std::string_view::npos && colon > 0 && colon + 1 < endpoint.size() &&
           endpoint.find_first_not_of("0123456789", colon + 1) == std::string_view::npos;
}

/// Takes the first entry off a list, and returns it without its id and blanks.
std::string_view take_endpoint(std::string_view& endpoints) {
    std::string_view entry = endpoints.substr(0, endpoints.find(','));
    endpoints.remove_prefix(std::min(entry.size() + 1, endpoints.size()));
    entry.remove_prefix(entry.find('=') + 1);
    entry.remove_prefix(std::min(entry.find_first_not_of(' '), entry.size()));
    return entry.substr(0, entry.find(' '));
}

}  // namespace

Result<std::string> channel_reaching(Client& client, std::string_view endpoints) {
    Error why{
        ErrorCode::kInvalidChannel, "'" + std::string(endpoints) + "' is not id=host:port,id=host:port"};
    while (!endpoints.empty()) {
        const std::string_view endpoint = take_endpoint(endpoints);
        if (!is_host_and_port(endpoint)) {
            continue;
        }
        const Result<std::string> by_kernel = kernel_address(endpoint);
        if (by_kernel && by_kernel->starts_with("127.")) {
            return std::string(kLocalChannel);
        }
        if (const auto by_driver = driver_address(client, endpoint); by_driver || by_kernel) {
            return "aeron:udp?endpoint=" + (by_driver ? *by_driver : *by_kernel) + ":0";
        }
        why = {ErrorCode::kUnknownHost, "no address of this machine reaches " + std::string(endpoint) + ": " +
                                            by_kernel.error().message +
                                            "; check the name and the route, or give the channel"};
    }
    return Unexpected{std::move(why)};
}

}  // namespace fulmar
