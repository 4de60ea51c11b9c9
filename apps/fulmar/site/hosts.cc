#include "apps/fulmar/site/hosts.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <bit>
#include <cctype>
#include <fmt/format.h>

#include "config/text.h"
#include "port/endpoint.h"

namespace fulmar::site {
namespace {

constexpr std::size_t kHostNameMax = 200;
constexpr int kHostPortMin = 1024;
constexpr int kHostPortMax = 65'536 - Host::kGatewayPorts - Host::kPortsInRange;

bool is_host_name(const std::string& name) {
    if (name.find(':') != std::string::npos) {
        in6_addr address{};
        return ::inet_pton(AF_INET6, name.c_str(), &address) == 1 && !IN6_IS_ADDR_UNSPECIFIED(&address) &&
               !IN6_IS_ADDR_MULTICAST(&address);
    }
    if (name.find_first_not_of("0123456789.") == std::string::npos) {
        in_addr address{};
        return ::inet_pton(AF_INET, name.c_str(), &address) == 1 && address.s_addr != INADDR_ANY &&
               !IN_MULTICAST(ntohl(address.s_addr));
    }
    const auto is_plain = [](unsigned char each) {
        return std::isalnum(each) != 0 || each == '.' || each == '-';
    };
    return name.size() <= kHostNameMax && name[0] != '-' && name[0] != '.' &&
           std::ranges::all_of(name, is_plain);
}

/// Two spellings of one host give the same.
std::string usual_spelling(const std::string& name) {
    in6_addr address{};
    std::array<char, INET6_ADDRSTRLEN> text{};
    return ::inet_pton(AF_INET6, name.c_str(), &address) == 1
               ? ::inet_ntop(AF_INET6, &address, text.data(), text.size())
               : name.substr(0, name.size() - (name.ends_with('.') ? 1 : 0));
}

}  // namespace

bool is_loopback(const std::string& host) {
    return host == "::1" || host == "localhost" ||
           (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos);
}

std::string endpoint(const std::string& host, int port) {
    return host.find(':') == std::string::npos ? fmt::format("{}:{}", host, port)
                                               : fmt::format("[{}]:{}", host, port);
}

std::string host_in(const std::string& endpoint) {
    return endpoint.starts_with('[') ? endpoint.substr(1, endpoint.find(']') - 1)
                                     : endpoint.substr(0, endpoint.rfind(':'));
}

std::string host_folder(int id) {
    return fmt::format("host{}", id);
}

bool is_host_folder(std::string_view name) {
    return name.starts_with("host") && name.size() > 4 &&
           std::isdigit(static_cast<unsigned char>(name[4])) != 0;
}

Result<Host> parse_host(const std::string& word) {
    const bool is_bare = !word.starts_with('[') && std::ranges::count(word, ':') != 1;
    Host host{config::to_lower(is_bare ? word : host_in(word))};
    const std::string rest =
        word.substr(std::min(word.size(), host.name.size() + (word.starts_with('[') ? 2 : 0)));
    if (!is_host_name(host.name) || (word.starts_with('[') && word.find(']') == std::string::npos)) {
        return fail(ErrorCode::kGeneric,
            config::quoted(word) +
                " is no host: give the IP address or the name at which the others reach it");
    }
    if (!rest.empty()) {
        host.port = rest.starts_with(':') ? config::parse_int32(rest.substr(1)).value_or(0) : 0;
    }
    if (host.port < kHostPortMin || host.port > kHostPortMax) {
        return fail(ErrorCode::kGeneric, fmt::format("{} has no usable port: give one from {} to {}",
                                             config::quoted(word), kHostPortMin, kHostPortMax));
    }
    return host;
}

Result<std::vector<Host>> parse_hosts(const std::vector<std::string>& words) {
    if (words.size() != 1 && words.size() != 3 && words.size() != 5) {
        return fail(ErrorCode::kGeneric,
            fmt::format("{} hosts are given: give 1, 3 or 5, which bear 0, 1 or 2 failures", words.size()));
    }
    std::vector<Host> hosts;
    for (const std::string& word : words) {
        FULMAR_TRY(host, parse_host(word));
        if (!hosts.empty() && is_loopback(host.name) != is_loopback(hosts.front().name)) {
            return fail(ErrorCode::kGeneric,
                "one host is loopback and another is not, so they cannot reach each other: give each its address in the network");
        }
        if (std::ranges::any_of(hosts,
                [&](const Host& other) { return usual_spelling(other.name) == usual_spelling(host.name); })) {
            return fail(ErrorCode::kGeneric,
                host.name +
                    " is given twice: each member needs its own host; `fulmar dev --size 3` runs three on one");
        }
        hosts.push_back(std::move(host));
    }
    return hosts;
}

Status check_machine(const std::string& machine) {
    const auto is_plain = [](unsigned char each) {
        return std::isalnum(each) != 0 ||
               std::string_view(".@_-:").find(static_cast<char>(each)) != std::string_view::npos;
    };
    if (machine.starts_with('-') || host_of_machine(machine).empty() ||
        !std::ranges::all_of(machine, is_plain)) {
        return fail(ErrorCode::kGeneric,
            config::quoted(machine) +
                " is no machine: a machine is a host's name or address, which USER@ may precede");
    }
    return Done{};
}

std::string host_of_machine(const std::string& machine) {
    return config::to_lower(machine.substr(machine.rfind('@') + 1));
}

int common_bits(const std::string& one, const std::string& other) {
    const auto a = port::parse_ip(one);
    const auto b = port::parse_ip(other);
    return a && b && a->is_v4() && b->is_v4() ? std::countl_zero(a->to_v4() ^ b->to_v4()) : -1;
}

}  // namespace fulmar::site
