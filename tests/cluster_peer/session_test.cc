// Cases against a running cluster, ours or a stock one, whose service echoes. Cluster and driver are started
// by who runs the program, and named in the environment:
//   FULMAR_DIR        the driver that the client attaches to
//   CLUSTER_MEMBERS   where the members take requests, 0=host:port,1=host:port,...
//   CLUSTER_IS_OURS   set: it knows commands, too
//   CLUSTER_LEADER_DIES  set: who runs this kills the member that the line `kill N` names
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "fulmar/cluster_client.h"
#include "fulmar/idle.h"

using namespace fulmar;

namespace {

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

template <class T, class E>
T value_of(Result<T, E> result) {
    REQUIRE_MESSAGE(result, (result ? "" : result.error().message));
    return std::move(result).value();
}

/// Each says which it is, so that a reader knows what is missing.
std::vector<std::byte> message(std::uint64_t number, std::size_t length) {
    std::vector<std::byte> bytes(length, static_cast<std::byte>(number));
    for (std::size_t i = 0; i < sizeof number; ++i) {
        bytes[i] = static_cast<std::byte>(number >> (8 * i));
    }
    return bytes;
}
std::uint64_t number_in(std::span<const std::byte> bytes) {
    std::uint64_t number = 0;
    for (std::size_t i = 0; i < sizeof number && i < bytes.size(); ++i) {
        number |= std::uint64_t{static_cast<std::uint8_t>(bytes[i])} << (8 * i);
    }
    return number;
}

class Bench {
  public:
    explicit Bench(const std::string& members = variable("CLUSTER_MEMBERS")) {
        REQUIRE_MESSAGE(!members.empty(), "CLUSTER_MEMBERS does not say where the cluster is");
        ClientOptions client_options;
        client_options.on_error = [](const Error& error) { FAIL_CHECK(error.message); };
        client = value_of(Client::connect(std::move(client_options)));
        ClusterClientOptions options;
        options.ingress_endpoints = members;
        options.client_name = "peer";
        options.message_timeout = seconds(20);
        options.on_message = [this](const ClusterEgress& egress) {
            echoed.emplace_back(egress.bytes.begin(), egress.bytes.end());
        };
        options.on_reply = [this](const ClusterReply& reply) {
            CHECK(reply.outcome == ClusterOutcome::kOk);
            echoed.emplace_back(reply.bytes.begin(), reply.bytes.end());
        };
        options.on_new_leader = [this](const ClusterLeader&) { ++leader_changes; };
        options.on_error = [](const ClusterError& error) { FAIL_CHECK(error.message); };
        cluster = value_of(ClusterClient::connect(*client, std::move(options)));
    }

    template <class Condition>
    void await(const std::string& what, Condition&& condition, Duration limit = seconds(30)) {
        const Instant end = client->now() + limit;
        BackoffIdle idle;
        while (!condition()) {
            REQUIRE_MESSAGE(client->now() < end, what, ": not in time");
            idle.idle(client->poll() + cluster->poll());
        }
    }

    std::unique_ptr<Client> client;
    std::vector<std::vector<std::byte>> echoed;
    int leader_changes = 0;
    std::unique_ptr<ClusterClient> cluster;  // last: its handlers use the others
};

}  // namespace

