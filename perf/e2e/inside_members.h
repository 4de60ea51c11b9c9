/// The members of a cluster in the measuring process, polled by its thread in turn: what the software costs
/// without the scheduling of as many processes as a machine may not have cores for.
/// threads: the measuring thread, or with `cpu` one that they share; each member's storage has one of its own.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "drivers/node_runtime/node.h"
#include "fulmar/result.h"
#include "perf/e2e/cluster.h"
#include "perf/e2e/node.h"
#include "perf/e2e/options.h"

namespace fulmar::perf {

class InsideMembers {
  public:
    struct Options {
        int members = 3;
        raft::Durability durability = raft::Durability::kQuorum;
        bool is_sequencer = false;
        bool has_memif = false;  ///< between each two, and from the client to each; otherwise loopback
        std::int32_t mtu = 0;    ///< 0: the default
        std::string hugepages = "auto";
        std::string logs = ".";  ///< folder in which theirs is made
        /// After so much log it is cut off behind a snapshot; 0: never.  units: bytes
        std::int64_t snapshot_interval = std::int64_t{1} << 30;
        int cpu = -1;                  ///< They get a thread on this core, and nobody may call poll().
        bool times_all_turns = false;  ///< It suits long turns. Otherwise only some are timed.
    };
    /// A member's turn, and where its log stands afterwards. The leader's `member` is 0.
    struct Turn {
        std::size_t member = 0;
        Instant begin;
        Instant end;
        std::int64_t log_end = 0;
        std::int64_t commit = 0;
    };

    /// Returns when one of them leads. Their logs are in a directory that goes with this object.  errors: as
    /// of drivers::Node
    static Result<std::unique_ptr<InsideMembers>> start(const Options& options);
    ~InsideMembers();
    InsideMembers(const InsideMembers&) = delete;
    InsideMembers& operator=(const InsideMembers&) = delete;

    void poll();
    /// While it is set, it hears of each turn.
    std::function<void(const Turn&)> on_turn;

    /// For the client's driver, which is to be made after this.
    [[nodiscard]] std::vector<std::string> client_ports() const;
    [[nodiscard]] std::string ingress() const;
    [[nodiscard]] std::string leader_ingress() const;
    /// The client's address, as the leader reaches it.
    [[nodiscard]] std::string egress() const;

    /// Directory of the leader's media driver, to which processes on its machine attach.
    [[nodiscard]] const std::string& leader_driver_dir() const;

    /// What a round of all of them has taken since the last call.  units: ns, by member, the leader first
    [[nodiscard]] std::vector<double> take_round_times();
    /// What the leader's timed turns have taken since take_round_times().
    [[nodiscard]] Duration leader_time() const { return Duration{spent_ns_.front()}; }
    [[nodiscard]] bool times_all_turns() const { return options_.times_all_turns; }
    /// How long their own thread has had work so far.
    [[nodiscard]] Duration busy_time() const { return Duration{busy_ns_.load(std::memory_order_relaxed)}; }

  private:
    explicit InsideMembers(const Options& options);
    [[nodiscard]] Status start_members();
    void run_apart(std::promise<Status>& started);
    [[nodiscard]] drivers::NodeOptions options_of(int id) const;
    [[nodiscard]] std::string ingress_of(int id) const;
    [[nodiscard]] std::string feed_of(int id) const;
    /// Returns what a memif's specification needs at its end.
    [[nodiscard]] std::string memif_mtu() const;
    [[nodiscard]] std::string socket(const std::string& link) const { return dir_ + "/" + link + ".sock"; }

    const Options options_;
    const std::string dir_;
    std::string network_;                                ///< of loopback addresses, this process's
    std::vector<std::unique_ptr<drivers::Node>> nodes_;  ///< the leader first
    std::vector<std::int64_t> spent_ns_;
    std::int64_t rounds_ = 0;  ///< that were timed
    std::uint32_t polls_ = 0;
    int leader_ = 0;
    // relaxed: neither tells of anything else.
    std::atomic<bool> is_stopping_{false};
    std::atomic<std::int64_t> busy_ns_{0};
    std::thread thread_;
};

/// What a measurement of a cluster stands on: members, where they are to be in this process, and a client's
/// node.
struct ClusterStage {
    static Result<std::unique_ptr<ClusterStage>> open(
        const Options& options, const ClusterOptions& cluster, bool is_sequencer);

    // As the command line has them, and set to reach the members.
    Options options;
    ClusterOptions cluster;
    std::unique_ptr<InsideMembers> members;  ///< null: they are elsewhere
    std::unique_ptr<Node> node;
};

}  // namespace fulmar::perf
