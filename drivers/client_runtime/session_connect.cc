// ClusterClient::connect is here because it asks the system for a route.
#include <utility>

#include "cluster_client/connector.h"
#include "fulmar/cluster_client.h"
#include "fulmar/route.h"

namespace fulmar {

ClusterResult<std::unique_ptr<ClusterClient>> ClusterClient::connect(
    Client& client, ClusterClientOptions options) {
    FULMAR_TRY_VOID(client.check_may_wait());
    if (options.egress_channel == kLocalChannel) {
        // If there is no route, the connect fails and says which member it could not reach.
        if (auto chosen = channel_reaching(client, options.ingress_endpoints)) {
            options.egress_channel = *std::move(chosen);
        }
    }
    return cluster_client::connect(client, std::move(options));
}

}  // namespace fulmar
