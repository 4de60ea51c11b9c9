#include "perf/e2e/sequencer_ping.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <unistd.h>
#include <utility>

#include "perf/e2e/report.h"

namespace fulmar::perf {
namespace {

/// Only one of so many messages is timed until it is in the order, because the clock costs as much as a
/// message.
constexpr std::uint64_t kSequencedSampled = 16;
constexpr int kTracedRequests = 2'000;

}  // namespace

SequencerPing::SequencerPing(ClusterStage& stage, const SequencerOptions& sequencer, Names names)
    : RoundTrips("sequencer", stage.options, *stage.node),
      stage_(stage),
      sequencer_(sequencer),
      names_(std::move(names)) {}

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

Status SequencerPing::start_application() {
    FULMAR_TRY(client, open_beside());
    SequencerOptions options = sequencer_;
    if (stage_.cluster.is_beside) {
        options.members = stage_.members->leader_ingress();
        const std::size_t host = options.members.find('=') + 1;
        options.channel =
            "aeron:udp?endpoint=" + options.members.substr(host, options.members.find(':') - host) + ":0";
    }
    for (int i = 0; i < stage_.cluster.followers; ++i) {
        FULMAR_TRY(follower,
            Follower::join(*client,
                {.sequencer = options,
                    .replica = names_.is_guest ? fmt::format("pid{}", ::getpid()) : fmt::format("echo{}", i),
                    .writes = i == 0,
                    .snapshots = "",
                    .start = names_.is_guest ? FirstIndex::kNow : FirstIndex::kOldest,
                    .is_optional = names_.is_guest,
                    .is_eager = stage_.cluster.is_eager,
                    .checks_snapshots = false},
                refusal_));
        follower->add(names_.application, 1, echo_);
        followers_.push_back(std::move(follower));
    }
    const Instant deadline = Node::clock_now() + kConnectTimeout;
    while (!std::ranges::all_of(followers_, [](const auto& each) { return each->is_live(); })) {
        (void)poll();
        if (const auto ended = error()) {
            return Unexpected{*ended};
        }
        if (stop_requested() || Node::clock_now() > deadline) {
            return fail(ErrorCode::kGeneric, stop_requested()
                                                 ? "interrupted before the application was live"
                                                 : "an application does not reach the order's end");
        }
    }
    return Done{};
}

Status SequencerPing::open_gateway() {
    FULMAR_TRY(gateway, Gateway::open(node_.client(),
                            {.sequencer = sequencer_,
                                .name = names_.gateway,
                                .application = names_.is_guest ? names_.application : "",
                                .reads = reads_inbox() ? Reads::kInbox : Reads::kFeed},
                            refusal_));
    gateway_ = std::move(gateway);
    if (options_.size_max > gateway_->max_length()) {
        return fail(ErrorCode::kGeneric,
            fmt::format("--size: a message has at most {} bytes here", gateway_->max_length()));
    }
    return Done{};
}

void SequencerPing::serve() {
    while (is_open() && !stop_requested()) {
        (void)poll();
    }
}

bool SequencerPing::measure_rates() {
    bool is_well = true;
    for (const double rate : stage_.cluster.rates) {
        is_well = (stop_requested() || measure(rate)) && is_well;
    }
    return is_well;
}

bool SequencerPing::measure_all() {
    bool is_well = measure_rates();
    while (is_well && way_ + 1 < stage_.cluster.reads.size() && !stop_requested()) {
        ++way_;
        gateway_.reset();
        if (const Status opened = open_gateway(); !opened) {
            (void)cannot_run(opened.error());
            return false;
        }
        warm_up();
        is_well = measure_rates();
    }
    if (is_well && stage_.cluster.limit_us > 0 && !stop_requested()) {
        const Duration limit = nanoseconds(std::llround(stage_.cluster.limit_us * 1e3));
        highest_rate_ = find_rate(99.9, limit);
        is_well = highest_rate_ || stop_requested();
    }
    return is_well && !has_lost_trace_;
}

std::optional<Error> SequencerPing::error() const {
    const auto ended =
        std::ranges::find_if(followers_, [](const auto& each) { return each->error().has_value(); });
    return ended != followers_.end() ? (*ended)->error()
           : gateway_ != nullptr     ? gateway_->error()
                                     : std::nullopt;
}

EndReason SequencerPing::end_reason() const {
    if (!followers_.empty() && followers_.front()->error()) {
        return followers_.front()->end_reason();
    }
    return gateway_ != nullptr ? gateway_->end_reason() : refusal_;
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
    if (stage_.members == nullptr && options_.cpu < 0) {
        node_.rest_beside_members(work, send_due_);
    }
    return work;
}

void SequencerPing::on_sequenced(const Sequenced& message) {
    if (message.from == gateway_->id()) {
        if (!message.is_refused && message.sequence % kSequencedSampled == 0) {
            BodyHeader header;
            std::memcpy(&header, message.bytes.data(), sizeof header);
            sequenced_.record(Node::clock_now().ns - header.sent_ns);
        }
    } else if (message.to == gateway_->id() && !message.is_refused) {
        if (echo_.trace != nullptr) {
            echo_.trace->on_answered(Node::clock_now());
        }
        hear(message.bytes);
    }
}

void SequencerPing::reset() {
    sequenced_.reset();
    if (stage_.members != nullptr) {
        (void)stage_.members->take_round_times();
        reset_at_ = Node::clock_now();
        members_busy_ = stage_.members->busy_time();
    }
}

nlohmann::ordered_json SequencerPing::trace_path() {
    PathTrace trace;
    echo_.trace = &trace;
    stage_.members->on_turn = [&trace](const InsideMembers::Turn& turn) { trace.on_turn(turn); };
    (void)poll();
    bool is_back = true;
    for (int i = 0; i < kTracedRequests && is_back && !stop_requested(); ++i) {
        trace.on_sent(Node::clock_now());
        is_back = pass_one();
    }
    stage_.members->on_turn = {};
    echo_.trace = nullptr;
    has_lost_trace_ = has_lost_trace_ || !is_back;
    return trace.medians();
}

void SequencerPing::describe_members(nlohmann::ordered_json& extra) {
    const ClusterOptions& cluster = stage_.cluster;
    extra["logs"] = cluster.logs;
    extra["mtu"] = cluster.mtu != 0 ? cluster.mtu : cluster::MemberOptions().log_mtu;
    if (cluster.is_apart) {
        extra["members_busy_share"] = static_cast<double>((stage_.members->busy_time() - members_busy_).ns) /
                                      static_cast<double>((Node::clock_now() - reset_at_).ns);
        return;
    }
    if (stage_.members->times_all_turns()) {
        const double ordered =
            2 * found().rate * static_cast<double>((Node::clock_now() - reset_at_).ns) / 1e9;
        extra["leader_ns_per_message"] =
            std::round(static_cast<double>(stage_.members->leader_time().ns) / ordered);
    }
    extra["member_round_ns"] = stage_.members->take_round_times();
    if (cluster.has_trace) {
        extra["path"] = trace_path();
    }
}

void SequencerPing::describe(nlohmann::ordered_json& extra) {
    const auto at = [this](double percentile) { return sequenced_.value_at_percentile(percentile); };
    // Each message that came back was in the order twice: as the gateway's, and as the application's.
    const double sequenced_per_s = 2 * found().rate;
    extra["durability"] = stage_.cluster.durability;
    extra["followers"] = followers_.size();
    extra["beside"] = stage_.cluster.is_beside;
    extra["eager"] = stage_.cluster.is_eager;
    extra["reads"] = reads_inbox() ? "inbox" : "feed";
    extra["sequenced_per_s"] = std::round(sequenced_per_s);
    extra["sequenced_ns"] = {{"p50", at(50)}, {"p99", at(99)}, {"p999", at(99.9)}, {"p9999", at(99.99)}};
    if (commands_ && found().cpu_share > 0) {
        // By the time that this thread had: what others took of it differs from one measurement to the next.
        extra["of_commands"] = {
            {"rate", sequenced_per_s / found().cpu_share / (commands_->rate / commands_->cpu_share)},
            {"p50", static_cast<double>(found().p50_ns) / static_cast<double>(commands_->p50_ns)}};
    }
    if (stage_.members != nullptr) {
        describe_members(extra);
    }
}

}  // namespace fulmar::perf
