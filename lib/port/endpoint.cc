#include "port/endpoint.h"

#include <arpa/inet.h>

#include "base/parse.h"

namespace fulmar::port {
namespace {

/// A whole string of decimal digits up to `max`, without leading zeros: 010 is ten to some and eight to
/// others, so it is refused.
std::optional<std::uint32_t> parse_decimal(std::string_view text, std::uint32_t max) {
    const auto value = base::parse<std::uint32_t>(text);
    return value <= max && (text.size() == 1 || !text.starts_with('0')) ? value : std::nullopt;
}

}  // namespace

std::optional<IpAddress> parse_ip(std::string_view text) {
    const bool is_v6 = text.contains(':');
    const std::size_t percent = text.find('%');
    IpAddress address;
    address.family = is_v6 ? IpAddress::Family::kV6 : IpAddress::Family::kV4;
    if (text.contains('\0') || ::inet_pton(is_v6 ? AF_INET6 : AF_INET,
                                   std::string(text.substr(0, percent)).c_str(), address.bytes.data()) != 1) {
        return std::nullopt;
    }
    if (percent != std::string_view::npos) {
        address.scope = parse_decimal(text.substr(percent + 1), INT32_MAX).value_or(0);
        if (!is_v6 || address.scope == 0 || !address.is_link_local()) {
            return std::nullopt;
        }
    }
    return address;
}

std::optional<Endpoint> parse_endpoint(std::string_view text) {
    const std::size_t colon = text.rfind(':');
    if (colon == std::string_view::npos) {
        return std::nullopt;
    }
    std::string_view host = text.substr(0, colon);
    const auto port = parse_decimal(text.substr(colon + 1), 65535);
    const bool bracketed = host.size() >= 2 && host.front() == '[' && host.back() == ']';
    if (bracketed) {
        host = host.substr(1, host.size() - 2);
    }
    const auto ip = parse_ip(host);
    if (!port || !ip || ip->is_v4() == bracketed) {
        return std::nullopt;
    }
    return Endpoint{*ip, static_cast<std::uint16_t>(*port)};
}

bool prefix_matches(const IpAddress& a, const IpAddress& b, int length) {
    if (a.family != b.family) {
        return false;
    }
    const int bits_max = a.is_v4() ? 32 : 128;
    const int bits = length < bits_max ? length : bits_max;
    for (int bit = 0; bit < bits; ++bit) {
        const auto index = static_cast<std::size_t>(bit / 8);
        const int mask = 0x80 >> (bit % 8);
        if (((a.bytes[index] ^ b.bytes[index]) & mask) != 0) {
            return false;
        }
    }
    return true;
}

std::string to_string(const IpAddress& ip) {
    if (ip.family == IpAddress::Family::kNone) {
        return "none";
    }
    std::array<char, INET6_ADDRSTRLEN> text{};
    (void)::inet_ntop(ip.is_v4() ? AF_INET : AF_INET6, ip.bytes.data(), text.data(), text.size());
    return text.data() + (ip.scope != 0 ? "%" + std::to_string(ip.scope) : "");
}

std::string to_string(const Endpoint& endpoint) {
    const std::string port = ":" + std::to_string(endpoint.port);
    if (endpoint.ip.family == IpAddress::Family::kV6) {
        return "[" + to_string(endpoint.ip) + "]" + port;
    }
    return to_string(endpoint.ip) + port;
}

}  // namespace fulmar::port
