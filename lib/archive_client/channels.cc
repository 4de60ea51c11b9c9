#include "archive_client/channels.h"

#include "client/hosts.h"
#include "connecting/caller.h"
#include "fulmar/link_peer.h"
#include "fulmar/route.h"

namespace fulmar::archive_client {

using config::ChannelUri;

bool is_response_mode(const ChannelUri& channel) {
    return channel.find("control-mode") == "response";
}

void apply_control_defaults(ChannelUri& channel, const ArchiveClientOptions& options) {
    if (!channel.find("term-length")) {
        set_number(channel, "term-length", options.control_term_length);
    }
    if (!channel.find("mtu") && options.control_mtu != 0) {
        set_number(channel, "mtu", options.control_mtu);
    }
    if (!channel.find("sparse")) {
        channel.set("sparse", options.is_control_term_sparse ? "true" : "false");
    }
}

void set_number(ChannelUri& channel, std::string_view key, std::int64_t value) {
    channel.set(key, std::to_string(value));
}

std::string response_request_channel(
    ChannelUri request_channel, std::int64_t subscription_registration_id, std::int32_t term_length) {
    for (const std::string_view key : {"session-id", "term-id", "init-term-id", "term-offset"}) {
        request_channel.erase(key);
    }
    set_number(request_channel, "response-correlation-id", subscription_registration_id);
    set_number(request_channel, "term-length", term_length);
    request_channel.set("ssc", "false");
    return request_channel.text();
}

std::string reachable_replay_channel(std::string channel, const ArchiveClientOptions& options) {
    const auto responses = config::ChannelUri::parse(options.control_response_channel);
    if (channel != kLocalChannel || !responses || is_response_mode(*responses)) {
        return channel;
    }
    const std::string_view endpoint = client::unicast_endpoint(*responses);
    if (endpoint.empty() || client::is_loopback(endpoint)) {
        return channel;
    }
    return "aeron:udp?endpoint=" + std::string(client::host_of(endpoint)) + ":0";
}

std::string archive_peer(const ArchiveClientOptions& options) {
    const auto requests = ChannelUri::parse(options.control_request_channel);
    const std::string_view peer = requests ? requests->find("peer").value_or("") : "";
    return find_link_role(peer) || peer.find('*') != std::string_view::npos ? "" : std::string(peer);
}

std::string from_archive(std::string channel, const ArchiveClientOptions& options) {
    const std::string peer = archive_peer(options);
    auto uri = ChannelUri::parse(channel);
    if (peer.empty() || !uri || uri->find("peer") || uri->find("ats") == "false") {
        return channel;
    }
    uri->set("peer", peer);
    return uri->text();
}

std::string for_archive(std::string channel) {
    auto uri = ChannelUri::parse(channel);
    if (!uri || !uri->find("peer")) {
        return channel;
    }
    uri->erase("peer");
    return uri->text();
}

std::string prepare_replay(Client& client, ChannelUri& replay, const ArchiveClientOptions& options) {
    const auto requests = ChannelUri::parse(options.control_request_channel);
    const auto responses = ChannelUri::parse(options.control_response_channel);
    const std::int64_t tag = responses ? connecting::call_tag_of(*responses) : 0;
    if (tag == 0 || !requests || replay.find("control")) {
        return from_archive(replay.text(), options);
    }
    set_number(replay, "gtag", connecting::derive_call_tag(client, tag));
    ChannelUri calling = replay;
    calling.set("control", std::string(client::unicast_endpoint(*requests)));
    calling.set("control-mode", "dynamic");
    return from_archive(calling.text(), options);
}

}  // namespace fulmar::archive_client
