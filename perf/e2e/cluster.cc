#include "perf/e2e/cluster.h"

#include <cmath>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "fulmar/cluster_client.h"
#include "perf/e2e/inside_members.h"
#include "perf/e2e/node.h"
#include "perf/e2e/report.h"
#include "perf/e2e/round_trips.h"

namespace fulmar::perf {

namespace {

class ClusterPing final : public RoundTrips {
  public:
    explicit ClusterPing(ClusterStage& stage)
        : RoundTrips("cluster", stage.options, *stage.node),
          cluster_options_(stage.cluster),
          inside_(stage.members.get()) {}

    Status connect();

  private:
    int poll() override;
    bool send(std::span<const std::byte> body) override { return cluster_->send(body).is_ok(); }
    [[nodiscard]] bool is_open() const override { return cluster_->is_open(); }
    void reset() override {
        if (inside_ != nullptr) {
            (void)inside_->take_round_times();
        }
    }
    void describe(nlohmann::ordered_json& extra) override;

    const ClusterOptions& cluster_options_;
    InsideMembers* inside_;  // null: they are elsewhere
    std::unique_ptr<ClusterClient> cluster_;
};

Status ClusterPing::connect() {
    ClusterClientOptions client;
    client.ingress_endpoints = cluster_options_.ingress;
    client.egress_channel = "aeron:udp?endpoint=" + cluster_options_.egress + ":0";
    client.on_reply = [this](const ClusterReply& reply) {
        if (reply.outcome == ClusterOutcome::kOk) {
            hear(reply.bytes);
        }
    };
    client.on_error = [](const ClusterError& error) {
        fmt::print(stderr, "fulmar-perf cluster: {}\n", error.message);
    };
    auto connected = ClusterClient::connect(node_.client(), std::move(client));
    if (!connected) {
        return Unexpected{connected.error()};
    }
    cluster_ = *std::move(connected);
    if (static_cast<std::size_t>(options_.size_max) > cluster_->max_length()) {
        return fail(ErrorCode::kGeneric,
            fmt::format("--size: a command has at most {} bytes here", cluster_->max_length()));
    }
    return Done{};
}

int ClusterPing::poll() {
    node_.poll();
    const int received = cluster_->poll(node_.now());
    if (inside_ == nullptr) {
        node_.rest_beside_members(received, send_due_);
    }
    return received;
}

void ClusterPing::describe(nlohmann::ordered_json& extra) {
    extra["durability"] = cluster_options_.durability;
    if (inside_ != nullptr) {
        extra["logs"] = cluster_options_.logs;
    }
    if (inside_ != nullptr && !cluster_options_.is_apart) {
        extra["member_round_ns"] = inside_->take_round_times();
    }
}

}  // namespace

Result<RoundTrips::Found> measure_commands(const Options& options, const ClusterOptions& cluster) {
    FULMAR_TRY(stage, ClusterStage::open(options, cluster, false));
    ClusterPing ping(*stage);
    FULMAR_TRY_VOID(ping.connect());
    if (!ping.measure(0)) {
        return fail(ErrorCode::kGeneric, "the cluster has not answered all commands");
    }
    return ping.found();
}

int run_cluster(const Options& options, const ClusterOptions& cluster) {
    const auto stage = ClusterStage::open(options, cluster, false);
    if (!stage) {
        return cannot_run(stage.error());
    }
    ClusterPing ping(**stage);
    if (const Status connected = ping.connect(); !connected) {
        return cannot_run(connected.error());
    }
    bool is_well = true;
    for (const double rate : cluster.rates) {
        is_well = ping.measure(rate) && is_well;
    }
    if (is_well && cluster.p99_max_us > 0) {
        const auto highest = ping.find_rate(99, nanoseconds(std::llround(cluster.p99_max_us * 1e3)));
        if (!highest) {
            return stop_requested() ? 0 : 1;
        }
        const nlohmann::ordered_json best{{"test", "cluster"}, {"durability", cluster.durability},
            {"p99_max_us", cluster.p99_max_us}, {"highest_rate", *highest}, {"pass", true}};
        fmt::print("{}\n", best.dump());
    }
    return is_well ? 0 : 1;
}

}  // namespace fulmar::perf
