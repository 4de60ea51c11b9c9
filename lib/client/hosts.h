/// Judges from the text of an endpoint who can reach it. No name is looked up.
/// threads: pure functions.
#pragma once

#include <string_view>

namespace fulmar::config {
class ChannelUri;
}  // namespace fulmar::config

namespace fulmar::client {

/// `host` or `[host]` of `host:port`.
[[nodiscard]] std::string_view host_of(std::string_view endpoint);

[[nodiscard]] bool is_loopback(std::string_view endpoint);

/// The endpoint of a UDP channel if it names one machine. Empty for a group, a wildcard or no endpoint.
[[nodiscard]] std::string_view unicast_endpoint(const config::ChannelUri& channel);

/// Whether a client listens on loopback for a server that is not addressed by loopback.
[[nodiscard]] bool may_be_unreachable(const config::ChannelUri& own, const config::ChannelUri& server);

}  // namespace fulmar::client
