#include "perf/e2e/sequencer.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/histogram.h"
#include "fulmar/sequencer.h"
#include "perf/e2e/inside_members.h"
#include "perf/e2e/report.h"
#include "perf/e2e/round_trips.h"
#include "perf/e2e/sequencer_flood.h"
#include "perf/e2e/sequencer_replay.h"

namespace fulmar::perf {

namespace {

/// So often it is looked how long a message took until it was in the order: the clock costs as much as a
/// message.
constexpr std::uint64_t kSequencedSampled = 16;

/// Answers each message with the same bytes.
class EchoApplication final : public Application {
  public:
    void on_message(const Sequenced& message, Turn& turn) override { turn.reply(message.bytes); }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(bytes_of(std::byte{}));  // Without a record it would count as a stub.
        return true;
    }
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> /*record*/, std::uint32_t) override {
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }
};

class SequencerPing final : public RoundTrips {
  public:
    SequencerPing(ClusterStage& stage, const SequencerOptions& sequencer)
        : RoundTrips("sequencer", stage.options, *stage.node), stage_(stage), sequencer_(sequencer) {}

    Status connect();
    /// What the figures are compared with.
    void set_commands(const Found& commands) { commands_ = commands; }

  private:
    /// The client of the applications.
    [[nodiscard]] Result<Client*> open_beside();
    int poll() override;
    bool send(std::span<const std::byte> body) override { return gateway_->send(body).is_ok(); }
    [[nodiscard]] bool is_open() const override { return !gateway_->error() && !followers_.front()->error(); }
    void reset() override;
    void describe(nlohmann::ordered_json& extra) override;
    void on_sequenced(const Sequenced& message);

    ClusterStage& stage_;
    const SequencerOptions& sequencer_;
    std::optional<Found> commands_;
    EchoApplication echo_;
    std::unique_ptr<Node> beside_;  // on the leader's machine
    std::vector<std::unique_ptr<Follower>> followers_;
    std::unique_ptr<Gateway> gateway_;
    base::Histogram sequenced_;  // until the gateway reads its message in the order
};

Result<Client*> SequencerPing::open_beside() {
    if (!stage_.cluster.is_beside) {
        return &node_.client();
    }
    Options attached = stage_.options;
    attached.inline_driver = false;
    attached.dir = stage_.members->leader_driver_dir();
    FULMAR_TRY(node, Node::open(attached, [this] { node_.poll(); }));
    beside_ = std::move(node);
    return &beside_->client();
}

Status SequencerPing::connect() {
    FULMAR_TRY(client, open_beside());
    SequencerOptions options = sequencer_;
    if (stage_.cluster.is_beside) {
        const std::string& leader = stage_.cluster.ingress;
        const std::size_t host = leader.find('=') + 1;
        options.channel = "aeron:udp?endpoint=" + leader.substr(host, leader.find(':') - host) + ":0";
    }
    for (int i = 0; i < stage_.cluster.followers; ++i) {
        FULMAR_TRY(follower, Follower::join(*client, {.sequencer = options,
                                                         .replica = fmt::format("echo{}", i),
                                                         .writes = i == 0,
                                                         .snapshots = "",
                                                         .is_eager = stage_.cluster.is_eager}));
        follower->add("echo", 1, echo_);
        followers_.push_back(std::move(follower));
    }
    const Instant deadline = Node::clock_now() + kConnectTimeout;
    while (!std::ranges::all_of(followers_, [](const auto& each) { return each->is_live(); })) {
        (void)poll();
        for (const auto& follower : followers_) {
            if (follower->error()) {
                return Unexpected{*follower->error()};
            }
        }
        if (Node::clock_now() > deadline) {
            return fail(ErrorCode::kGeneric, "an application does not reach the order's end");
        }
    }
    FULMAR_TRY(gateway, Gateway::open(node_.client(), {.sequencer = sequencer_, .name = "fulmar-perf"}));
    gateway_ = std::move(gateway);
    return Done{};
}

