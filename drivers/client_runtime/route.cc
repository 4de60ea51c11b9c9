#include "fulmar/route.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <deque>
#include <future>
#include <map>
#include <memory>
#include <netdb.h>
#include <optional>
#include <random>
#include <sys/socket.h>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

#include "client/hosts.h"
#include "client/requested.h"
#include "config/call_tag.h"
#include "drivers/client_runtime/route_search.h"
#include "drivers/workers/start_thread.h"
#include "fulmar/idle.h"
#include "port/endpoint.h"

namespace fulmar {
namespace {

/// The driver opens its endpoint for this stream, to which nobody subscribes.
constexpr std::int32_t kProbeStreamId = 7107;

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
    std::string_view host = client::host_of(endpoint);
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
std::optional<std::string> driver_address(const ExclusivePublication& probe) {
    for (const std::string& address : probe.local_socket_addresses()) {
        if (const std::string_view host = client::host_of(address); host != "0.0.0.0" && host != "[::]") {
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

/// Tries one endpoint after the other: first it asks the kernel, then the media driver. An endpoint whose
/// name server is slow goes to the end of the line.
class RouteSearch final : public connecting::EndpointSearch {
  public:
    RouteSearch(Client& client, std::string_view endpoints, bool may_block)
        : client_(client),
          may_block_(may_block),
          why_{ErrorCode::kInvalidChannel,
              "'" + std::string(endpoints) + "' is not id=host:port,id=host:port"} {
        while (!endpoints.empty()) {
            if (const std::string_view endpoint = take_endpoint(endpoints); is_host_and_port(endpoint)) {
                endpoints_.emplace_back(endpoint);
            }
        }
    }

    Result<std::optional<std::string>> poll() override {
        using Found = std::optional<std::string>;
        for (; !endpoints_.empty(); endpoints_.pop_front()) {
            const std::string& endpoint = endpoints_.front();
            if (!by_kernel_) {
                by_kernel_ = ask_kernel(endpoint);
                if (!by_kernel_) {
                    if (std::chrono::steady_clock::now() >= lookups_[endpoint].slow_from) {
                        std::rotate(endpoints_.begin(), endpoints_.begin() + 1, endpoints_.end());
                    }
                    return Found();
                }
                if (*by_kernel_ && (*by_kernel_)->starts_with("127.")) {
                    return Found("localhost:0");
                }
                // If the driver refuses the probe, the kernel's answer counts.
                (void)probe_.ask(
                    client_, "aeron:udp?endpoint=" + endpoint + "|term-length=64k|linger=0", kProbeStreamId);
            }
            (void)probe_.look();
            if (probe_.is_asked() && probe_ == nullptr) {
                return Found();
            }
            const Found by_driver = probe_ == nullptr ? std::nullopt : driver_address(*probe_.take());
            const Result<std::string> by_kernel = *std::exchange(by_kernel_, std::nullopt);
            if (by_driver || by_kernel) {
                return Found((by_driver ? *by_driver : *by_kernel) + ":0");
            }
            why_ = {ErrorCode::kUnknownHost, "no address of this machine reaches " + endpoint + ": " +
                                                 by_kernel.error().message +
                                                 "; check the name and the route, or give the channel"};
        }
        return Unexpected{why_};
    }

  private:
    struct Lookup {
        std::future<Result<std::string>> result;
        std::chrono::steady_clock::time_point slow_from;
    };

    /// Returns nothing while a name is being looked up.
    std::optional<Result<std::string>> ask_kernel(const std::string& endpoint) {
        if (client::host_of(endpoint) == "localhost") {
            return Result<std::string>(std::string("127.0.0.1"));
        }
        if ((may_block_ && endpoints_.size() == 1 && lookups_.empty()) || port::parse_endpoint(endpoint)) {
            return kernel_address(endpoint);
        }
        Lookup& known = lookups_[endpoint];
        if (!known.result.valid()) {
            // A name server may take minutes, and a lookup cannot be cancelled, so the thread is detached.
            std::packaged_task<Result<std::string>()> task([endpoint] { return kernel_address(endpoint); });
            auto lookup = task.get_future();
            try {
                drivers::start_thread(std::move(task)).detach();
            } catch (const std::system_error& error) {
                return Result<std::string>(fail(ErrorCode::kGeneric, error.what()));
            }
            known = {std::move(lookup), std::chrono::steady_clock::now() + std::chrono::milliseconds(50)};
        }
        if (known.result.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
            return std::nullopt;
        }
        return known.result.get();
    }

    Client& client_;
    bool may_block_;
    Error why_;
    std::deque<std::string> endpoints_;  ///< The first is being tried.
    std::map<std::string, Lookup> lookups_;
    std::optional<Result<std::string>> by_kernel_;  ///< empty until the kernel has answered or failed
    client::Requested<ExclusivePublication> probe_;
};

}  // namespace

std::unique_ptr<connecting::EndpointSearch> drivers::search_route(
    Client& client, std::string_view endpoints) {
    return std::make_unique<RouteSearch>(client, endpoints, /*may_block=*/false);
}

std::string drivers::with_new_call_tag(const std::string& channel) {
    std::random_device device;
    return channel + config::call_tag_parameter(
                         config::make_call_tag(std::uniform_int_distribution<std::uint64_t>()(device)));
}

Result<std::string> drivers::channel_for_members(Client& client, std::string_view members) {
    FULMAR_TRY(channel, channel_reaching(client, members));
    return channel == kLocalChannel ? channel : with_new_call_tag(channel);
}

Result<std::string> channel_reaching(Client& client, std::string_view endpoints) {
    FULMAR_TRY_VOID(client.check_may_wait());
    RouteSearch search(client, endpoints, /*may_block=*/true);
    BackoffIdle idle;
    for (;;) {
        FULMAR_TRY(endpoint, search.poll());
        if (endpoint) {
            return "aeron:udp?endpoint=" + *endpoint;
        }
        if (!client.wait_step()) {
            idle.idle(0);
        }
    }
}

}  // namespace fulmar
