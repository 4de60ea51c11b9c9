#include "perf/e2e/sequencer_flood.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "base/histogram.h"
#include "perf/e2e/body.h"
#include "perf/e2e/pacing.h"
#include "perf/e2e/report.h"
#include "perf/e2e/spending_application.h"

namespace fulmar::perf {

namespace {

constexpr double kDefaultRate = 5'000;
/// The flood's gateway has always so many that are not in the order yet, which is more than the way there
/// holds; and it hands over so many before the others' turn.
constexpr std::uint64_t kFloodOpen = 65'536;
constexpr int kFloodAtOnce = 256;
/// The phases alternate, since a shared machine is not equally fast all the time. Each gets at least one
/// turn, because a full queue alone holds an answer for up to twice `queue-time`.
constexpr double kTurnSeconds = 1;
/// With nothing coming back for this long the rest counts as lost.
constexpr Duration kFloodSilenceMax = seconds(10);

struct Phase {
    std::string_view name;
    bool is_flooded = false;
    bool is_slow = false;
    base::Histogram rtt{};
    base::Histogram sequenced{};  ///< until the gateway reads its message in the order
    // While the gateways send.
    std::uint64_t modest_answers = 0;
    std::uint64_t flood_answers = 0;
    std::int64_t length_ns = 0;
};

/// A gateway whose bodies are numbered.
struct FloodSender {
    FloodSender(const Options& options) : writer(options.size_max, options.check), reader(options.check) {}

    [[nodiscard]] bool send(Instant due, std::size_t size) {
        const bool was_taken = gateway->send(writer.write(sent, due.ns, size)).is_ok();
        sent += was_taken ? 1 : 0;
        return was_taken;
    }
    [[nodiscard]] std::uint64_t answered() const { return reader.next_sequence(); }

    std::unique_ptr<Gateway> gateway;
    BodyWriter writer;
    BodyReader reader;
    std::uint64_t sent = 0;
    std::uint64_t refused = 0;
};

class FloodRun {
  public:
    FloodRun(ClusterStage& stage, const SequencerOptions& sequencer)
        : options_(stage.options),
          node_(*stage.node),
          sequencer_(sequencer),
          rate_(stage.cluster.rates.front() > 0 ? stage.cluster.rates.front() : kDefaultRate),
          watch_(stage.members != nullptr),
          application_(watch_, [this] { poll_others(); }),
          modest_(options_),
          flood_(options_) {}

    Status open();
    Status measure();
    /// Returns why the run has failed, or nothing.
    [[nodiscard]] std::string fault() const;
    void print(const ClusterStage& stage) const;

  private:
    /// All but the application.
    void poll_others();
    void poll();
    void hear(FloodSender& sender, const Sequenced& message);
    void send(Instant now);
    Status run(Phase& phase, Duration length);
    Status await_answers(const FloodSender& sender);

