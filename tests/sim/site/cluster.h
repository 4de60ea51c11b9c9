/// The computers, and what their members, replicas and backups make of each other. It has histories, terms
/// and memberships, but no entries.
/// threads: one.  errors: kGeneric, why the leader refuses a command.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/site/computer.h"

namespace fulmar::site::model {

inline constexpr const char* kApplication = "bank";
inline constexpr const char* kHostNetwork = "10.0.1.";
/// ssh reaches a host with a DPDK port here, under the same last number.
inline constexpr const char* kSshNetwork = "10.0.3.";

struct Seat {
    std::string address;
    bool is_voter = false;
    /// That of its Log. With none, the leader takes the next empty one.
    std::optional<int> disk{};
};

/// The cluster that a founding or a restore has begun.
struct Order {
    Words histories;
    std::map<int, Seat> seats{};
    std::string active_build{};
    std::int64_t term = 1;
    std::optional<int> leader{};
    int leader_process = 0;
    std::optional<Step> command{};  ///< It takes effect in the next moment.

    [[nodiscard]] std::vector<int> voters() const;
};

class Cluster {
  public:
    using Presence = ClusterView::Presence;

    explicit Cluster(Run& run) : run_(run) {}

    std::deque<Computer> computers;
    std::deque<Order> orders;
    /// The members that the operator has removed from the folder.
    std::set<int> declared_gone;

    /// Takes what `ssh` takes, or a member's address.
    [[nodiscard]] Computer& computer(const std::string& machine);
    /// Returns the newest one that has a leader, or null.
    [[nodiscard]] Order* serving();
    [[nodiscard]] Presence presence(const Order& order, int member);
    [[nodiscard]] bool has_quorum(const Order& order, const std::set<int>& without = {});
    [[nodiscard]] std::map<std::string, ClusterView::Work> replicas(const Order& order);
    [[nodiscard]] bool has_live_replica(const Order& order);

    [[nodiscard]] MemberFacts facts_of(Computer& host);
    [[nodiscard]] std::optional<ClusterView> view_from(Computer& host);

    // cluster_changes.cc
    /// Processes get ready, members elect and catch up, and backups follow.
    void pass_moment();
    /// Call it when a process may have ended.
    void notice_ends();
    [[nodiscard]] Status command(Computer& host, const Step& step);
    /// This is `fulmar cluster found`. Returns false if it is refused.
    bool found_with(Computer& first);
    /// Begins a history after those, and returns the text of each voter's copy.
    [[nodiscard]] std::map<int, std::string> restore(Order from, const std::map<int, std::string>& voters);
    [[nodiscard]] const Log& copy_named(const std::string& text) const { return copies_.at(text); }
    /// The members go on with their logs in a new history, as after `fulmar cluster recover`.
    void recover(Order& order);
    /// These members go on with their logs, and all others are given up.
    void take_over(const std::vector<int>& kept);
    void check_placing(Computer& host);
    void check_setting_aside(Computer& host, const std::string& dir);

  private:
    /// Returns the one whose leader the host's member hears, or null.
    [[nodiscard]] Order* order_heard_by(Computer& host);
    [[nodiscard]] bool is_denied(const Order& order, Computer& host);

    // cluster_changes.cc
    [[nodiscard]] std::string new_history();
    void lead(std::size_t index);
    void catch_up(std::size_t index, int member);
    void back_up(Computer& machine);
    [[nodiscard]] Result<Order> changed_by(const Step& step, Order order);

    Run& run_;
    std::map<std::string, Log> copies_;
    std::set<int> disks_that_voted_;
};

/// Returns the id in a running member's settings.
[[nodiscard]] std::optional<int> member_on(Computer& host);

}  // namespace fulmar::site::model
