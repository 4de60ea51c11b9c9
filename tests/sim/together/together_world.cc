#include "tests/sim/together/together_world.h"

#include <algorithm>
#include <string>
#include <utility>

#include "tests/sim/aim.h"
#include "tests/sim/closed_port.h"
#include "tests/sim/requester_life.h"
#include "tests/sim/together/zones_world.h"

namespace fulmar::sim {

TogetherWorld::TogetherWorld(std::uint64_t seed, bool verbose, SealedCounts* sealed)
    : TogetherWorld(seed, verbose,
          {.hosts = aims_at_zones(seed) ? 2 * kZoneSize + (aims_at_rival_zone(seed) ? 1 : 0) : kHosts,
              .founders = aims_at_growth(seed) && !aims_at_zones(seed) ? 1 : 3,
              .pace = {microseconds(200), milliseconds(4)},
              .connect_timeout = SequencerOptions{}.connect_timeout,
              .thinning = 3,
              .hash_cost = aims_at_slow_hashes(seed) ? kSlowHash : Duration{},
              .sealed = sealed,
              .checks_snapshots = true}) {
    for (Replica& replica : replicas_) {
        replica.home.build = {1, hands_over_ ? 1U : 2U};
    }
    if (aims_at_eager_beside_leader(seed)) {
        make_eager(*replicas_.front().process, replicas_.front().home.options);
    }
    skipper_ = &add("skipper", *nodes_.front(),
        [this](Client& client) { return std::make_unique<CommandLife>(client, skip_); });
    observer_home_.options.sequencer = options_of("observer");
    observer_home_.options.writes = false;
    observer_home_.options.start = FirstIndex::kOldest;
    observer_home_.files.has_folder = false;
    observer_ = &add("observer", *nodes_.back(), [this](Client& client) {
        return std::make_unique<TallyLife>(client, observer_home_, oracle_, result_);
    });
    end_seeker_ = &add("end seeker", *nodes_.back(), [this](Client& client) {
        cluster_client::Visitor::Options options{
            .members = members_, .channel = observer_home_.options.sequencer.channel};
        return std::make_unique<EndLife>(client, std::move(options), oracle_);
    });
    if (aims_at_requesters(seed)) {
        add_requester();
    }
}

/// It pauses for 2 s of every 5 s, which is longer than a session lasts.
void TogetherWorld::add_requester() {
    const RequesterLife::Options life{.requester = {.sequencer = options_of("requester"),
                                          .name = "requester",
                                          .application = std::string(HistoryOracle::kRequired),
                                          .reads = reads_.next()},
        .interval = milliseconds(40),
        .is_paused = [this] { return !is_stopping_ && time_.now.ns % seconds(5).ns >= seconds(3).ns; }};
    requester_ = &add("requester", *nodes_.back(), [this, life](Client& client) {
        return std::make_unique<RequesterLife>(client, life, draws_.next(), oracle_.requests());
    });
}

std::string TogetherWorld::missing() {
    std::string lack = HistoryWorld::missing();
    if (!lack.empty() || requester_ == nullptr) {
        return lack;
    }
    const auto* life = static_cast<const RequesterLife*>(requester_->life());
    lack = life == nullptr ? "it does not run" : life->missing();
    return lack.empty() ? lack : "the requester is not done: " + lack;
}

void TogetherWorld::live() {
    TallyLife::Home next{.application = std::string(HistoryOracle::kRequired),
        .options = {},
        .build = {hands_over_ ? 2U : 1U, 2}};
    next.options.replica = "next";
    next.options.awaits_switch = hands_over_;
    next.files.has_folder = hands_over_ && draws_.chance(0.5);
    (void)add_replica(std::move(next));
    if (hands_over_ && aims_at_drift(plan_.seed)) {
        hand_over_beside_drifter();
    } else if (hands_over_ && aims_at_recovering_writer(plan_.seed)) {
        hand_over_while_writer_recovers();
    }
    for (Replica& replica : replicas_) {
        replica.home.throws_after = oracle_.index() + 50;  // No replica is that far yet.
    }
    command_ = sequencer_command(
        {.verb = sequencer::ControlVerb::kSnapshot, .name = std::string(HistoryOracle::kRequired)});
    run_for(milliseconds(draws_.between(0, 1'000)));
    command_.clear();

    if (draws_.chance(0.25)) {
        await_purge();
    }

    std::vector<std::function<void()>> events{
        [this] { switch_version(); },
        [this] { hands_over_ ? cancel_hand_over() : switch_version(); },
        [this] { draws_.chance(0.5) ? join_late() : with_members(3, [this] { replace_member(); }); },
        [this] { with_members(2, [this] { recover(); }); },
        [this] { with_members(1, [this] { restore(); }); },
    };
    // Two are left out.
    while (events.size() > 2 && !verdict_.failed()) {
        std::swap(events[draws_.below(events.size())], events.back());
        events.back()();
        events.pop_back();
        await_service();
    }
    with_members(1, [this] { await_purge(); });
    prune();
    if (aims_at_closed_port(plan_.seed)) {
        has_trouble_ = false;
        with_members(3, [this] {
            (void)try_closed_port(
                {time_, net_, verdict_, members(), [this](Duration time) { run_for(time); }}, plan_.seed);
        });
    } else if (aims_at_slow_disks(plan_.seed)) {
        has_trouble_ = false;
        with_members(3, [this] { slow_disks_down(); });
    }
}

void TogetherWorld::step() {
    HistoryWorld::step();
    if (is_stopping_ && requester_ != nullptr) {
        requester_->each_life([](SimProcess::Life& life) { life.stop(); });
    }
    if (failing_.host != nullptr) {
        watch_failing_disk();
    }
    switch_off_refused();
    if (has_trouble_) {
        disturb_more();
    }
    ClusterHost* leading = time_.now >= operate_at_ ? leader() : nullptr;
    if (leading == nullptr) {
        return;
    }
    operate_at_ = time_.now + milliseconds(draws_.between(10, 100));
    if (&operator_->node() != &leading->node()) {
        operator_->move_to(leading->node());
        skipper_->move_to(leading->node());
    }
    move_eager_to(*leading);
    skip_.clear();
    if (const std::uint64_t poison = oracle_.versions().poison(); poison != 0) {
        skip_ = sequencer_command({.verb = sequencer::ControlVerb::kSkip,
            .name = std::string(HistoryOracle::kRequired),
            .index = poison});
    }
    if (changing_ != nullptr) {
        advance_change(*leading->member());
    }
}

void TogetherWorld::make_eager(SimProcess& process, FollowerOptions& options) {
    options.is_eager = true;
    eager_ = &process;
    eager_options_ = &options;
}

void TogetherWorld::move_eager_to(ClusterHost& leading) {
    // It must not stay on the machine of a member that is gone for good.
    if (eager_ != nullptr && (eager_->life() != nullptr || !eager_->node().is_up()) &&
        &eager_->node() != &leading.node()) {
        eager_options_->sequencer.channel =
            "aeron:udp?endpoint=" + port::to_string(SimNet::address_of(leading.id())) + ":0";
        eager_->move_to(leading.node());
    }
}

void TogetherWorld::disturb_more() {
    if (!draws_.chance(0.005)) {
        return;
    }
    ClusterHost& host = *hosts_[draws_.below(hosts_.size())];
    if (const double draw = draws_.unit(); draw < 0.3) {
        prune();
    } else if (draw < 0.5 && !keeps_members_) {
        begin_change(host);
    } else if (host.member() == nullptr) {
        return;
    } else if (draw < 0.8) {
        read_beside(host);
    } else if (draw < 0.9) {
        cut_off(host);
    } else {
        fail_sync(host);
    }
}

void TogetherWorld::await_service() {
    const std::uint64_t before = oracle_.index();
    await("a new input is answered",
        [&] { return oracle_.last_input() > before && oracle_.unanswered() == 0; });
}

std::uint32_t TogetherWorld::command_switch() {
    const std::uint32_t other = oracle_.versions().active() == 1 ? 2 : 1;
    command_ = sequencer_command({.verb = sequencer::ControlVerb::kSwitch,
        .name = std::string(HistoryOracle::kRequired),
        .version = other});
    return other;
}

void TogetherWorld::set_distance(Duration distance) {
    for (const auto& host : hosts_) {
        net_.set_faults(host->id(), clients_machine(), {.distance = distance});
    }
}

/// A replica starts meanwhile, over a slow link.
void TogetherWorld::switch_version() {
    const Duration distance = milliseconds(draws_.between(0, 20));
    set_distance(distance);
    replicas_[draws_.below(replicas_.size())].process->die({});
    run_for(distance * draws_.between(0, 10));
    const std::uint32_t wanted = command_switch();
    await("the other version is active", [&] {
        if (!has_trouble_) {
            set_distance({});  // The slow link ends with the other troubles.
        }
        return oracle_.versions().active() == wanted;
    });
    command_.clear();
    run_for(distance * 5);
    set_distance({});
}

HistoryWorld::Replica& TogetherWorld::add_engine(const char* name, bool writes) {
    TallyLife::Home home{std::string(HistoryOracle::kRequired), {}};
    home.options.replica = name;
    home.options.writes = writes;
    return add_replica(std::move(home));
}

void TogetherWorld::await_live(std::span<Replica* const> replicas) {
    await("the replicas are live", [&replicas] {
        return std::ranges::all_of(replicas, [](const Replica* each) {
            const auto* life = static_cast<const TallyLife*>(each->process->life());
            return life != nullptr && life->has_reached(1);
        });
    });
}

/// The drifter is the only live replica when the operator switches. Its vote then ties with the writer's, and
/// the operator restarts it.
void TogetherWorld::hand_over_while_writer_recovers() {
    has_trouble_ = false;
    Replica& writer = replicas_.front();
    Replica& drifter = add_engine("drifter", false);
    await_live(std::array{&writer, &drifter});
    SimProcess* const eager = std::exchange(eager_, nullptr);
    const auto others = [&](Duration absence) {
        for (Replica& each : replicas_) {
            if (&each != &writer && &each != &drifter && each.home.build.has(1)) {
                each.process->die(absence);
            }
        }
    };
    others(kForEver);
    run_for(seconds(2));  // Their sessions end.
    writer.home.start_pace = milliseconds(draws_.between(30, 60));
    writer.process->die({});
    drifter.home.drifts = true;
    run_for(milliseconds(draws_.between(0, 300)));
    const std::uint32_t wanted = command_switch();
    await("a hand-over begins", [this] { return oracle_.versions().is_handing_over(); });
    await("the hand-over ends", [this] { return !oracle_.versions().is_handing_over(); });
    result_.count(HistoryCount::kWriterAwaited);
    writer.home.start_pace = {};
    drifter.home.drifts = false;
    drifter.process->die({});
    others({});
    await("the other version is active", [&] { return oracle_.versions().active() == wanted; });
    command_.clear();
    eager_ = eager;
    has_trouble_ = true;
}

/// The oracle fails if the members keep the drifter's state. Nobody is killed meanwhile, so that the sound
/// replicas stay a majority.
void TogetherWorld::hand_over_beside_drifter() {
    has_trouble_ = false;
    const std::array voters{&replicas_.front(), &add_engine("c", true), &add_engine("drifter", false)};
    await_live(voters);
    SimProcess* const eager = std::exchange(eager_, nullptr);
    run_for(milliseconds(300));
    voters.back()->home.drifts = true;
    const std::uint32_t wanted = command_switch();
    await("the other version is active", [&] { return oracle_.versions().active() == wanted; });
    command_.clear();
    voters.back()->home.drifts = false;
    eager_ = eager;
    has_trouble_ = true;
}

/// The incoming version dies. A pruning follows, which may cut at a member's snapshot just before.
void TogetherWorld::cancel_hand_over() {
    if (const ClusterHost* leading = leader()) {
        (void)leading->member()->operators().on_verb(cluster::OperatorVerb::kSnapshot, 0);
    }
    const std::uint32_t wanted = command_switch();
    await("a hand-over begins",
        [&] { return oracle_.versions().is_handing_over() || oracle_.versions().active() == wanted; });
    command_.clear();
    for (const Replica& replica : replicas_) {
        if (&replica != late_ && replica.home.build.has(wanted)) {
            replica.process->die(seconds(1));
        }
    }
    run_for(milliseconds(draws_.between(0, 800)));
    if (draws_.chance(0.7)) {
        command_ = sequencer_command(
            {.verb = sequencer::ControlVerb::kCancelSwitch, .name = std::string(HistoryOracle::kRequired)});
    }
    await("the hand-over ends", [this] { return !oracle_.versions().is_handing_over(); });
    command_.clear();
    run_for(milliseconds(draws_.between(0, 300)));
    prune();
}

HistoryWorldResult run_together_world(std::uint64_t seed, bool verbose) {
    SealedCounts unused;
    return aims_at_zones(seed)
               ? ZonesWorld(seed, verbose, aims_at_denied_zone(seed) ? &unused : nullptr).run()
               : TogetherWorld(seed, verbose).run();
}

}  // namespace fulmar::sim