    const Options& options_;
    Node& node_;
    const SequencerOptions& sequencer_;
    const double rate_;
    Watch watch_;
    SpendingApplication application_;
    std::unique_ptr<Node> application_node_;
    std::unique_ptr<Follower> follower_;
    FloodSender modest_;
    FloodSender flood_;
    std::array<Phase, 4> phases_{
        {{"alone"}, {"flood", true, false}, {"slow application", false, true}, {"both", true, true}}};
    double cost_ns_ = 0;  ///< of a message to the slow application
    // Of the phase that runs.
    Phase* phase_ = nullptr;
    bool is_sending_ = false;
    Pacing pacing_{0, {}};
};

Status FloodRun::open() {
    // The application has a client of its own, since the gateways' is used while it is busy.
    Options attached = options_;
    attached.inline_driver = false;
    attached.dir = node_.driver() != nullptr ? node_.driver()->dir() : options_.dir;
    FULMAR_TRY(node, Node::open(attached, [this] { node_.poll(); }));
    application_node_ = std::move(node);
    FULMAR_TRY(
        follower, Follower::join(application_node_->client(),
                      {.sequencer = sequencer_, .replica = "a", .snapshots = "", .checks_snapshots = false}));
    follower->add("echo", 1, application_);
    follower_ = std::move(follower);
    const Instant deadline = Node::clock_now() + kConnectTimeout;
    while (!follower_->is_live()) {
        poll();
        if (follower_->error()) {
            return Unexpected{*follower_->error()};
        }
        if (Node::clock_now() > deadline) {
            return fail(ErrorCode::kGeneric, "an application does not reach the order's end");
        }
    }
    for (FloodSender* sender : {&modest_, &flood_}) {
        FULMAR_TRY(gateway, Gateway::open(node_.client(),
                                {.sequencer = sequencer_, .name = sender == &flood_ ? "flood" : "modest"}));
        sender->gateway = std::move(gateway);
    }
    return Done{};
}

void FloodRun::hear(FloodSender& sender, const Sequenced& message) {
    if (message.is_refused) {
        ++sender.refused;
        return;
    }
    const bool is_own = message.from == sender.gateway->id();
    if (!is_own && message.to != sender.gateway->id()) {
        return;
    }
    BodyHeader header;
    if (is_own) {
        std::memcpy(&header, message.bytes.data(), sizeof header);
    } else if (!sender.reader.read(message.bytes, header)) {
        return;
    }
    if (&sender == &modest_ && phase_ != nullptr) {
        (is_own ? phase_->sequenced : phase_->rtt).record(watch_.read().ns - header.sent_ns);
    }
}

void FloodRun::send(Instant now) {
    while (pacing_.due(now) && modest_.send(pacing_.intended(now), options_.size_min)) {
        pacing_.sent();
    }
    for (int i = 0; phase_->is_flooded && i < kFloodAtOnce; ++i) {
        if (flood_.gateway->open_messages() >= kFloodOpen || !flood_.send(now, options_.size_min)) {
            break;
        }
    }
}

void FloodRun::poll_others() {
    node_.poll();
    if (const Instant now = watch_.read(); is_sending_) {
        send(now);
    }
    for (FloodSender* sender : {&modest_, &flood_}) {
        if (sender->gateway != nullptr) {
            (void)sender->gateway->poll(
                node_.now(), [this, sender](const Sequenced& message) { hear(*sender, message); });
        }
    }
}

void FloodRun::poll() {
    poll_others();
    application_node_->poll();
    if (follower_->poll(node_.now()) == 0) {
        application_.rest();
    }
}

Status FloodRun::await_answers(const FloodSender& sender) {
    Instant moved = Node::clock_now();
    std::uint64_t answered = 0;
    while (sender.answered() + sender.refused < sender.sent) {
        poll();
        const std::uint64_t now_answered = modest_.answered() + flood_.answered();
        moved = now_answered != answered ? node_.now() : moved;
        answered = now_answered;
        for (const auto* error : {&modest_.gateway->error(), &flood_.gateway->error(), &follower_->error()}) {
            if (*error) {
                return Unexpected{**error};
            }
        }
        if (node_.now() - moved > kFloodSilenceMax || stop_requested()) {
            return fail(ErrorCode::kGeneric, "answers do not come any more");
        }
    }
    return Done{};
}

Status FloodRun::run(Phase& phase, Duration length) {
    const Instant start = watch_.read();
    application_.set_cost(phase.is_slow ? cost_ns_ : 0);
    application_.rest();
    pacing_ = Pacing(rate_, start);
    const std::uint64_t modest_before = modest_.answered();
    const std::uint64_t flood_before = flood_.answered();
    phase_ = &phase;
    is_sending_ = true;
    while (watch_.now() - start < length && !stop_requested()) {
        poll();
    }
    send(watch_.now());  // The last poll may have outlasted some messages' time.
    is_sending_ = false;
    phase.length_ns += (watch_.now() - start).ns;
    phase.modest_answers += modest_.answered() - modest_before;
    phase.flood_answers += flood_.answered() - flood_before;
    // The messages that are still open belong to the phase, and they may be its slowest.
    const Status answered = await_answers(modest_);
    phase_ = nullptr;
    application_.set_cost(0);
    return answered ? await_answers(flood_) : answered;
}

Status FloodRun::measure() {
    const double seconds_each = options_.duration_s > 0 ? std::max(options_.duration_s, kTurnSeconds) : 3;
    const int turns = static_cast<int>(std::lround(seconds_each / kTurnSeconds));
    const Duration length = nanoseconds(static_cast<std::int64_t>(seconds_each / turns * 1e9));
    Phase warm_up{"", true, false};
    FULMAR_TRY_VOID(run(warm_up, length));
    for (int turn = 0; turn < turns; ++turn) {
        for (Phase& phase : phases_) {
            if (phase.is_slow && cost_ns_ == 0) {
                // So it can do half of what it did in the flood.
                const Phase& flooded = phases_[1];
                cost_ns_ = 2 * static_cast<double>(flooded.length_ns) /
                           static_cast<double>(std::max<std::uint64_t>(flooded.flood_answers, 1));
            }
            FULMAR_TRY_VOID(run(phase, length));
        }
    }
    return Done{};
}

std::string FloodRun::fault() const {
    if (!modest_.reader.counts().clean() || !flood_.reader.counts().clean()) {
        return "answers were lost, doubled, changed or out of order; report this with the members' logs";
    }
    if (const std::uint64_t refused = modest_.refused + flood_.refused; refused > 0) {
        return fmt::format(
            "the leader refused {} messages; see whether an application is away, or a gateway has a limit",
            refused);
    }
    for (const Phase& phase : phases_) {
        // A gateway that gets no turn during the flood gets its answers only after the phase.
        const double due = rate_ * static_cast<double>(phase.length_ns) / 1e9;
        if (static_cast<double>(phase.modest_answers) <= due / 2) {
            return fmt::format(
                "only {} of {:.0f} messages were answered during the phase '{}', and over half must be; "
                "lower --rates, or the members' `queue-time`",
                phase.modest_answers, due, phase.name);
        }
    }
    return "";
}

void FloodRun::print(const ClusterStage& stage) const {
    nlohmann::ordered_json figures{{"test", "sequencer flood"}, {"pass", fault().empty()},
        {"device", node_.device()}, {"size", options_.size_min}, {"rate", rate_},
        {"durability", stage.cluster.durability}, {"logs", stage.cluster.logs},
        {"refused", modest_.refused + flood_.refused}, {"slow_ns_per_message", std::round(cost_ns_)}};
    for (const Phase& phase : phases_) {
        figures["phases"].push_back({{"phase", phase.name}, {"messages", phase.rtt.total()},
            {"flood_msgs_per_s", std::round(static_cast<double>(phase.flood_answers) * 1e9 /
                                            static_cast<double>(std::max<std::int64_t>(phase.length_ns, 1)))},
            {"rtt_ns", percentiles(phase.rtt)}, {"sequenced_ns", percentiles(phase.sequenced)}});
    }
    figures["env"] = environment();
    if (options_.json) {
        fmt::print("{}\n", figures.dump());
        return;
    }
    fmt::print("{:.0f} messages/s of one gateway, {} refused; us until answered\n", rate_,
        modest_.refused + flood_.refused);
    fmt::print("  {:<17}{:>9}{:>9}{:>9}{:>9}{:>15}\n", "", "p50", "p99", "p99.9", "p99.99", "flood, M/s");
    for (const Phase& phase : phases_) {
        const auto at = [&phase](double percentile) {
            return static_cast<double>(phase.rtt.value_at_percentile(percentile)) / 1e3;
        };
        fmt::print("  {:<17}{:>9.0f}{:>9.0f}{:>9.0f}{:>9.0f}{:>15.2f}\n", phase.name, at(50), at(99),
            at(99.9), at(99.99),
            static_cast<double>(phase.flood_answers) * 1e3 /
                static_cast<double>(std::max<std::int64_t>(phase.length_ns, 1)));
    }
}

}  // namespace

Result<bool> measure_flood(ClusterStage& stage, const SequencerOptions& sequencer) {
    FloodRun run(stage, sequencer);
    FULMAR_TRY_VOID(run.open());
    FULMAR_TRY_VOID(run.measure());
    run.print(stage);
    const std::string fault = run.fault();
    if (!fault.empty()) {
        fmt::print(stderr, "fulmar-perf: {}\n", fault);
    }
    return fault.empty();
}

}  // namespace fulmar::perf
