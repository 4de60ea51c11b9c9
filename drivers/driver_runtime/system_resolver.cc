#include "drivers/driver_runtime/system_resolver.h"

#include <algorithm>
#include <cstring>
#include <map>
#include <mutex>
#include <netdb.h>
#include <sys/socket.h>
#include <system_error>
#include <thread>
#include <utility>

#include "drivers/packet_udp/interfaces.h"
#include "drivers/packet_udp/socket_address.h"
#include "drivers/workers/start_thread.h"

namespace fulmar::drivers {
namespace {

struct FreeAddressInfo {
    void operator()(addrinfo* list) const { ::freeaddrinfo(list); }
};

port::IpAddress address_of(const addrinfo& info) {
    SocketAddress address{};
    std::memcpy(&address, info.ai_addr, std::min<std::size_t>(info.ai_addrlen, sizeof address));
    return from_socket_address(address).ip;
}

/// A name server that does not answer holds a thread for tens of seconds, so this is more than the names that
/// a host's clients ask for at a time.
constexpr std::size_t kLookUpsMax = 64;

/// IPv4 addresses come first.
Result<port::Addresses> look_up(const std::string& host) {
    addrinfo hints{};
    hints.ai_family = AF_UNSPEC;
    hints.ai_socktype = SOCK_DGRAM;
    addrinfo* list = nullptr;
    const int code = ::getaddrinfo(host.c_str(), nullptr, &hints, &list);
    const std::unique_ptr<addrinfo, FreeAddressInfo> owned(code == 0 ? list : nullptr);
    if (code != 0) {
        return fail(
            ErrorCode::kUnknownHost, "Unable to resolve host '" + host + "': " + ::gai_strerror(code));
    }
    port::Addresses found;
    for (const int family : {AF_INET, AF_INET6}) {
        for (const addrinfo* info = list; info != nullptr; info = info->ai_next) {
            if (info->ai_family == family) {
                found.push_back(address_of(*info));
            }
        }
    }
    if (found.empty()) {
        return fail(ErrorCode::kUnknownHost, "'" + host + "' has neither an IPv4 nor an IPv6 address");
    }
    return found;
}

}  // namespace

struct SystemResolver::LookUps {
    using Answer = std::optional<Result<port::Addresses>>;

    std::mutex mutex;
    std::map<std::string, Answer> answers;  ///< by host; nothing while its thread runs

    void finish(const std::string& host) {
        auto found = look_up(host);
        const std::lock_guard lock(mutex);
        answers.insert_or_assign(host, std::move(found));
    }
};

SystemResolver::SystemResolver() : look_ups_(std::make_shared<LookUps>()) {}
SystemResolver::~SystemResolver() = default;

Result<port::IpAddress> SystemResolver::resolve(const std::string& host) {
    FULMAR_TRY(found, look_up(host));
    return found.front();
}

std::optional<Result<port::Addresses>> SystemResolver::ask(const std::string& host) {
    const std::lock_guard lock(look_ups_->mutex);
    auto& answers = look_ups_->answers;
    if (const auto known = answers.find(host); known != answers.end()) {
        LookUps::Answer answer = known->second;
        if (answer) {
            answers.erase(known);
        }
        return answer;
    }
    if (answers.size() < kLookUpsMax) {
        try {
            start_thread([look_ups = look_ups_, host] { look_ups->finish(host); }).detach();
            answers.emplace(host, std::nullopt);
        } catch (const std::system_error&) {
            return std::nullopt;  // The system has no thread to give at the moment.
        }
    }
    return std::nullopt;
}

Result<port::IpAddress> SystemResolver::find_interface(const port::InterfaceQuery& query) {
    return drivers::find_interface(query);
}

}  // namespace fulmar::drivers
