// The clients of a cluster and of an archive connect here, because they ask the system for a route. Without a
// route their channel for replies stays on loopback, and connecting says which server it could not reach.
#include <cstdio>
#include <string>
#include <utility>

#include "archive_client/connector.h"
#include "client/hosts.h"
#include "cluster_client/connector.h"
#include "drivers/client_runtime/route_search.h"
#include "fulmar/archive_client.h"
#include "fulmar/cluster_client.h"
#include "fulmar/route.h"

namespace fulmar {
namespace {

/// Connecting reports an invalid channel, so this function does not.
std::string server_of(const std::string& channel) {
    const auto uri = config::ChannelUri::parse(channel);
    return uri ? std::string(client::unicast_endpoint(*uri)) : std::string();
}

/// The endpoints whose route chooses the channel for replies. Empty if there is nothing to choose.
std::string endpoints_to_reach(const ClusterClientOptions& options) {
    if (options.egress_channel != kLocalChannel) {
        return {};
    }
    return options.ingress_endpoints.empty() ? server_of(options.ingress_channel) : options.ingress_endpoints;
}

std::string endpoints_to_reach(const ArchiveClientOptions& options) {
    return options.control_response_channel.empty() ? server_of(options.control_request_channel)
                                                    : std::string();
}

void choose_channel(Client& client, const std::string& endpoints, std::string& channel) {
    if (endpoints.empty()) {
        return;
    }
    if (auto chosen = drivers::channel_for_members(client, endpoints)) {
        channel = *std::move(chosen);
    }
}

std::unique_ptr<connecting::EndpointSearch> search_for(Client& client, const std::string& endpoints) {
    return endpoints.empty() ? nullptr : drivers::search_route(client, endpoints);
}

void print_left(const ClusterError& error) {
    (void)std::fprintf(stderr, "fulmar: %s\n", error.message.c_str());
}

}  // namespace

ClusterResult<std::unique_ptr<ClusterClient>> ClusterClient::connect(
    Client& client, ClusterClientOptions options) {
    choose_channel(client, endpoints_to_reach(options), options.egress_channel);
    FULMAR_TRY(cluster, cluster_client::connect(client, std::move(options)));
    cluster->session_->linger(print_left);
    return cluster;
}

ClusterResult<std::unique_ptr<AsyncClusterConnect>> ClusterClient::async_connect(
    Client& client, ClusterClientOptions options) {
    auto search = search_for(client, endpoints_to_reach(options));
    if (search != nullptr) {
        options.egress_channel = drivers::with_new_call_tag(options.egress_channel);
    }
    FULMAR_TRY(connecting, cluster_client::async_connect(client, std::move(options), std::move(search)));
    connecting->on_left_ = print_left;
    return connecting;
}

ArchiveResult<std::unique_ptr<ArchiveClient>> ArchiveClient::connect(
    Client& client, ArchiveClientOptions options) {
    choose_channel(client, endpoints_to_reach(options), options.control_response_channel);
    return archive_client::connect(client, std::move(options));
}

ArchiveResult<std::unique_ptr<AsyncArchiveConnect>> ArchiveClient::async_connect(
    Client& client, ArchiveClientOptions options) {
    auto search = search_for(client, endpoints_to_reach(options));
    if (search != nullptr) {
        options.control_response_channel = drivers::with_new_call_tag(std::string(kLocalChannel));
    }
    return archive_client::async_connect(client, std::move(options), std::move(search));
}

}  // namespace fulmar
