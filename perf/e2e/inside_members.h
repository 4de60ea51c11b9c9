/// The members of a cluster in the measuring process, polled by its thread in turn: what the software costs
/// without the scheduling of as many processes as a machine may not have cores for.
/// threads: the measuring thread; each member's storage has one of its own.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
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
    };

    /// Returns when one of them leads. Their logs are in a directory that goes with this object.  errors: as
    /// of drivers::Node
    static Result<std::unique_ptr<InsideMembers>> start(const Options& options);
    ~InsideMembers();
    InsideMembers(const InsideMembers&) = delete;
    InsideMembers& operator=(const InsideMembers&) = delete;

    void poll();

    /// For the client's driver, which is to be made after this.
    [[nodiscard]] std::vector<std::string> client_ports() const;
    [[nodiscard]] std::string ingress() const;
    /// The client's address, as the leader reaches it.
    [[nodiscard]] std::string egress() const;

    /// Directory of the leader's media driver, to which processes on its machine attach.
    [[nodiscard]] const std::string& leader_driver_dir() const;

    /// What a round of all of them has taken since the last call.  units: ns, by member, the leader first
    [[nodiscard]] std::vector<double> take_round_times();

  private:
    explicit InsideMembers(const Options& options);
    [[nodiscard]] Status start_members();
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
