// The application stands still until the operator acts: it is halted, disputed, or parked after a restore.
#include <algorithm>

#include "tests/sim/bugs/bugs_status.h"
#include "tests/sim/bugs/bugs_world.h"

namespace fulmar::sim {

void BugsWorld::halt_and_restart() {
    await_answers();
    obedient_.leave_for(kForEver);
    Instant repeat_at;
    await("the application is halted", [&] {
        if (ClusterHost* leading = time_.now >= repeat_at ? leader() : nullptr) {
            repeat_at = time_.now + seconds(1);
            layer_of(*leading).execute(
                sequencer_command({sequencer::ControlVerb::kHalt, std::string(HistoryOracle::kRequired)}),
                leading->id(), leading->node().clock().now(), [](const cluster::CommandOutcome&) {});
        }
        return oracle_.engine()->is_halted;
    });
    counts_.add(BugCount::kHalted);
    for (int left = 3; left > 0 && !verdict_.failed(); --left) {
        if (ClusterHost* leading = draws_.chance(0.3) ? leader() : nullptr) {
            counts_.add(BugCount::kLeaderKilled);
            kill(*leading, milliseconds(draws_.between(1, 300)), draws_.chance(0.5));
        }
        restart_host();
        run_for(milliseconds(draws_.between(300, 1'500)));
        if (!oracle_.engine()->is_halted) {
            verdict_.fail("a restart of the same build has ended a halt");
        }
    }
    if (draws_.chance(0.5)) {
        bugs_.correct();
        restart_replicas();
        run_for(seconds(1));
    }
    obedient_.leave_for({});
    await_answers();
}

void BugsWorld::restore_to_fault() {
    constexpr std::string_view kThrows = "throws at index ";
    await_answers();
    obedient_.leave_for(kForEver);
    bugs_.add({.harm = Harm::kThrows, .spares = draws_.between(0, 10)});
    std::uint64_t index = 0;
    await("the status names the request", [&] {
        const std::string worry = obedient_.worry();
        const std::size_t at = worry.find(kThrows);
        index = at == std::string::npos ? 0 : std::stoull(worry.substr(at + kThrows.size()));
        return index != 0;
    });
    has_branched_ = true;
    with_members(1, [&] { restore([] {}, index); });
    counts_.add(BugCount::kRestoredToFault);
    seeker_->die(kForEver);
    // The next leader can learn of the fault only from replicas that have parked.
    run_for(seconds(4));
    await("a member leads", [this] { return leader() != nullptr; });
    if (ClusterHost* const first = leader()) {
        kill(*first, {}, false);
    }
    obedient_.leave_for({});
    await_answers();
}

/// Nobody is killed here, since a replica that starts again may agree with the order by chance.
void BugsWorld::hold_even_dispute() {
    has_trouble_ = false;
    await("both replicas write", [this] {
        return oracle_.engine() != nullptr && oracle_.engine()->writers.size() == 2 &&
               std::ranges::all_of(faulty_,
                   [](const Faulty& each) { return each.life() != nullptr && each.life()->is_live(); });
    });
    obedient_.leave_for(kForEver);
    bugs_.add({.harm = Harm::kAnswersOtherwise, .replica = draws_.chance(0.5) ? "a" : "b"});
    await("the replicas differ",
        [this] { return oracle_.engine()->dispute.verdict() != sequencer::Dispute::Verdict::kNone; });
    run_for(milliseconds(300));  // The leader may have taken outputs before it has applied the report.
    const std::uint64_t outputs = oracle_.engine()->sequence;
    run_for(seconds(2));
    if (oracle_.engine()->sequence != outputs) {
        verdict_.fail("one of two replicas that differ goes on answering");
    }
    counts_.add(BugCount::kHeldEven);
    has_trouble_ = true;
    endure();
}

}  // namespace fulmar::sim
