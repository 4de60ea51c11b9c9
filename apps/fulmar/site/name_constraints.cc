#include "apps/fulmar/site/name_constraints.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <bit>
#include <string_view>

#include "config/text.h"

namespace fulmar::site {
namespace {

constexpr int kSubnetBits4 = 24;
constexpr int kSubnetBits6 = 64;

Network network_of(const std::string& bytes, int prefix) {
    Network network{bytes, bytes};
    for (std::size_t at = 0; at < bytes.size(); ++at, prefix -= 8) {
        network.mask[at] = static_cast<char>(0xff00 >> std::clamp(prefix, 0, 8));
        network.address[at] = static_cast<char>(bytes[at] & network.mask[at]);
    }
    return network;
}

std::vector<Network> private_ranges() {
    const auto range = [](const char* first, int prefix) { return network_of(address_bytes(first), prefix); };
    return {range("10.0.0.0", 8), range("172.16.0.0", 12), range("192.168.0.0", 16), range("100.64.0.0", 10),
        range("127.0.0.0", 8), range("169.254.0.0", 16), range("fc00::", 7), range("fe80::", 10),
        range("::1", 128)};
}

bool lies_in_domain(const std::string& name, std::string_view domain) {
    return domain.empty() || name == domain ||
           name.ends_with(domain.starts_with('.') ? std::string(domain) : "." + std::string(domain));
}

/// Returns whether strangers get names in it too. It knows the countries' usual second levels and the large
/// providers, and is no copy of the Public Suffix List.
bool is_public_suffix(const std::string& domain) {
    constexpr std::array kSecondLevels{"ac", "biz", "co", "com", "edu", "go", "gob", "gov", "info", "ltd",
        "me", "mil", "ne", "net", "or", "org", "plc"};
    constexpr std::array kProviders{"amazonaws.com", "cloudapp.azure.com", "cloudapp.net", "ddns.net",
        "duckdns.org", "dyndns.org", "github.io", "googleusercontent.com", "linodeusercontent.com", "nip.io",
        "ovh.net", "sslip.io", "your-server.de"};
    const std::size_t dot = domain.find('.');
    return dot == std::string::npos ||
           (domain.size() - dot == std::string_view(".uk").size() &&
               std::ranges::count(kSecondLevels, domain.substr(0, dot)) > 0) ||
           std::ranges::any_of(kProviders, [&](const char* each) { return lies_in_domain(domain, each); });
}

}  // namespace

std::string address_bytes(const std::string& text) {
    std::array<char, sizeof(in6_addr)> bytes{};
    const std::size_t length = ::inet_pton(AF_INET, text.c_str(), bytes.data()) == 1    ? sizeof(in_addr)
                               : ::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1 ? sizeof(in6_addr)
                                                                                        : 0;
    return {bytes.data(), length};
}

std::string address_text(const std::string& bytes) {
    if (bytes.size() != sizeof(in_addr) && bytes.size() != sizeof(in6_addr)) {
        return "";
    }
    std::array<char, INET6_ADDRSTRLEN> text{};
    return ::inet_ntop(
        bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
}

std::optional<std::string> certified_form(const std::string& host) {
    if (const std::string bytes = address_bytes(host); !bytes.empty()) {
        return address_text(bytes);
    }
    const std::string name = config::to_lower(host.substr(0, host.size() - (host.ends_with('.') ? 1 : 0)));
    const bool is_name =
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string::npos &&
        ("." + name + ".").find("..") == std::string::npos;
    return is_name ? std::optional(name) : std::nullopt;
}

bool Network::contains(const std::string& bytes) const {
    bool is_inside = bytes.size() == address.size();
    for (std::size_t at = 0; is_inside && at < bytes.size(); ++at) {
        is_inside = ((bytes[at] ^ address[at]) & mask[at]) == 0;
    }
    return is_inside;
}

bool Subtrees::contains(const std::string& host) const {
    const std::string bytes = address_bytes(host);
    return bytes.empty()
               ? std::ranges::any_of(domains, [&](const auto& each) { return lies_in_domain(host, each); })
               : std::ranges::any_of(networks, [&](const Network& each) { return each.contains(bytes); });
}

void NameConstraints::permit_around(const std::string& host) {
    if (const std::string bytes = address_bytes(host); !bytes.empty()) {
        const std::vector<Network> ranges = private_ranges();
        const auto range =
            std::ranges::find_if(ranges, [&](const Network& each) { return each.contains(bytes); });
        permitted.networks.insert(
            range != ranges.end()
                ? *range
                : network_of(bytes, bytes.size() == sizeof(in_addr) ? kSubnetBits4 : kSubnetBits6));
    } else if (const auto name = certified_form(host)) {
        const std::string parent = name->substr(name->find('.') + 1);
        permitted.domains.insert(is_public_suffix(parent) ? *name : parent);
    }
}

void NameConstraints::permit_private_ranges() {
    const std::vector<Network> ranges = private_ranges();
    permitted.networks.insert(ranges.begin(), ranges.end());
}

void NameConstraints::exclude_the_rest() {
    for (const std::size_t length : {sizeof(in_addr), sizeof(in6_addr)}) {
        if (std::ranges::none_of(
                permitted.networks, [&](const Network& each) { return each.address.size() == length; })) {
            excluded.networks.insert(network_of(std::string(length, '\0'), 0));
        }
    }
    for (const std::string& domain : permitted.domains) {
        const std::string below = "." + domain;
        // An exclusion would outweigh a permitted domain below it.
        if (domain.find_first_of(".0123456789-_") == std::string::npos &&
            std::ranges::none_of(
                permitted.domains, [&](const auto& each) { return each.ends_with(below); })) {
            excluded.domains.insert(below);
        }
    }
}

bool NameConstraints::permits(const std::string& host) const {
    const bool is_open = address_bytes(host).empty() ? permitted.domains.empty() : permitted.networks.empty();
    return (is_open || permitted.contains(host)) && !excluded.contains(host);
}

std::vector<std::string> NameConstraints::words() const {
    std::vector<std::string> all(permitted.domains.begin(), permitted.domains.end());
    for (const Network& network : permitted.networks) {
        int prefix = 0;
        for (const char each : network.mask) {
            prefix += std::popcount(static_cast<unsigned char>(each));
        }
        all.push_back(address_text(network.address) + "/" + std::to_string(prefix));
    }
    if (!all.empty() && permitted.domains.empty()) {
        all.emplace_back("any name");
    }
    if (!all.empty() && permitted.networks.empty() && excluded.networks.empty()) {
        all.emplace_back("any address");
    }
    return all;
}

}  // namespace fulmar::site