TEST_CASE("cluster peer: messages come back, whole and in order") {
    for (const std::size_t length : {std::size_t{8}, std::size_t{288}, std::size_t{20'000}}) {
        CAPTURE(length);
        Bench bench;
        constexpr std::uint64_t kMessages = 500;
        for (std::uint64_t i = 0; i < kMessages; ++i) {
            bench.await(
                "room for a message", [&] { return bench.cluster->offer(message(i, length)).is_ok(); });
        }
        bench.await("all echoes", [&] { return bench.echoed.size() == kMessages; });
        for (std::uint64_t i = 0; i < kMessages; ++i) {
            CHECK(bench.echoed[i] == message(i, length));
        }
    }
}

TEST_CASE("cluster peer: each member is enough to find the leader") {
    std::string members = variable("CLUSTER_MEMBERS") + ",";
    while (!members.empty()) {
        const std::size_t comma = members.find(',');
        const std::string member = members.substr(0, comma);
        CAPTURE(member);
        Bench bench(member);
        CHECK(bench.cluster->offer(message(1, 32)).is_ok());
        bench.await("the echo", [&] { return bench.echoed.size() == 1; });
        members.erase(0, comma + 1);
    }
}

TEST_CASE("cluster peer: a silent session lives on") {
    Bench bench;
    const Instant end = bench.client->now() + seconds(15);
    bench.await("time", [&] { return bench.client->now() >= end; });
    CHECK(bench.cluster->is_open());
    CHECK(bench.cluster->offer(message(1, 32)).is_ok());
    bench.await("the echo", [&] { return bench.echoed.size() == 1; });
}

TEST_CASE(
    "cluster peer: commands are answered in order" * doctest::skip(variable("CLUSTER_IS_OURS").empty())) {
    Bench bench;
    constexpr std::uint64_t kCommands = 20'000;
    for (std::uint64_t i = 0; i < kCommands; ++i) {
        bench.await("room for a command", [&] { return bench.cluster->send(message(i, 288)).is_ok(); });
    }
    bench.await("all replies", [&] { return bench.echoed.size() == kCommands; });
    for (std::uint64_t i = 0; i < kCommands; ++i) {
        CHECK(number_in(bench.echoed[i]) == i);
    }
    CHECK(value_of(bench.cluster->call(message(7, 32))).bytes == message(7, 32));
}

TEST_CASE("cluster peer: a client's end waits for its open commands" *
          doctest::skip(variable("CLUSTER_IS_OURS").empty())) {
    Bench watcher;
    Bench bench;
    const std::int64_t before = value_of(watcher.cluster->call(message(0, 32))).position;
    std::int64_t sent = 0;
    while (sent < 20'000 && bench.cluster->send(message(1, 288)).is_ok()) {
        ++sent;
    }
    bench.cluster.reset();
    CHECK(sent > 0);
    CHECK(bench.echoed.empty());
    CHECK(value_of(watcher.cluster->call(message(0, 32))).position - before > sent * 288);
}

TEST_CASE("cluster peer: the session goes on when its leader dies" *
          doctest::skip(variable("CLUSTER_LEADER_DIES").empty())) {
    const bool is_ours = !variable("CLUSTER_IS_OURS").empty();
    Bench bench;
    std::uint64_t sent = 0;
    Instant heard_at = bench.client->now();
    Duration longest{};
    const std::int32_t leader = bench.cluster->leader().member_id;
    const auto exchange = [&] {
        const std::size_t before = bench.echoed.size();
        const auto bytes = message(sent, 32);
        if (sent < bench.echoed.size() + 8) {
            sent +=
                (is_ours ? bench.cluster->send(bytes).is_ok() : bench.cluster->offer(bytes).is_ok()) ? 1 : 0;
        }
        bench.client->poll();
        bench.cluster->poll();
        if (bench.echoed.size() > before) {
            longest = std::max(longest, bench.client->now() - heard_at);
            heard_at = bench.client->now();
        }
    };
    bench.await("echoes", [&] { return exchange(), bench.echoed.size() >= 1000; });
    std::printf("kill %d\n", leader);
    (void)std::fflush(stdout);
    bench.await(
        "a new leader", [&] { return exchange(), bench.leader_changes > 0; }, seconds(60));
    if (!is_ours) {
        sent = bench.echoed.size();  // what was under way is lost, and nobody says it again
    }
    const std::size_t before = bench.echoed.size();
    bench.await(
        "echoes from the new leader", [&] { return exchange(), bench.echoed.size() >= before + 1000; });
    CHECK(bench.cluster->leader().member_id != leader);
    std::printf("%lld ms without an echo\n", static_cast<long long>(longest.ns / 1'000'000));
    for (std::uint64_t i = 0; is_ours && i < bench.echoed.size(); ++i) {
        CHECK(number_in(bench.echoed[i]) == i);
    }
}
