/// The hosts of a site, and the ports that follow from their members' ports.
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::site {

struct Host {
    static constexpr int kUsualPort = 20000;
    static constexpr int kUsualHttpPort = 9464;
    /// These ranges begin so far after `port`.
    static constexpr int kClientPorts = 100;
    static constexpr int kGatewayPorts = 200;
    static constexpr int kPortsInRange = 100;

    std::string name;
    int port = kUsualPort;

    [[nodiscard]] std::string address() const { return name + ":" + std::to_string(port); }
    /// Returns `FIRST-LAST`.
    [[nodiscard]] std::string ports(int after, int count = kPortsInRange) const {
        return std::to_string(port + after) + "-" + std::to_string(port + after + count - 1);
    }
    /// Two clusters on one host have different ports, and so have their pages.
    [[nodiscard]] int http_port() const { return port == kUsualPort ? kUsualHttpPort : port; }
};

[[nodiscard]] bool is_host_folder(std::string_view name);

/// Takes `HOST` or `HOST:PORT`.  errors: kGeneric, one line.
[[nodiscard]] Result<Host> parse_host(const std::string& word);
/// Takes one, three or five different hosts.  errors: kGeneric, one line.
[[nodiscard]] Result<std::vector<Host>> parse_hosts(const std::vector<std::string>& words);

}  // namespace fulmar::site
