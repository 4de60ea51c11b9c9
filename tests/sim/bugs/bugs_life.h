/// A replica's process that can die or hang inside its application. It supplies what the operating system
/// would: memory that outlives it, a thread that watches for hangs, and a child that checks snapshots.
/// threads: one.
#pragma once

#include <csetjmp>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/prng.h"
#include "sequencer/client/replica/follower_core.h"
#include "tests/sim/bugs/bugs_engine.h"
#include "tests/sim/history/history_lives.h"
#include "tests/sim/sim_process.h"
#include "tests/sim/snapshot_shelf.h"

namespace fulmar::sim {

class FaultyLife final : public SimProcess::Life {
  public:
    /// What outlives its process.
    struct Home {
        FollowerOptions options;
        sequencer::VersionRange versions{1, 1};
        SnapshotShelf::Files files{};
        std::map<std::uint64_t, sequencer::EventPage> pages{};
        Duration hash_cost{};
        std::optional<std::uint64_t> hash_interval{};
        std::map<std::uint64_t, int>
            quick_builds{};  ///< the build that has taken each quick start, by its index
    };
    struct Surroundings {
        Verdict& verdict;
        Bugs& bugs;
        BugCounts& counts;
        HistoryOracle& oracle;
        base::Prng& draws;
    };

    /// It runs the newest build.
    FaultyLife(Client& client, Home& home, std::uint32_t process, const Surroundings& world);

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override;
    [[nodiscard]] std::uint32_t process() const { return process_; }
    [[nodiscard]] bool hangs() const { return stopped_by_ == Harm::kHangs; }
    [[nodiscard]] bool is_live() const { return !stopped_by_ && core_.is_live(); }
    [[nodiscard]] std::uint64_t link() const { return engine_.state().link; }
    void drift() { engine_.drift(); }
    /// Handlers take no time here, so the world says how long they have worked.
    void toil(Duration time);
    [[nodiscard]] bool has_drifted() const { return engine_.state().drift != 0; }
    [[nodiscard]] bool has_diverged() const { return only_replica(core_).divergence().has_value(); }

  private:
    class Memory;
    class Checker;

    [[nodiscard]] FollowerOptions own_options();
    void on_error(const Error& error);
    std::optional<Harm> risk(sequencer::Callback callback, std::int64_t event, std::uint32_t version);
    /// A death or a hang jumps back to here, so no handler and no destructor sees it.
    int poll_core(Instant now);
    void watch_quick_starts();

    Home& home_;
    const Surroundings world_;
    const std::uint32_t process_;
    const int build_;
    const HistoryOracle::Moment started_ = world_.oracle.now();
    /// The watch's clock runs so many times faster, because idle seconds are most of a world's cost.
    const std::int64_t haste_;
    ChainEngine engine_;
    Follower::Core core_;
    std::optional<sequencer::HangWatch> watch_;
    std::optional<Harm> stopped_by_;
    std::uint64_t judged_link_ = 0;
    bool has_begun_ = false;
    std::set<std::string> known_files_;
    std::jmp_buf outside_{};
};

}  // namespace fulmar::sim
