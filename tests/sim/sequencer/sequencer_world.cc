#include "tests/sim/sequencer/sequencer_world.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sequencer/leader/options.h"
#include "sequencer/leader/order_layer.h"
#include "sequencer/order/feed.h"
#include "tests/sim/aim.h"
#include "tests/sim/cluster_world_inside.h"
#include "tests/sim/requester_life.h"
#include "tests/sim/sequencer/careless_writer.h"
#include "tests/sim/sequencer/sequencer_lives.h"
#include "tests/sim/sequencer/sequencer_operator.h"
#include "tests/sim/sequencer/sequencer_oracle.h"

namespace fulmar::sim {
namespace {

constexpr int kIngressPort = 9001;
constexpr std::uint16_t kConsensusPort = 9002;
constexpr std::uint16_t kLogPort = 9003;
/// From its start, a world waits at most this long for a departed gateway to be declared gone. The world has
/// time to settle after that.
constexpr Duration kGoneAwaitedFor = milliseconds(2'150);

/// Whoever says a name has it.
class NamesAuthenticator final : public archive::Authenticator {
  public:
    Decision on_connect(std::int64_t, std::span<const std::byte> credentials, Instant) override {
        return {Decision::Kind::kAccept, {credentials.begin(), credentials.end()}};
    }
    Decision on_challenge_response(std::int64_t, std::span<const std::byte>, Instant) override { return {}; }
};

/// The members of a world outlive its workload.
archive::Authenticator& names_authenticator() {
    static NamesAuthenticator authenticator;
    return authenticator;
}

/// The gateways, replicas and observers of one world.
class SequencerWorkload final : public ClusterWorkload {
  public:
    SequencerWorkload(std::uint64_t seed, std::array<std::uint64_t, kSequencerCounts>& counts)
        : draws_(seed, 43),
          more_draws_(seed, 53),
          clock_draws_(seed, 59),
          gone_draws_(seed, 61),
          level_draws_(seed, 79),
          request_draws_(seed, 89),
          reads_(seed),
          has_requesters_(aims_at_requesters(seed)),
          has_canary_(seed % 5 == 2),
          switches_(seed % 5 == 3),
          hands_over_(switches_ && seed % 3 != 0),
          is_eager_(aims_at_eager_replicas(seed)),
          counts_(counts) {}

    void configure(cluster::MemberOptions& member) override;
    void enter(const ClusterStage& stage) override;
    void look(bool is_quiet) override;
    [[nodiscard]] bool needs_less_trouble() const override { return is_eager_; }
    void stop() override;
    [[nodiscard]] bool is_done() const override {
        return oracle_->unanswered() == 0 && !awaits_gone() &&
               std::ranges::all_of(
                   participants_, [this](const auto& participant) { return missing(*participant).empty(); });
    }
    void check_end() override;

  private:
    /// One process and what it keeps from life to life.
    struct Participant {
        std::unique_ptr<SimProcess> process;
        Scheduler::Id id = 0;
        SnapshotShelf::Files files;
        sequencer::VersionRange build{1, 2};
        bool has_left = false;   ///< it does not come back
        bool lacks_log = false;  ///< no member had the log from where its snapshot ends
    };

    void count(SequencerCount what, std::uint64_t by = 1) { counts_[static_cast<std::size_t>(what)] += by; }
    [[nodiscard]] std::int64_t committed() const;
    [[nodiscard]] SequencerOptions options(const Node& node, const std::string& who) const;
    [[nodiscard]] Node& any_node();
    Participant& add(
        std::string name, Node& node, const std::function<SimProcess::Begin(Participant&)>& begin);
    void add_gateway(const std::string& name);
    void add_requesters();
    void add_replica(const std::string& name, bool is_standby);
    void add_build(const std::string& name, bool is_standby, sequencer::VersionRange build);
    void add_canary();
    void add_operator();
    void add_observer(const std::string& name);
    void add_careless(const std::string& name);
    void disturb();
    /// The leader goes on taking messages for its eager replica, but no longer reaches the other members'
    /// logs.
    void strand_tail();
    /// Most worlds would end before the session of a departed gateway times out. Half of them wait for it.
    [[nodiscard]] bool awaits_gone() const {
        return stage_->time.now < gone_awaited_until_ && oracle_->counts().gone == 0 &&
               std::ranges::any_of(
                   participants_, [](const auto& participant) { return participant->has_left; });
    }
    /// For who looks at a failed run.
    void describe() const;
    /// What one has not come to yet; empty: it has all.
    [[nodiscard]] std::string missing(const Participant& participant) const;

    base::Prng draws_;
    base::Prng more_draws_;  // for what operators do, and which replicas differ
    base::Prng clock_draws_;
    base::Prng gone_draws_;
    base::Prng level_draws_;
    base::Prng request_draws_;
    ReadsDraws reads_;
    const bool has_requesters_;
    const bool has_canary_;
    const bool switches_;
    const bool hands_over_;
    const bool is_eager_;
    std::array<std::uint64_t, kSequencerCounts>& counts_;
    std::string members_;
    const ClusterStage* stage_ = nullptr;
    std::optional<ClusterStage> own_stage_;
    SequencerOracle::Options options_;
    std::unique_ptr<SequencerOracle> oracle_;
    std::vector<std::string> replicas_;
    std::vector<std::unique_ptr<Participant>> participants_;
    Instant gone_awaited_until_;
    Instant strand_at_;
    bool has_trouble_ = false;  // of their own
    bool is_stopping_ = false;  // who comes back now begins nothing new
};

void SequencerWorkload::configure(cluster::MemberOptions& member) {
    sequencer::LeaderOptions leader{.recovery_time = seconds(10)};
    members_.clear();
    for (cluster::MemberAddress& each : member.members) {
        members_ += (members_.empty() ? "" : ",") + std::to_string(each.id) + "=" + each.ingress;
        each.feed = port::to_string(SimNet::address_of(each.id)) + ":" +
                    std::to_string(kIngressPort + sequencer::kFeedPortOffset);
    }
    // Who has nothing to say is heard each second.
    member.session_timeout = milliseconds(1'100);
    // The log stays whole, for who begins with it.
    member.log_term_length = 256 * 1024;
    member.segment_length = 4 * 1024 * 1024;
    member.first_level = level_draws_.chance(0.35) && !switches_ && !is_eager_ ? cluster::kOldestServedLevel
                                                                               : cluster::kNewestLevel;
    options_.running_hashes = 2 * level_draws_.below(3);
    member.authenticator = &names_authenticator();
    member.admins = {std::string(OperatorLife::kName)};
    options_.switches = switches_;
    if (switches_) {
        options_.poison_from = more_draws_.chance(0.3) ? 1 + more_draws_.below(800) : 0;
    } else if (more_draws_.chance(0.4)) {
        options_.differs_from = 1 + more_draws_.below(800);
        options_.holds_even = more_draws_.chance(0.5);
        leader.on_divergence =
            options_.holds_even ? sequencer::OnDivergence::kHold : sequencer::OnDivergence::kContinue;
    }
    if (more_draws_.chance(0.3)) {
        leader.away_max = milliseconds(more_draws_.between(10, 300));
    }
    sequencer::install(member, leader);
}

void SequencerWorkload::enter(const ClusterStage& stage) {
    own_stage_.emplace(stage);
    stage_ = &*own_stage_;
    if (clock_draws_.chance(0.5)) {
        for (const auto& node : stage.nodes) {
            node->clock().keep_true();
        }
        options_.true_time_ns = [&time = stage.time] { return SimClock::true_epoch_ns(time); };
    }
    oracle_ = std::make_unique<SequencerOracle>(stage.verdict, options_, [this] { return committed(); });
    gone_awaited_until_ = stage.time.now + (gone_draws_.chance(0.5) ? kGoneAwaitedFor : Duration{});
    has_trouble_ = draws_.chance(0.8);
    for (std::uint64_t i = 0, observers = 1 + draws_.below(2); i < observers; ++i) {
        add_observer("observer " + std::to_string(i));
    }
    for (std::uint64_t i = 0, gateways = 1 + draws_.below(3); i < gateways; ++i) {
        add_gateway("gateway " + std::to_string(i));
    }
    const std::uint64_t drawn = is_eager_ ? stage.hosts.size() : 1 + draws_.below(3);
    // Of two there is no majority, of three there is.
    const std::uint64_t replicas = options_.differs_from == 0 ? drawn : std::max<std::uint64_t>(drawn, 2);
    for (std::uint64_t i = 0; i < replicas; ++i) {
        add_replica(std::string(1, static_cast<char>('a' + i)), false);
    }
    if (more_draws_.chance(0.5)) {
        add_replica("standby", true);
    }
    if (more_draws_.chance(0.7) || options_.differs_from != 0 || switches_) {
        add_operator();
    }
    if (draws_.chance(0.3)) {
        add_careless("careless");
    }
    if (has_canary_) {
        add_canary();
    }
    if (has_requesters_) {
        add_requesters();
    }
}

std::int64_t SequencerWorkload::committed() const {
    std::int64_t most = 0;
    for (const auto& host : stage_->hosts) {
        most = std::max(most, host->committed());
    }
    return most;
}

Node& SequencerWorkload::any_node() {
    const std::size_t members = stage_->hosts.size();
    return *stage_->nodes[members + draws_.below(stage_->nodes.size() - members)];
}

SequencerOptions SequencerWorkload::options(const Node& node, const std::string& who) const {
    SequencerOptions options;
    options.members = members_;
    options.channel = "aeron:udp?endpoint=" + port::to_string(SimNet::address_of(node.index())) + ":0";
    options.connect_timeout = milliseconds(400);
    options.credentials.initial = [] { return std::vector<std::byte>(); };
    options.on_error = [&verdict = stage_->verdict, who](const Error& error) {
        if (verdict.verbose()) {
            verdict.note(who + ": " + error.message);
        }
    };
    return options;
}

SequencerWorkload::Participant& SequencerWorkload::add(
    std::string name, Node& node, const std::function<SimProcess::Begin(Participant&)>& begin) {
    Participant& participant = *participants_.emplace_back(std::make_unique<Participant>());
    participant.process = std::make_unique<SimProcess>(
        node, stage_->time, std::move(name), [this, begin = begin(participant)](Client& client) {
            auto life = begin(client);
            if (is_stopping_) {
                life->stop();
            }
            return life;
        });
    participant.id = stage_->scheduler.add(*participant.process, {microseconds(2), microseconds(300)});
    return participant;
}

void SequencerWorkload::add_gateway(const std::string& name) {
    Node& node = any_node();
    GatewayLife::Options life;
    life.gateway.sequencer = options(node, name);
    life.gateway.name = name;
    life.pause = microseconds(draws_.between(100, 3'000));
    life.length_max = 300;
    (void)add(name, node, [this, life](Participant&) {
        return [this, life](Client& client) {
            GatewayLife::Options drawn = life;
            drawn.gateway.reads = reads_.next();
            return std::make_unique<GatewayLife>(client, drawn, draws_.next(), *oracle_);
        };
    });
}

/// Two share a name, or have one each. The first pauses for longer than a session lasts.
void SequencerWorkload::add_requesters() {
    const bool share_name = request_draws_.chance(0.3);
    const Instant pause_at = stage_->time.now + milliseconds(request_draws_.between(50, 250));
    for (const bool pauses : {true, false}) {
        const std::string name = pauses ? "requester a" : "requester b";
        Node& node = any_node();
        const RequesterLife::Options life{.requester = {.sequencer = options(node, name),
                                              .name = share_name ? "requester" : name,
                                              .application = "engine",
                                              .shares_name = share_name,
                                              .reads = reads_.next()},
            .interval = milliseconds(request_draws_.between(1, 4)),
            .is_paused = [&time = stage_->time, pauses, pause_at] {
                return pauses && time.now >= pause_at && time.now < pause_at + milliseconds(1'250);
            }};
        (void)add(name, node, [this, life](Participant&) {
            return [this, life](Client& client) {
                return std::make_unique<RequesterLife>(
                    client, life, request_draws_.next(), oracle_->requests());
            };
        });
    }
}

void SequencerWorkload::add_replica(const std::string& name, bool is_standby) {
    add_build(name, is_standby, {1, switches_ && !hands_over_ ? 2U : 1U});
    if (hands_over_ && !is_standby) {
        add_build(name + "2", false, {2, 2});
    }
}

void SequencerWorkload::add_build(const std::string& name, bool is_standby, sequencer::VersionRange build) {
    // The two builds of a hand-over share a machine.
    const std::size_t member = replicas_.size() / (hands_over_ ? 2 : 1);
    const bool is_beside = is_eager_ && member < stage_->hosts.size();
    Node& node = is_beside ? *stage_->nodes[member] : any_node();
    FollowerOptions follower;
    follower.is_eager = is_beside;
    if (is_beside && more_draws_.chance(0.5)) {
        follower.snapshot_interval = milliseconds(more_draws_.between(20, 200));
    }
    follower.sequencer = options(node, "engine/" + name);
    follower.replica = name;
    follower.writes = !is_standby;
    follower.awaits_switch = hands_over_;
    replicas_.push_back(name);
    // The first two differ from each other.
    const bool differs = replicas_.size() < 3 ? replicas_.size() == 1 : more_draws_.chance(0.5);
    const std::uint64_t differs_from = differs ? options_.differs_from : 0;
    (void)add("engine/" + name, node, [this, follower, differs_from, build](Participant& participant) {
        participant.build = build;
        return [this, follower, differs_from, &participant](Client& client) {
            return std::make_unique<ReplicaLife>(client, "engine/" + follower.replica, follower,
                participant.files, differs_from, *oracle_, participant.build);
        };
    });
}

void SequencerWorkload::add_canary() {
    Node& node = any_node();
    const std::string name(SequencerOracle::kCanary);
    const FollowerOptions follower{
        .sequencer = options(node, name), .replica = name, .writes = false, .canary = true};
    (void)add(name, node, [this, follower](Participant& participant) {
        participant.files.has_folder = false;
        return [this, follower, &participant](Client& client) {
            return std::make_unique<ReplicaLife>(
                client, follower.replica, follower, participant.files, 0, *oracle_);
        };
    });
}

void SequencerWorkload::add_operator() {
    Node& node = any_node();
    (void)add("operator", node, [this, options = options(node, "operator")](Participant&) {
        return [this, options](Client& client) {
            return std::make_unique<OperatorLife>(client, options, replicas_, more_draws_.next(), *oracle_);
        };
    });
}

void SequencerWorkload::add_observer(const std::string& name) {
    Node& node = any_node();
    const sequencer::FeedReader::Options feed{.members = members_,
        .channel = options(node, name).channel,
        .position = 0,
        .spares_leader = true,
        .credentials = options(node, name).credentials};
    (void)add(name, node, [this, feed, name](Participant&) {
        return [this, feed, name](Client& client) {
            sequencer::FeedReader::Options options = feed;
            const std::size_t entry = draws_.below(oracle_->entries() + 1);
            options.position = entry == 0 ? 0 : oracle_->position_behind(entry - 1);
            return std::make_unique<ObserverLife>(client, name, options, entry, draws_.next(), *oracle_);
        };
    });
}

void SequencerWorkload::add_careless(const std::string& name) {
    Node& node = any_node();
    (void)add(name, node, [this, name, options = options(node, name)](Participant&) {
        return [this, name, options](Client& client) {
            return std::make_unique<CarelessLife>(client, name, options, draws_.next(), *oracle_);
        };
    });
}

void SequencerWorkload::look(bool is_quiet) {
    for (const auto& participant : participants_) {
        const std::string why = participant->process->take_end();
        participant->lacks_log =
            participant->lacks_log || why.find("begin with a newer snapshot") != std::string::npos;
        count(SequencerCount::kTailCut, why.find("this eager replica") != std::string::npos ? 1 : 0);
        if (!why.empty() && stage_->verdict.verbose()) {
            stage_->verdict.note(participant->process->name() + " ended: " + why);
        }
    }
    if (!is_quiet) {
        disturb();
    }
    if (!is_quiet && is_eager_) {
        strand_tail();
    }
}

void SequencerWorkload::strand_tail() {
    const auto replica_of = [](const auto& participant) {
        return dynamic_cast<const ReplicaLife*>(participant->process->life());
    };
    const auto eager = std::ranges::find_if(participants_, [&](const auto& participant) {
        return replica_of(participant) != nullptr && replica_of(participant)->is_ahead();
    });
    const Instant now = stage_->time.now;
    if (eager == participants_.end() || now < strand_at_ || !more_draws_.chance(0.05)) {
        return;
    }
    const Instant until = now + milliseconds(more_draws_.between(100, 200));
    strand_at_ = until + milliseconds(100);
    const int own = (*eager)->process->node().index();
    for (const auto& host : stage_->hosts) {
        if (host->id() != own) {
            stage_->net.cut(own, host->id(), until, kLogPort);
            stage_->net.cut(host->id(), own, until, kConsensusPort);
        }
    }
    if (more_draws_.chance(0.5)) {
        // The eager replica wakes first, with a tail to read and with the news of another leader.
        for (const auto& participant : participants_) {
            if (replica_of(participant) != nullptr) {
                stage_->scheduler.pause(
                    participant->id, now + milliseconds(participant == *eager ? 95 : 110));
            }
        }
    }
}

/// One dies, ends in order, stands still, or is started twice.
void SequencerWorkload::disturb() {
    if (!has_trouble_ || !draws_.chance(0.004)) {
        return;
    }
    Participant& participant = *participants_[draws_.below(participants_.size())];
    SimProcess::Life* life = participant.process->life();
    const Duration absence =
        milliseconds(draws_.chance(0.5) ? draws_.between(0, 10) : draws_.between(10, 200));
    if (life == nullptr) {
        return;
    }
    if (draws_.chance(0.4)) {
        count(SequencerCount::kLagged);
        return stage_->scheduler.pause(participant.id, stage_->time.now + absence);
    }
    if (auto* replica = dynamic_cast<ReplicaLife*>(life)) {
        const bool is_in_order = draws_.chance(0.5);
        count(is_in_order ? SequencerCount::kReplicaClosed : SequencerCount::kReplicaKilled);
        if (is_in_order) {
            replica->close();
        }
    } else if (dynamic_cast<GatewayLife*>(life) != nullptr) {
        if (draws_.chance(0.5)) {
            count(SequencerCount::kGatewayDoubled);
            return participant.process->double_up();
        }
        count(SequencerCount::kGatewayKilled);
        if (draws_.chance(0.3)) {
            participant.has_left = true;
            return participant.process->die(seconds(60));
        }
    } else if (dynamic_cast<RequesterLife*>(life) != nullptr) {
        count(SequencerCount::kGatewayKilled);
    } else {
        count(SequencerCount::kObserverKilled);
    }
    participant.process->die(absence);
}

void SequencerWorkload::stop() {
    is_stopping_ = true;
    for (const auto& participant : participants_) {
        participant->process->each_life([](SimProcess::Life& life) { life.stop(); });
    }
}

std::string SequencerWorkload::missing(const Participant& participant) const {
    const SimProcess::Life* life = participant.process->life();
    // Members that have lost their disks begin anew with a snapshot, and keep the log for those that write.
    const std::string& name = participant.process->name();
    if (participant.has_left || !participant.build.has(oracle_->versions().active()) ||
        (participant.lacks_log && (name == "engine/standby" || name == SequencerOracle::kCanary))) {
        return "";
    }
    if (life == nullptr) {
        return "it does not run";
    }
    if (const auto* observer = dynamic_cast<const ObserverLife*>(life)) {
        return observer->position() >= committed()
                   ? ""
                   : "it has read the log up to " + std::to_string(observer->position()) + " of " +
                         std::to_string(committed());
    }
    if (const auto* gateway = dynamic_cast<const GatewayLife*>(life)) {
        return gateway->missing();
    }
    if (const auto* requester = dynamic_cast<const RequesterLife*>(life)) {
        return requester->missing();
    }
    if (const auto* careless = dynamic_cast<const CarelessLife*>(life)) {
        return careless->is_done() ? "" : "its last batch is not in the order";
    }
    if (const auto* commander = dynamic_cast<const OperatorLife*>(life)) {
        return oracle_->is_held()             ? "the application waits for its word"
               : commander->awaits_snapshot() ? "its last snapshot has no answer"
                                              : "";
    }
    const auto* replica = dynamic_cast<const ReplicaLife*>(life);
    return replica->index() == oracle_->index() ? ""
                                                : "it has come to index " + std::to_string(replica->index()) +
                                                      " of " + std::to_string(oracle_->index());
}

void SequencerWorkload::describe() const {
    for (const auto& participant : participants_) {
        const auto* replica = dynamic_cast<const ReplicaLife*>(participant->process->life());
        stage_->verdict.note(participant->process->name() + ": " + missing(*participant) +
                             (replica == nullptr      ? ""
                                 : replica->is_live() ? " (live)"
                                                      : " (not live)"));
    }
    const SequencerOracle::Counts& log = oracle_->counts();
    stage_->verdict.note("the log has " + std::to_string(log.inputs) + " inputs and " +
                         std::to_string(log.answers) + " answers up to index " +
                         std::to_string(oracle_->index()) + ", and " + std::to_string(log.refused) +
                         " refusals; unanswered: index " + std::to_string(oracle_->unanswered()));
    for (const auto& host : stage_->hosts) {
        const cluster::Member* member = host->member();
        const sequencer::SourceState* engine =
            member == nullptr
                ? nullptr
                : static_cast<const sequencer::OrderLayer*>(member->layer())->applied().find("engine");
        if (engine != nullptr) {
            stage_->verdict.note("member " + std::to_string(host->id()) + ": engine has " +
                                 std::to_string(engine->writers.size()) + " writers, verdict " +
                                 std::to_string(static_cast<int>(engine->dispute.verdict())) +
                                 " settled up to " + std::to_string(engine->dispute.settled()));
        }
    }
}

void SequencerWorkload::check_end() {
    if (stage_->verdict.verbose()) {
        describe();
    }
    for (const auto& participant : participants_) {
        if (const std::string lack = missing(*participant); !lack.empty()) {
            return stage_->verdict.fail(
                participant->process->name() + ": " + lack + ", although nothing is wrong");
        }
        const SimProcess::Life* life = participant->process->life();
        if (const auto* observer = dynamic_cast<const ObserverLife*>(life)) {
            count(SequencerCount::kReplay, observer->counts().replays);
            count(SequencerCount::kLeftBehind, observer->counts().left_behind);
        } else if (const auto* replica = dynamic_cast<const ReplicaLife*>(life)) {
            count(SequencerCount::kTimer, replica->timers());
            count(SequencerCount::kSnapshotLoaded, participant->files.loaded);
            if (const Findings* found = replica->findings()) {
                count(SequencerCount::kCanaryOutput, found->outputs);
                if (found->differences > 0 &&
                    (options_.differs_from == 0 || found->first.front().index < options_.differs_from)) {
                    return stage_->verdict.fail("the canary finds a difference where all builds are alike");
                }
            }
        }
    }
    oracle_->check_end();
    const SequencerOracle::Counts& log = oracle_->counts();
    count(SequencerCount::kInput, log.inputs);
    count(SequencerCount::kAnswer, log.answers);
    count(SequencerCount::kPublished, log.published);
    count(SequencerCount::kRefused, log.refused);
    count(SequencerCount::kOpened, log.opened);
    count(SequencerCount::kGone, log.gone);
    count(SequencerCount::kTick, log.ticks);
    count(SequencerCount::kReadAhead, log.read_ahead);
    count(SequencerCount::kPromoted, log.promoted);
    count(SequencerCount::kAskedSnapshot, log.snapshots);
    count(SequencerCount::kTrueTime, log.true_times);
    count(SequencerCount::kDiverged, log.diverged);
    count(SequencerCount::kSwitchedInPlace, oracle_->versions().count(sequencer::ChangeKind::kInPlace));
    count(SequencerCount::kHandedOver, oracle_->versions().count(sequencer::ChangeKind::kDone));
    count(SequencerCount::kHandOverCancelled, oracle_->versions().count(sequencer::ChangeKind::kCancelled));
    count(SequencerCount::kSkipped, oracle_->versions().count(sequencer::ChangeKind::kSkipped));
    count(SequencerCount::kHeld, oracle_->votes().times_held());
    count(SequencerCount::kContinued, oracle_->votes().times_continued());
}

}  // namespace

SequencerWorldResult run_sequencer_world(std::uint64_t seed, bool verbose, SealedCounts* sealed) {
    SequencerWorldResult result;
    result.cluster =
        ClusterWorld(seed, verbose, sealed, std::make_unique<SequencerWorkload>(seed, result.counts)).run();
    return result;
}

}  // namespace fulmar::sim