int SequencerPing::poll() {
    if (gateway_ != nullptr) {
        gateway_->flush();
    }
    (beside_ != nullptr ? *beside_ : node_).poll();
    int work = 0;
    for (const auto& follower : followers_) {
        work += follower->poll(node_.now());
    }
    if (gateway_ != nullptr) {
        work += gateway_->poll(node_.now(), [this](const Sequenced& message) { on_sequenced(message); });
    }
    if (stage_.members == nullptr) {
        node_.rest_beside_members(work, send_due_);
    }
    return work;
}

void SequencerPing::on_sequenced(const Sequenced& message) {
    if (message.from == gateway_->id() && !message.is_refused) {
        if (message.sequence % kSequencedSampled != 0) {
            return;
        }
        BodyHeader header;
        std::memcpy(&header, message.bytes.data(), sizeof header);
        sequenced_.record(Node::clock_now().ns - header.sent_ns);
    } else if (message.to == gateway_->id()) {
        hear(message.bytes);
    }
}

void SequencerPing::reset() {
    sequenced_.reset();
    if (stage_.members != nullptr) {
        (void)stage_.members->take_round_times();
    }
}

void SequencerPing::describe(nlohmann::ordered_json& extra) {
    const auto at = [this](double percentile) { return sequenced_.value_at_percentile(percentile); };
    // Each message that came back was in the order twice: as the gateway's, and as the application's.
    const double sequenced_per_s = 2 * found().rate;
    extra["durability"] = stage_.cluster.durability;
    if (stage_.members != nullptr) {
        extra["logs"] = stage_.cluster.logs;
        extra["mtu"] = stage_.cluster.mtu != 0 ? stage_.cluster.mtu : cluster::MemberOptions().log_mtu;
    }
    extra["followers"] = followers_.size();
    extra["beside"] = stage_.cluster.is_beside;
    extra["eager"] = stage_.cluster.is_eager;
    extra["sequenced_per_s"] = std::round(sequenced_per_s);
    extra["sequenced_ns"] = {{"p50", at(50)}, {"p99", at(99)}, {"p999", at(99.9)}, {"p9999", at(99.99)}};
    if (stage_.members != nullptr) {
        extra["member_round_ns"] = stage_.members->take_round_times();
    }
    if (commands_ && found().cpu_share > 0) {
        // By the time that this thread had: what others took of it differs from one measurement to the next.
        extra["of_commands"] = {
            {"rate", sequenced_per_s / found().cpu_share / (commands_->rate / commands_->cpu_share)},
            {"p50", static_cast<double>(found().p50_ns) / static_cast<double>(commands_->p50_ns)}};
    }
}

}  // namespace

int run_sequencer(const Options& options, const ClusterOptions& cluster) {
    std::optional<RoundTrips::Found> commands;
    if (cluster.has_commands) {
        const auto found = measure_commands(options, cluster);
        if (!found) {
            return cannot_run(found.error());
        }
        commands = *found;
    }
    const auto stage = ClusterStage::open(options, cluster, true);
    if (!stage) {
        return cannot_run(stage.error());
    }
    SequencerOptions sequencer;
    sequencer.members = (*stage)->cluster.ingress;
    sequencer.channel = "aeron:udp?endpoint=" + (*stage)->cluster.egress + ":0";
    sequencer.on_error = [](const Error& error) {
        fmt::print(stderr, "fulmar-perf sequencer: {}\n", error.message);
    };
    if (cluster.replay > 0) {
        const auto is_whole = measure_replay(**stage, sequencer);
        return is_whole ? (*is_whole ? 0 : 1) : cannot_run(is_whole.error());
    }
    if (cluster.has_flood) {
        const auto is_well = measure_flood(**stage, sequencer);
        return is_well ? (*is_well ? 0 : 1) : cannot_run(is_well.error());
    }
    SequencerPing ping(**stage, sequencer);
    if (const Status connected = ping.connect(); !connected) {
        return cannot_run(connected.error());
    }
    if (commands) {
        ping.set_commands(*commands);
    }
    bool is_well = true;
    for (const double rate : cluster.rates) {
        is_well = ping.measure(rate) && is_well;
    }
    return is_well ? 0 : 1;
}

}  // namespace fulmar::perf
