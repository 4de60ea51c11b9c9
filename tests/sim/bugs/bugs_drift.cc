// One of three replicas gets a wrong state that no answer shows at first. The other two must keep theirs.
#include <algorithm>

#include "tests/sim/aim.h"
#include "tests/sim/bugs/bugs_world.h"

namespace fulmar::sim {

/// Nobody is killed at random here. A replica that restarts before anything has shown the drift cannot know
/// that the newest snapshot is wrong.
void BugsWorld::suffer_drift() {
    await("all replicas are live", [this] {
        return std::ranges::all_of(
            faulty_, [](const Faulty& each) { return each.life() != nullptr && each.life()->is_live(); });
    });
    await_snapshot("a");  // The replicas learn what a hash costs.
    run_for(milliseconds(300));
    eager_ = nullptr;  // It stays where it is.
    if (SimProcess::Life* life = drifter_->process->life()) {
        verdict_.note(drifter_->process->name() + " drifts");
        counts_.add(BugCount::kDrifted);
        static_cast<FaultyLife*>(life)->drift();
    }
    if (aims_at_quick_starts(plan_.seed)) {
        await_quick_start();
    }
    for (std::uint64_t left = draws_.below(4); left > 0; --left) {
        await_snapshot(drifter_->process->name());
        run_for(milliseconds(draws_.between(0, 1'500)));
    }
    if (draws_.chance(0.5)) {
        switch_to_other();
    }
    obedient_.leave_for(milliseconds(draws_.between(0, 1'500)));
    bugs_.add({.harm = Harm::kShowsDrift});
    await("an answer shows the drift", [this] { return bugs_.has_struck(); });
    run_for(milliseconds(draws_.between(400, 1'000)));
    if (ClusterHost* leading = draws_.chance(0.3) ? leader() : nullptr) {
        counts_.add(BugCount::kLeaderKilled);
        kill(*leading, milliseconds(draws_.between(1, 300)), false);
        obedient_.leave_for(seconds(3));  // A new leader needs a moment to hear the replicas.
        run_for(seconds(3));
    }
    if (!drifter_->home.options.writes) {
        restart_diverged();  // The status has no remedy for a standby.
    }
    const auto is_wrong = [](const Faulty& each) {
        return each.life() != nullptr && (each.life()->has_drifted() || each.life()->has_diverged());
    };
    await("the status is clean",
        [&] { return obedient_.worry().empty() && std::ranges::none_of(faulty_, is_wrong); });
}

void BugsWorld::await_snapshot(const std::string& replica) {
    const std::uint64_t before = oracle_.index();
    obedient_.plan("snapshot " + std::string(HistoryOracle::kRequired) + " " + replica);
    await("the members keep a snapshot", [&] {
        const sequencer::ClaimedApplication* engine = oracle_.claims().find(HistoryOracle::kRequired);
        return engine != nullptr && !engine->snapshots.empty() &&
               engine->snapshots.back().place.index > before;
    });
    obedient_.plan("");
}

void BugsWorld::watch_drift() {
    for (const Faulty& replica : faulty_) {
        if (&replica != drifter_ && replica.life() != nullptr && replica.life()->has_drifted()) {
            verdict_.fail(replica.process->name() + " has got the state that only " +
                          drifter_->process->name() + " had, against two replicas that agreed");
        }
    }
}

bool BugsWorld::end_replica(const std::string& name) {
    const auto found = std::ranges::find_if(faulty_,
        [&name](const Faulty& each) { return each.life() != nullptr && each.process->name() == name; });
    if (found == faulty_.end()) {
        return false;
    }
    verdict_.note("the operator ends " + name);
    counts_.add(BugCount::kOutvotedEnded);
    found->process->die(kForEver);  // It comes back when the host restarts.
    return true;
}

}  // namespace fulmar::sim
