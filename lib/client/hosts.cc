#include "client/hosts.h"

#include "config/channel_uri.h"
#include "port/endpoint.h"

namespace fulmar::client {

std::string_view host_of(std::string_view endpoint) {
    return endpoint.substr(0, endpoint.rfind(':'));
}

bool is_loopback(std::string_view endpoint) {
    const std::string_view host = host_of(endpoint);
    return host == "localhost" || host == "[::1]" || host.starts_with("127.");
}

std::string_view unicast_endpoint(const config::ChannelUri& channel) {
    const std::string_view endpoint = channel.find("endpoint").value_or("");
    const auto numeric = port::parse_endpoint(endpoint);
    const bool is_many = numeric && (numeric->ip.is_multicast() || numeric->ip.is_any());
    return channel.media() != config::Media::kUdp || is_many ? std::string_view() : endpoint;
}

bool may_be_unreachable(const config::ChannelUri& own, const config::ChannelUri& server) {
    const auto server_endpoint = server.find("endpoint");
    return is_loopback(unicast_endpoint(own)) && server_endpoint && !is_loopback(*server_endpoint);
}

}  // namespace fulmar::client
