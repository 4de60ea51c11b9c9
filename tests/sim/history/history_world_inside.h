/// The machines and processes of a sequencer that lives long, and the story that it goes through.
/// threads: one.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "tests/sim/cluster_host.h"
#include "tests/sim/history/history_lives.h"
#include "tests/sim/history/history_oracle.h"
#include "tests/sim/history/history_world.h"
#include "tests/sim/world.h"

namespace fulmar::sim {

class HistoryWorld {
  public:
    struct Shape {
        int hosts = 3;
        int founders = 3;  ///< The other hosts are switched off at first.
        Scheduler::Pace pace{microseconds(20), milliseconds(2)};
        Duration connect_timeout = seconds(2);
        /// Drivers send so many times fewer heartbeats, and the gateway fewer and longer messages.
        int thinning = 1;
        bool has_tallies = true;         ///< Otherwise a derived world adds the replicas.
        Duration timeout = seconds(12);  ///< of await()
        Duration hash_cost{};            ///< of the replicas' state_hash
        SealedCounts* sealed = nullptr;  ///< null: packets are plain
        bool checks_snapshots = false;
    };

    HistoryWorld(std::uint64_t seed, bool verbose, const Shape& shape);
    virtual ~HistoryWorld();
    HistoryWorldResult run();

  protected:
    static constexpr std::int64_t kLogMax = 256 * 1024;
    static constexpr Duration kForEver = seconds(3600);

    struct Replica {
        TallyLife::Home home;
        SimProcess* process = nullptr;
    };

    // history_world.cc
    /// What happens between the first answer and the quiet end.
    virtual void live();
    void add_hosts();
    void add_tallies();
    void add_processes();
    SimProcess& add(std::string name, Node& node, SimProcess::Begin begin);
    Replica& add_replica(TallyLife::Home home);
    [[nodiscard]] SequencerOptions options_of(const std::string& who);
    [[nodiscard]] cluster_client::Visitor::Options visitor_options(bool is_bulk);
    [[nodiscard]] ClusterHost* leader();
    [[nodiscard]] std::vector<ClusterHost*> members() const;
    /// It is the last machine, and has no member.
    [[nodiscard]] int clients_machine() const { return shape_.hosts; }
    virtual void step();
    void run_for(Duration duration);
    /// Fails with `what` unless `is_done` in time.
    void await(const std::string& what, const std::function<bool()>& is_done);
    void await_purge();
    void take_members_in();
    /// Says what is not done yet, or is empty.
    [[nodiscard]] virtual std::string missing();
    void note_members();

    // history_world_events.cc
    virtual void disturb();
    void kill(ClusterHost& host, Duration absence, bool cuts_power);
    /// The operator edits the configuration of a killed member so that it lists all hosts.
    void list_all_hosts(ClusterHost& host) const { host.set_members(member_options_.members); }
    void upgrade();
    void join_late();
    void retire();
    void replace_member();
    void lose_disk(ClusterHost& host);
    /// Ends all members and the processes that must not outlive a history, and lets the others run dry.
    void stop_cluster();
    void recover();
    /// Branches the log of a stopped cluster's `survivor`, which has the committed log up to `shared`.
    void recover_from(ClusterHost& survivor, std::int64_t shared, std::span<const raft::MemberId> kept = {});
    /// The tool's part of that. Returns whether it has succeeded.
    [[nodiscard]] bool branch_log(ClusterHost& survivor, std::span<const raft::MemberId> kept);
    /// `last` happens just before the members stop. The index `to` is drawn unless it is given.
    void restore(
        const std::function<void()>& last = [] {}, std::optional<std::uint64_t> to = {});
    void restore_during_opening();
    /// Reads the backup's catalog as the tools do. A running backup's own does not follow the rules.
    [[nodiscard]] backup::Catalog list_backup();
    void await_new_history(cluster::BranchCause cause);
    /// Polls a tool's job and its disks while the world stands still.
    void run_tool(const std::vector<OpenDisk*>& disks, const std::function<bool(Instant)>& poll);
    [[nodiscard]] bool is_fine(const char* tool, const std::optional<Error>& error);

    const Shape shape_;
    base::Prng draws_;
    ReadsDraws reads_;
    WorldTime time_;
    Trace trace_;
    Counts transport_counts_;
    Verdict verdict_;
    WorldPlan plan_;
    SimNet net_;
    Scheduler scheduler_;
    std::unique_ptr<Sealing> sealing_;
    HistoryWorldResult result_;
    cluster::MemberOptions member_options_;
    std::string members_;
    std::vector<std::unique_ptr<Node>> nodes_;
    HistoryOracle::Hosts hosts_;
    std::vector<Instant> back_at_;
    std::vector<ClusterHost*> given_up_;  // They run on in a former history, and no client reaches them.
    HistoryOracle oracle_;

    std::deque<Replica> replicas_;
    Replica* late_ = nullptr;
    bool is_late_retired_ = false;
    GatewayOptions gateway_options_;
    std::deque<drivers::MemoryDisk> backup_disks_;  // one for each history
    std::vector<std::byte> command_;
    std::vector<std::unique_ptr<SimProcess>> processes_;
    SimProcess* gateway_ = nullptr;
    SimProcess* seeker_ = nullptr;
    SimProcess* backup_ = nullptr;
    SimProcess* operator_ = nullptr;

    bool has_trouble_ = false;
    bool is_stopping_ = false;
    bool holds_opening_ = false;  // until the new history begins
    Instant check_at_;
};

}  // namespace fulmar::sim
