/// The members of a simulated cluster, their clients, and what befalls them.
/// threads: one.
#pragma once

#include <memory>
#include <vector>

#include "tests/sim/cluster_app.h"
#include "tests/sim/cluster_host.h"
#include "tests/sim/cluster_oracle.h"
#include "tests/sim/cluster_workload.h"
#include "tests/sim/cluster_world.h"
#include "tests/sim/world.h"

namespace fulmar::sim {

class ClusterWorld {
  public:
    /// Without a workload, only clients of the key-value service use it.
    ClusterWorld(std::uint64_t seed, bool verbose, SealedCounts* sealed,
        std::unique_ptr<ClusterWorkload> workload = nullptr);
    ~ClusterWorld();
    ClusterWorldResult run();

  private:
    /// Clients have two, so that they can be on both sides of a parted net.
    static constexpr std::size_t kClientMachines = 2;
    static constexpr std::uint16_t kLogPort = 9003;
    static constexpr std::int32_t kShortSegment = 64 * 1024;
    static constexpr std::int64_t kShortInterval = 4 * 1024;

    void count(ClusterCount what, std::uint64_t by = 1) {
        result_.counts[static_cast<std::size_t>(what)] += by;
    }
    [[nodiscard]] int machines() const { return static_cast<int>(members_ + kClientMachines); }
    [[nodiscard]] int any_machine() {
        return static_cast<int>(draws_.below(static_cast<std::uint64_t>(machines())));
    }
    [[nodiscard]] ClusterHost& any_host() { return *hosts_[draws_.below(hosts_.size())]; }
    [[nodiscard]] ClusterHost* leader();
    void add_hosts(std::size_t members);
    void add_apps();
    void advance(Instant until);
    /// Advances in short steps until done() or until then.
    template <class Done>
    void advance_to(Instant until, Done&& done) {
        while (time_.now < until && !verdict_.failed() && !done()) {
            advance(earlier(until, time_.now + milliseconds(5)));
        }
    }
    [[nodiscard]] std::uint64_t answered() const;
    void disturb();
    /// 0: a kill; 1: a power cut; 2: one that tears what was not synced.
    void kill(ClusterHost& host, std::uint64_t how);
    void lose_disk(ClusterHost& host);
    /// Waits until the members have purged their logs, so that the victim has to install a snapshot.
    void lose_disk_after_purge();
    /// An operator takes the member in again whose disk is new.
    void replace_disk();
    /// An operator adds, promotes, demotes or removes a member, whatever else goes on.
    void change_members();
    /// Returns whether a host is in the leader's membership.
    [[nodiscard]] static bool belongs(const ClusterHost& host, const ClusterHost& leading) {
        return leading.member()->consensus().membership().find(host.id()) != nullptr;
    }
    void pause(ClusterHost& host, Duration duration);
    void part();
    /// A leader and half of the clients are on one side, everybody else is on the other; one member may hear
    /// both.
    void split(ClusterHost& leading);
    /// Whoever leads stands still until another one does, again and again, so that members lead anew in one
    /// life. True: that is going on.
    bool pass_round();
    /// Once it is time and commands flow, a follower hears its leader but gets nothing of the live log, for
    /// longer than it waits for that.
    void starve_follower();
    void heal();
    void close_port();
    [[nodiscard]] bool has_applied_all();
    void check_end();
    void describe() const;

    base::Prng draws_;
    WorldTime time_;
    Trace trace_;
    Counts transport_counts_;
    Verdict verdict_;
    WorldPlan plan_;
    std::size_t members_;
    SimNet net_;
    Scheduler scheduler_;
    std::unique_ptr<Sealing> sealing_;  // null: packets are plain
    std::vector<std::unique_ptr<Node>> nodes_;
    std::vector<std::unique_ptr<ClusterHost>> hosts_;
    std::vector<Scheduler::Id> host_ids_;
    std::vector<Instant> back_at_;
    std::vector<std::unique_ptr<ClusterApp>> apps_;
    std::unique_ptr<ClusterWorkload> workload_;
    history::Recorder history_;
    std::unique_ptr<ClusterOracle> oracle_;
    bool is_quiet_ = false;
    bool is_calm_ = false;                           // until the log names the disks
    raft::MemberId other_services_ = raft::kNobody;  // who runs others than the rest, by its configuration
    ClusterHost* disk_lost_ = nullptr;               // until the log names its new one
    raft::Term newest_term_ = 0;
    Instant round_until_{};  // the leadership goes round
    Instant next_pass_{};
    Instant split_until_{};      // the others are left alone, to go on without the leader
    bool awaits_purge_ = false;  // no other trouble comes before it
    Instant starve_at_ = Instant::never();
    std::uint64_t answered_before_ = 0;  // when starve_follower() looked last
    bool changes_members_ = false;
    std::size_t founders_ = members_;  // Neither they nor the clients are configured with the other hosts.
    raft::MemberId adding_ = raft::kNobody;
    Instant change_at_{};
    ClusterWorldResult result_;
};

}  // namespace fulmar::sim
