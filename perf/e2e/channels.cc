#include "perf/e2e/channels.h"

#include <charconv>
#include <fmt/format.h>

#include "config/raw_keys.h"

namespace fulmar::perf {

namespace {

constexpr std::string_view kUdpPrefix = "aeron:udp?";

std::string parameter(std::string_view text, std::string_view key, char separator) {
    std::size_t at = 0;
    while (at < text.size()) {
        const std::size_t end = std::min(text.find(separator, at), text.size());
        const std::string_view pair = text.substr(at, end - at);
        if (pair.size() > key.size() && pair.substr(0, key.size()) == key && pair[key.size()] == '=') {
            return std::string(pair.substr(key.size() + 1));
        }
        at = end + 1;
    }
    return "";
}

/// Address of the port the command line names, without its prefix length.
std::string own_ip(const Options& options) {
    if (options.ports.empty()) {
        return "";
    }
    const std::string& port = options.ports.front();
    const std::string cidr = parameter(port, "ip", ',');
    if (!cidr.empty()) {
        return cidr.substr(0, cidr.find('/'));
    }
    if (port.rfind("memif:client", 0) == 0) {
        return "10.77.0.1";
    }
    if (port.rfind("memif:server", 0) == 0) {
        return "10.77.0.2";
    }
    return port == "udp" ? "127.0.0.1" : "";
}

std::string memif_peer(const std::string& ip) {
    return ip == "10.77.0.1" ? "10.77.0.2" : ip == "10.77.0.2" ? "10.77.0.1" : "127.0.0.1";
}

bool is_requester(Role role) {
    return role == Role::kPing || role == Role::kPub;
}

int port_of(const std::string& endpoint) {
    const std::size_t colon = endpoint.rfind(':');
    int port = kDefaultRequestPort;  // The driver refuses a port that is no number.
    if (colon != std::string::npos) {
        (void)std::from_chars(endpoint.data() + colon + 1, endpoint.data() + endpoint.size(), port);
    }
    return port;
}

std::string reply_channel_at(const Options& options, std::string_view host) {
    return fmt::format("aeron:udp?endpoint={}:{}{}", host, port_of(endpoint_of(options.channel)) + 1,
        options.is_raw_channel ? "|raw=true" : "");
}

}  // namespace

std::string endpoint_of(const std::string& channel) {
    const std::size_t at = channel.find(kUdpPrefix);
    return at == std::string::npos
               ? ""
               : parameter(std::string_view(channel).substr(at + kUdpPrefix.size()), "endpoint", '|');
}

void fill_channels(Options& options) {
    if (options.reply_stream == 0) {
        options.reply_stream = options.stream + 1;
    }
    const std::string ip = own_ip(options);
    const std::string own = ip.empty() ? "0.0.0.0" : ip;
    const std::string peer = memif_peer(ip);
    if (options.channel.empty()) {
        options.channel = options.ports.empty() && !options.dir.empty()
                              ? "aeron:ipc"
                              : fmt::format("aeron:udp?endpoint={}:{}",
                                    is_requester(options.role) ? peer : own, kDefaultRequestPort);
    }
    options.is_raw_channel = config::is_raw_channel(options.channel);
    if (options.reply_channel.empty() && is_requester(options.role)) {
        const std::string endpoint = endpoint_of(options.channel);
        options.reply_channel =
            endpoint.empty()
                ? options.channel
                : reply_channel_at(options, ip.empty() ? endpoint.substr(0, endpoint.rfind(':')) : ip);
    }
}

std::string reply_channel_for(const Options& options, std::string_view source_identity) {
    if (!options.reply_channel.empty()) {
        return options.reply_channel;
    }
    const std::string endpoint = endpoint_of(options.channel);
    if (endpoint.empty()) {
        return options.channel;
    }
    return reply_channel_at(options, source_identity.substr(0, source_identity.rfind(':')));
}

}  // namespace fulmar::perf
