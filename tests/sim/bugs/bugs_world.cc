#include "tests/sim/bugs/bugs_world.h"

#include <algorithm>
#include <array>
#include <utility>

#include "tests/sim/aim.h"

namespace fulmar::sim {

using sequencer::Callback;

BugsWorld::BugsWorld(std::uint64_t seed, bool verbose)
    : TogetherWorld(seed, verbose,
          {.founders = base::Prng(seed, 79).chance(0.5) ? 1 : 3,
              .pace = {microseconds(500), milliseconds(6)},
              .connect_timeout = SequencerOptions{}.connect_timeout,
              .thinning = 3,
              .has_tallies = false,
              .timeout = seconds(30),
              .hash_cost = aims_at_slow_hashes(seed) ? kSlowHash : Duration{}}),
      aims_at_diverged_throw_(aims_at_diverged_throw(seed)),
      aims_at_cut_hand_over_(hands_over_ && aims_at_cut_hand_over(seed)),
      obedient_(time_, verdict_, counts_,
          {std::bind_front(&BugsWorld::kill_hung, this), [this] { return correct_build(); },
              [this] { return drifter_ != nullptr ? restart_diverged() : restart_replicas(); },
              std::bind_front(&BugsWorld::end_replica, this)}) {
    oracle_.judge_outputs_by(model_);
    seeker_->die(kForEver);
    has_second_version_ = !hands_over_;
    const sequencer::VersionRange versions{1, hands_over_ ? 1U : 2U};
    add_faulty("a", versions, true);
    const bool has_eager = aims_at_eager_beside_leader(seed) && !aims_at_diverged_throw_;
    if (aims_at_drift(seed) && !aims_at_cut_hand_over_) {
        add_faulty("c", versions, true);
        add_faulty("b", versions, draws_.chance(0.8) || has_eager);
        drifter_ = &faulty_.back();
    } else if (aims_at_even_dispute(seed)) {
        add_faulty("b", versions, true);
    } else if (has_eager || aims_at_quick_starts(seed) || (draws_.chance(0.6) && !aims_at_diverged_throw_)) {
        add_faulty("b", versions, draws_.chance(0.8) || has_eager);
    }
    if (has_eager) {
        make_eager(*faulty_.back().process, faulty_.back().home.options);
    }
}

BugsWorld::~BugsWorld() {
    processes_.clear();
    hosts_.clear();
}

void BugsWorld::add_faulty(const std::string& name, sequencer::VersionRange versions, bool writes) {
    Faulty& replica = faulty_.emplace_back();
    FaultyLife::Home& home = replica.home;
    home.versions = versions;
    home.hash_cost = shape_.hash_cost;
    if (aims_at_rare_hashes(plan_.seed)) {
        home.hash_interval = std::uint64_t{1} << 30;
    }
    home.files.is_for_quick_starts = aims_at_quick_starts(plan_.seed);
    home.files.has_folder = draws_.chance(0.5) || home.files.is_for_quick_starts;
    home.options.sequencer = options_of(name);
    home.options.replica = name;
    home.options.writes = writes;
    home.options.awaits_switch = !versions.has(1);
    home.options.snapshot_interval = milliseconds(draws_.between(100, 1'000));
    replica.process = &add(name, *nodes_.back(), [this, &home](Client& client) {
        return std::make_unique<FaultyLife>(client, home, ++last_process_,
            FaultyLife::Surroundings{verdict_, bugs_, counts_, oracle_, draws_});
    });
    replica.process->restart_after(milliseconds(draws_.between(20, 200)));
}

// ---- the story

void BugsWorld::live() {
    if (aims_at_cut_hand_over_) {
        hand_over_parked();
    }
    operator_->die(kForEver);  // It has only raised the level.
    has_trouble_ = drifter_ == nullptr;
    if (draws_.chance(0.2)) {
        await_purge();
    }
    play_aimed_scene();
    if (aims_at_quick_starts(plan_.seed) && drifter_ == nullptr) {
        roll_back();
    }
    if (drifter_ != nullptr) {
        suffer_drift();
    }
    for (int left = drifter_ != nullptr ? 0 : 2; left > 0 && !verdict_.failed(); --left) {
        draws_.chance(0.3) ? deploy_bad_version() : suffer(draw_bug());
    }
    with_members(1, [this] { has_trouble_ = false; });
    restart_host();
    await_answers();
}

void BugsWorld::play_aimed_scene() {
    if (aims_at_diverged_throw_) {
        faulty_.front().home.files.has_folder = false;
        bugs_.add({.harm = Harm::kAnswersOtherwise});
        await_answers();
        bugs_.add({.harm = Harm::kThrows, .spares = 5, .victims = 3});
        endure();
    } else if (aims_at_skip_after_restore(plan_.seed)) {
        await_answers();
        obedient_.leave_for(kForEver);
        bugs_.add({.harm = Harm::kThrows, .callback = Callback::kTimer});
        await("the bug strikes", [this] { return bugs_.has_struck(); });
        has_branched_ = true;
        with_members(1, [this] { restore(); });
        seeker_->die(kForEver);
        endure();
    } else if (aims_at_halt(plan_.seed)) {
        halt_and_restart();
    } else if (aims_at_restore_to_fault(plan_.seed)) {
        restore_to_fault();
    } else if (aims_at_even_dispute(plan_.seed)) {
        hold_even_dispute();
    } else if (aims_at_diverged_heir(plan_.seed)) {
        switch_to_other();
        bugs_.add({.harm = Harm::kAnswersOtherwise});
        await_answers();
        restart_host();
        endure();
    }
}

Bug BugsWorld::draw_bug() {
    using enum Harm;
    constexpr std::array kHarms{kThrows, kThrows, kThrows, kDies, kDies, kHangs, kKilledOnce, kLacksMemory,
        kForgets, kAnswersOtherwise, kAnswersMore};
    constexpr std::array kCalls{Callback::kMessage, Callback::kMessage, Callback::kMessage,
        Callback::kMessage, Callback::kTimer, Callback::kTimer, Callback::kSource, Callback::kLoadSnapshot,
        Callback::kLive};
    Bug bug{.harm = kHarms[draws_.below(kHarms.size())]};
    if (bug.harm <= kLacksMemory) {
        bug.callback = kCalls[draws_.below(kCalls.size() - (bug.harm == kHangs ? 2 : 0))];
    }
    if (bug.harm == kForgets || (bug.harm == kDies && draws_.chance(0.1))) {
        bug.callback = Callback::kTakeSnapshot;
    }
    if (bug.callback == Callback::kMessage) {
        bug.spares = draws_.between(0, 10);
        bug.victims = bug.harm != kHangs && draws_.chance(0.2) ? 3 : 1;
    }
    bug.replica = draws_.chance(0.2) ? "a" : "";
    return bug;
}

void BugsWorld::suffer(const Bug& bug) {
    const std::string snapshot = "snapshot " + std::string(HistoryOracle::kRequired);
    if (bug.callback == Callback::kLoadSnapshot) {
        obedient_.plan(snapshot);
        await("the members keep a snapshot", [this] {
            const sequencer::ClaimedApplication* engine = oracle_.claims().find(HistoryOracle::kRequired);
            return engine != nullptr && !engine->snapshots.empty();
        });
    }
    bugs_.add(bug);
    obedient_.plan(bug.callback == Callback::kTakeSnapshot ? snapshot : "");
    if (bug.callback == Callback::kSource) {
        gateway_->die(restart_time());
    } else if (bug.callback == Callback::kLoadSnapshot || bug.callback == Callback::kLive) {
        restart_replicas();
    } else if (draws_.chance(bug.harm == Harm::kForgets ? 0.5 : 0.1)) {
        switch_to_other();
    }
    endure();
}

/// The other version fails at its start, at its first message, or when it has written.
void BugsWorld::deploy_bad_version() {
    Bug bug{.harm = draws_.chance(0.7) ? Harm::kThrows : Harm::kDies, .version = 3 - model_.active()};
    if (const double draw = draws_.unit(); draw < 0.25) {
        bug.callback = hands_over_ ? Callback::kLive : Callback::kVersion;
    } else if (draw < 0.75) {
        bug.spares = draws_.between(1, 30);
    }
    bugs_.add(bug);
    switch_to_other();
    endure();
}

bool BugsWorld::await_quick_start() {
    await_answers();
    const std::uint64_t before = oracle_.index();
    for (const Faulty& replica : faulty_) {
        if (SimProcess::Life* life = replica.process->life()) {
            static_cast<FaultyLife*>(life)->toil(seconds(11));
        }
    }
    const auto has_one = [before](const Faulty& each) {
        return each.home.quick_builds.lower_bound(before) != each.home.quick_builds.end();
    };
    for (const Instant end = time_.now + seconds(2);
         time_.now < end && std::ranges::none_of(faulty_, has_one);) {
        step();
    }
    return std::ranges::any_of(faulty_, has_one);
}

/// A build leaves quick-start snapshots, and another takes its place. The later bugs meet such snapshots too.
void BugsWorld::roll_back() {
    if (await_quick_start()) {
        counts_.add(BugCount::kRolledBack);
        bugs_.correct();
        restart_replicas();
        await_quick_start();
        restart_replicas();
        await_answers();
    }
}

/// The operator switches to version 2, whatever else the status advises.
void BugsWorld::hand_over_parked() {
    await_answers();
    obedient_.leave_for(kForEver);
    bugs_.add({.harm = Harm::kThrows, .version = 1});
    await("the bug strikes", [this] { return bugs_.has_struck(); });
    has_second_version_ = true;
    add_faulty("next", {2, 2}, true);
    command_ = sequencer_command({.verb = sequencer::ControlVerb::kSwitch,
        .name = std::string(HistoryOracle::kRequired),
        .version = 2});
    await("version 2 is active", [this] {
        if (ClusterHost* leading = leader(); leading != nullptr && &operator_->node() != &leading->node()) {
            operator_->move_to(leading->node());
        }
        return model_.active() == 2;
    });
    command_.clear();
    obedient_.leave_for({});
    check_cut_hand_overs();
}

void BugsWorld::switch_to_other() {
    if (!std::exchange(has_second_version_, true)) {
        add_faulty("next", {2, 2}, true);
        if (drifter_ != nullptr) {
            add_faulty("last", {2, 2}, true);  // The status would warn of one replica in place of three.
        }
    }
    const std::uint32_t other = 3 - model_.active();
    obedient_.plan("switch " + std::string(HistoryOracle::kRequired) + " --to " + std::to_string(other));
    await("the other version is active", [&] { return model_.active() == other; });
    obedient_.plan("");
}

void BugsWorld::endure() {
    for (const Instant end = time_.now + seconds(1); !bugs_.has_struck() && time_.now < end;) {
        step();
    }
    obedient_.plan("");
    obedient_.leave_for(milliseconds(draws_.chance(0.7) ? 0 : draws_.between(0, 1'500)));
    run_for(milliseconds(draws_.between(0, 500)));
    shake_cluster();
    await_answers();
}

void BugsWorld::shake_cluster() {
    const double draw = draws_.unit();
    if (ClusterHost* leading = leader(); draw < 0.25 && leading != nullptr) {
        counts_.add(BugCount::kLeaderKilled);
        kill(*leading, milliseconds(draws_.between(1, 300)), draws_.chance(0.5));
    } else if (draw < 0.4) {
        begin_change(*hosts_[draws_.below(hosts_.size())]);
    } else if (draw < 0.55) {
        restart_host();
    } else if (draw < 0.75 && !std::exchange(has_branched_, true)) {
        with_members(1, [this] { members().size() > 1 && draws_.chance(0.5) ? recover() : restore(); });
        seeker_->die(kForEver);
    }
}

void BugsWorld::await_answers() {
    const std::uint64_t before = oracle_.index();
    await("a new input is answered", [&] { return oracle_.last_input() > before && model_.owed() == 0; });
}

std::string BugsWorld::missing() {
    if (const std::string worry = obedient_.worry(); !worry.empty()) {
        return "the status says: " + worry;
    }
    if (const std::uint64_t index = model_.owed(); index != 0) {
        return "index " + std::to_string(index) + " lacks its output";
    }
    for (const Faulty& replica : faulty_) {
        const FaultyLife* life = replica.life();
        if (replica.home.versions.has(model_.active()) &&
            (life == nullptr || !life->is_live() || life->link() != model_.link() || life->has_drifted())) {
            return replica.process->name() + " is not live with the model's state";
        }
    }
    return TogetherWorld::missing();
}

// ---- what goes on meanwhile

void BugsWorld::step() {
    HistoryWorld::step();  // NOLINT(bugprone-parent-virtual-call): the parent has another operator
    switch_off_refused();
    watch_drift();
    if (ClusterHost* leading = time_.now >= operate_at_ ? leader() : nullptr) {
        operate_at_ = time_.now + milliseconds(draws_.between(10, 100));
        move_eager_to(*leading);
        obedient_.look(*leading);
        if (changing_ != nullptr) {
            advance_change(*leading->member());
        }
    }
}

void BugsWorld::disturb() {
    if (!draws_.chance(0.0005)) {
        return;
    }
    if (const double draw = draws_.unit(); draw < 0.3) {
        kill(*members()[draws_.below(members().size())], restart_time(), draws_.chance(0.5));
    } else {
        SimProcess& process = draw < 0.9 ? *faulty_[draws_.below(faulty_.size())].process : *gateway_;
        verdict_.note(process.name() + " is killed");
        process.die(restart_time());
    }
}

bool BugsWorld::restart_replicas() {
    verdict_.note("the replicas start again, with build " + std::to_string(bugs_.newest_build()));
    for (const Faulty& replica : faulty_) {
        replica.process->die(restart_time());
    }
    return true;
}

bool BugsWorld::restart_diverged() {
    for (const Faulty& replica : faulty_) {
        if (replica.life() != nullptr && replica.life()->has_diverged()) {
            verdict_.note(replica.process->name() + " starts again");
            replica.process->die(restart_time());
        }
    }
    return true;
}

/// The replicas forget their failures, and may lose their folders.
void BugsWorld::restart_host() {
    verdict_.note("the replicas' host restarts");
    counts_.add(BugCount::kHostRestarted);
    restart_replicas();
    for (Faulty& replica : faulty_) {
        for (auto& [key, page] : replica.home.pages) {
            page = {};
        }
        if (draws_.chance(0.5)) {
            replica.home.files.stored.clear();
        }
    }
}

bool BugsWorld::kill_hung(std::uint32_t process) {
    const auto found = std::ranges::find_if(faulty_, [process](const Faulty& each) {
        return each.life() != nullptr && each.life()->process() == process;
    });
    if (found == faulty_.end()) {
        return false;
    }
    if (!found->life()->hangs()) {
        verdict_.fail("the status says to kill " + found->process->name() + ", which does not hang");
    }
    verdict_.note("the operator kills " + found->process->name());
    counts_.add(BugCount::kHungProcessKilled);
    found->process->die(restart_time());
    return true;
}

bool BugsWorld::correct_build() {
    if (!bugs_.is_correctable()) {
        return false;
    }
    bugs_.correct();
    counts_.add(BugCount::kBuildCorrected);
    return restart_replicas();
}

RunResult BugsWorld::run_and_count() {
    const HistoryWorldResult result = run();
    using enum HistoryCount;
    for (const auto& [from, to] : {std::pair{kReleased, BugCount::kReleased}, {kPurged, BugCount::kPurged},
             {kGrownFromOne, BugCount::kMembersChanged}, {kAdded, BugCount::kMembersChanged},
             {kRemoved, BugCount::kMembersChanged}, {kRecovered, BugCount::kRecovered},
             {kRestored, BugCount::kRestored}}) {
        counts_.add(to, result.counts[static_cast<std::size_t>(from)]);
    }
    return {.hash = result.hash, .steps = result.steps, .counts = counts_.all, .failure = result.failure};
}

RunResult run_bugs_world(std::uint64_t seed, bool verbose) {
    return BugsWorld(seed, verbose).run_and_count();
}

}  // namespace fulmar::sim
