#include "apps/fulmar/site/hosts.h"

#include <algorithm>
#include <arpa/inet.h>
#include <cctype>
#include <fmt/format.h>

#include "config/text.h"

namespace fulmar::site {
namespace {

constexpr std::size_t kHostNameMax = 200;
constexpr int kHostPortMin = 1024;
constexpr int kHostPortMax = 65'536 - Host::kGatewayPorts - Host::kPortsInRange;

bool is_host_name(const std::string& name) {
    if (name.find_first_not_of("0123456789.") == std::string::npos) {
        in_addr address{};
        return ::inet_pton(AF_INET, name.c_str(), &address) == 1 && address.s_addr != INADDR_ANY;
    }
    const auto is_plain = [](unsigned char each) {
        return std::isalnum(each) != 0 || each == '.' || each == '-';
    };
    return name.size() <= kHostNameMax && name[0] != '-' && name[0] != '.' &&
           std::ranges::all_of(name, is_plain);
}

}  // namespace

bool is_host_folder(std::string_view name) {
    return name.starts_with("host") && name.size() > 4 &&
           std::isdigit(static_cast<unsigned char>(name[4])) != 0;
}

Result<Host> parse_host(const std::string& word) {
    const std::size_t colon = word.rfind(':');
    Host host{word.substr(0, colon)};
    if (!is_host_name(host.name)) {
        return fail(ErrorCode::kGeneric,
            config::quoted(word) +
                " is no host: give the IPv4 address or the name at which the others reach it");
    }
    if (colon != std::string::npos) {
        host.port = config::parse_int32(word.substr(colon + 1)).value_or(0);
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
        host.name = config::to_lower(host.name);
        if (std::ranges::count(hosts, host.name, &Host::name) > 0) {
            return fail(ErrorCode::kGeneric,
                host.name +
                    " is given twice: each member needs its own host; `fulmar dev --size 3` runs three on one");
        }
        hosts.push_back(std::move(host));
    }
    return hosts;
}

}  // namespace fulmar::site
