/// A world in which the application has bugs of its own. It throws, dies, hangs, forgets a field in its
/// snapshots, or answers wrongly. Sound calls are killed too. While the trouble stands, the cluster may elect
/// a leader, change its members, or be recovered or restored. A supervisor restarts replicas, and the
/// operator only follows the status. In other worlds one of three replicas drifts in silence.
///
/// What must hold: all of history_oracle.h and bugs_model.h; a replica parks only as a witness; the service
/// comes back after each bug; in the end the status is clean, and fresh replicas have the model's state.
/// Only the operator ends a halt, or a dispute between two replicas.
/// No replica begins with another build's quick-start snapshot.
/// No hand-over, restart or advised command gives the drifted state to another replica.
/// threads: one.
#pragma once

#include <deque>

#include "tests/sim/bugs/bugs_life.h"
#include "tests/sim/bugs/bugs_operator.h"
#include "tests/sim/together/together_world.h"

namespace fulmar::sim {

class BugsWorld final : public TogetherWorld {
  public:
    BugsWorld(std::uint64_t seed, bool verbose);
    ~BugsWorld() override;
    [[nodiscard]] RunResult run_and_count();

  private:
    struct Faulty {
        FaultyLife::Home home;
        SimProcess* process = nullptr;

        [[nodiscard]] const FaultyLife* life() const {
            return static_cast<const FaultyLife*>(process->life());
        }
    };

    void add_faulty(const std::string& name, sequencer::VersionRange versions, bool writes);
    void live() override;
    void step() override;
    void disturb() override;
    [[nodiscard]] std::string missing() override;

    void play_aimed_scene();
    [[nodiscard]] Bug draw_bug();
    void suffer(const Bug& bug);
    void deploy_bad_version();
    /// Returns when a replica has a new quick-start snapshot, or when the leader seems to ask for none.
    bool await_quick_start();
    void roll_back();
    void hand_over_parked();
    /// Lets something befall the cluster when the last bug has struck, and waits for the service.
    void endure();
    void shake_cluster();
    void switch_to_other();
    void await_answers();
    [[nodiscard]] Duration restart_time() { return milliseconds(draws_.between(1, 100)); }
    bool restart_replicas();
    bool restart_diverged();
    void restart_host();
    bool kill_hung(std::uint32_t process);
    bool correct_build();

    // bugs_stops.cc
    void halt_and_restart();
    void restore_to_fault();
    void hold_even_dispute();

    // bugs_drift.cc
    void suffer_drift();
    void await_snapshot(const std::string& replica);
    void watch_drift();
    bool end_replica(const std::string& name);

    const bool aims_at_diverged_throw_;
    const bool aims_at_cut_hand_over_;
    BugCounts counts_;
    Bugs bugs_;
    ChainModel model_{verdict_, bugs_, counts_};
    ObedientOperator obedient_;
    std::deque<Faulty> faulty_;
    Faulty* drifter_ = nullptr;
    std::uint32_t last_process_ = 0;
    bool has_second_version_ = false;
    bool has_branched_ = false;
};

}  // namespace fulmar::sim
