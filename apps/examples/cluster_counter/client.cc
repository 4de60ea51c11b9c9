// Counts in a cluster: adds one, waits for the sum, and again. Each command is applied once, also when its
// leader dies; the longest wait shows how long that took. The cluster's members run the service beside this
// file.
#include <algorithm>
#include <cstring>

#include "../example.h"
#include "fulmar/cluster_client.h"

using namespace fulmar;
using namespace fulmar::examples;

namespace {

long long number_of(const ClusterAnswer& answer) {
    std::int64_t number = 0;
    std::memcpy(&number, answer.bytes.data(), std::min(sizeof number, answer.bytes.size()));
    return number;
}

}  // namespace

int main(int argc, char** argv) {
    std::string dir;
    ClusterClientOptions options;
    std::int64_t count = 10;
    CommandLine command("Counts in a cluster.");
    command.add("--dir", dir, "The driver's directory (default: FULMAR_DIR, AERON_DIR, or the user's)");
    command.require("--members", options.ingress_endpoints, "0=host:port,1=host:port,...");
    command.add("--egress", options.egress_channel, "The channel on which members answer");
    command.add("--count", count, "How often to add one");
    command.add_login(options.credentials);
    command.parse(argc, argv);
    stop_on_signal();

    auto client = connect(dir, "counter_client");
    if (!client) {
        return failed(client.error());
    }
    options.on_new_leader = [](const ClusterLeader& leader) {
        std::printf("member %d leads now\n", leader.member_id);
    };
    auto cluster = ClusterClient::connect(**client, std::move(options));
    if (!cluster) {
        return failed(cluster.error());
    }
    const std::int64_t one = 1;
    Duration longest{};
    for (std::int64_t i = 0; running && i < count; ++i) {
        const Instant sent = (*client)->now();
        const auto sum = (*cluster)->call(std::as_bytes(std::span(&one, 1)));
        if (!sum) {
            return failed(sum.error());
        }
        longest = std::max(longest, (*client)->now() - sent);
        std::printf("%lld\n", number_of(*sum));
    }
    std::printf("longest wait: %lld us\n", static_cast<long long>(longest.ns / 1000));
    return 0;
}
