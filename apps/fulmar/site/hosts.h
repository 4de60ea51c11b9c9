/// The hosts of a site, and the ports that follow from their members' ports.
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::site {

/// Returns `HOST:PORT`, with brackets around an IPv6 address.
[[nodiscard]] std::string endpoint(const std::string& host, int port);
/// Returns the host of `HOST:PORT`, without brackets.
[[nodiscard]] std::string host_in(const std::string& endpoint);

struct Host {
    static constexpr int kUsualPort = 20000;
    static constexpr int kUsualHttpPort = 9464;
    /// These ranges begin so far after `port`.
    static constexpr int kClientPorts = 100;
    static constexpr int kGatewayPorts = 200;
    static constexpr int kPortsInRange = 100;

    std::string name;
    int port = kUsualPort;

    [[nodiscard]] std::string address() const { return endpoint(name, port); }
    /// Returns `FIRST-LAST`.
    [[nodiscard]] std::string ports(int after, int count = kPortsInRange) const {
        return std::to_string(port + after) + "-" + std::to_string(port + after + count - 1);
    }
    /// Two clusters on one host have different ports, and so have their pages.
    [[nodiscard]] int http_port() const { return port == kUsualPort ? kUsualHttpPort : port; }
};

[[nodiscard]] bool is_loopback(const std::string& host);
[[nodiscard]] bool is_host_folder(std::string_view name);
[[nodiscard]] std::string host_folder(int id);

/// Takes `HOST`, `HOST:PORT` or `[IPV6]:PORT`.  errors: kGeneric, one line.
[[nodiscard]] Result<Host> parse_host(const std::string& word);
/// Takes one, three or five different hosts.  errors: kGeneric, one line.
[[nodiscard]] Result<std::vector<Host>> parse_hosts(const std::vector<std::string>& words);

/// A machine is what `ssh` is given: `HOST` or `USER@HOST`.  errors: kGeneric, one line.
[[nodiscard]] Status check_machine(const std::string& machine);
[[nodiscard]] std::string host_of_machine(const std::string& machine);

/// Returns how many leading bits two IPv4 addresses share, or -1 if one is none.
[[nodiscard]] int common_bits(const std::string& one, const std::string& other);

}  // namespace fulmar::site
