/// The cluster, the application and the callers on which the scenes of overload_world.h play.
/// threads: one.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "health/table.h"
#include "sequencer/leader/control/operator_types.h"
#include "tests/sim/overload/overload_lives.h"

namespace fulmar::sim::overload {

/// On sealed links the first of these machines is a tenant's.
inline constexpr int kLoudMachine = inboxes::kGatewaysMachine;
inline constexpr int kQuietMachine = kLoudMachine + 1;
inline constexpr int kSpareMachine = kLoudMachine + 2;

/// It is thrown when the world has failed, and ends the scene.
struct Failed {};

class OverloadStage {
  public:
    struct Options {
        Duration cost = milliseconds(1);  ///< of the handler
        int machines = 3;                 ///< for gateways
        std::size_t sessions_max = cluster::MemberOptions().sessions_max;
        bool is_sealed = false;
    };

    OverloadStage(const Options& options, std::uint64_t seed, bool verbose);
    [[nodiscard]] RunResult play(const std::function<void(OverloadStage&)>& scene);

    /// Starts an application, and waits until it is live.
    void start(Worker& worker, int machine);
    void await_live(const Worker& worker);
    /// Starts a process with gateways that are named NAME-0, NAME-1 ..., and waits until they are open.
    Callers& open(const RequesterOptions& options, int machine, int gateways = 1);
    void add_gateways(Callers& callers, RequesterOptions options, int machine, int gateways);
    void kill_last_callers() { last_callers_->die(seconds(3600)); }
    /// Kills the leader, and waits for the next one.
    void replace_leader();
    void command(const sequencer::ControlCommand& command);

    void run_for(Duration duration);
    void await(Duration bound, const std::string& what, const std::function<bool()>& is_done);
    [[nodiscard]] bool shows(health::Kind kind);
    /// Returns a figure of the leader's trouble of this kind, or an empty text.
    [[nodiscard]] std::string says(health::Kind kind, const std::string& figure);
    void at_most(const std::string& what, std::int64_t figure, std::int64_t bound);
    void at_most(const std::string& what, Duration figure, Duration bound);
    void at_least(const std::string& what, std::int64_t figure, std::int64_t bound);

    [[nodiscard]] inboxes::Stage& machines() { return stage_; }

    Worker bank;

  private:
    void check(bool holds, const std::string& text);
    [[nodiscard]] const cluster::Member& leader();

    base::Prng draws_;
    SealedCounts sealed_;
    std::vector<std::byte> command_;
    inboxes::Stage stage_;
    JobLedger ledger_{stage_.verdict()};
    SimProcess* last_callers_ = nullptr;
    std::int64_t elections_ = 0;
    std::uint64_t checked_ = 0;
};

}  // namespace fulmar::sim::overload
