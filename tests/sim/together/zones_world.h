/// A world of together_world.h with two zones of three members. One zone votes, and the other has permanent
/// learners. The operator moves the votes there and back. The line becomes thin or long, and may be cut for
/// longer than the log is kept. Then the voting zone is lost: at rest, during a catch-up or in the middle of
/// a move. The other takes over with kept members, while the old zone may run again. That one returns empty
/// at last, and gets the votes again.
///
/// What must hold: all of together_world.h; a kept member whose log ends at or before the branch keeps its
/// disk and gets its vote; one that has committed beyond the branch never follows the new history. The
/// position from which a learner could take over never falls. An old zone that reaches the new one stops
/// serving. The real takeover chooses the steps and is interrupted at any of them, but recovers only one log.
///
/// Some seeds have a third zone of one member, which takes over too. Once the two hear each other, at most
/// one answers.
/// threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "operator_client/zone_takeover.h"
#include "tests/sim/together/together_world.h"
#include "tests/sim/together/zone_clients.h"

namespace fulmar::sim {

/// The oracle's members are the voters.
class ZonesWorld final : public TogetherWorld {
  public:
    ZonesWorld(std::uint64_t seed, bool verbose, SealedCounts* sealed);
    ~ZonesWorld() override { processes_.clear(); }

  private:
    static constexpr int kRivalZone = 2;

    /// What a member of the surviving zone held when it was stopped.
    struct StoppedLog {
        ClusterHost* host = nullptr;
        raft::DiskId disk;
        raft::Term last_term = 0;
        std::int64_t end = 0;
        std::int64_t committed = 0;   ///< and durable
        std::int64_t used_until = 0;  ///< of what it has applied, or 0 if that is not all durable
    };

    // zones_world.cc
    void live() override;
    void step() override;
    [[nodiscard]] bool is_removed(const ClusterHost& /*host*/) const override { return false; }
    [[nodiscard]] static int zone_of(raft::MemberId member) { return member / kZoneSize; }
    [[nodiscard]] std::vector<ClusterHost*> hosts_of(int zone) const;
    /// Tells the oracle the voters of the last committed membership.
    void follow_voters(const raft::Node& leading);
    /// Starts the zone's members with empty disks, and adds them as learners.
    void add_zone(int zone);
    /// The operator gives commands until the zone has the votes, or until so many votes have changed.
    void begin_move(int zone, int changes_max);
    void command_move_step(cluster::Member& leading, int zone);
    void move_to(int zone);

    // zones_line.cc
    void cut_line(const std::function<bool(raft::MemberId)>& is_on_one_side, Duration duration);
    void await_standby(int zone);
    /// Returns at some moment of the zone's catch-up.
    void fall_behind(int zone);
    void draw_line(int zone);
    void mend_line();
    void check_copies();

    // zones_takeover.cc
    void take_over(int zone);
    /// Cuts the line. `lagging` is cut off earlier, unless it is null.
    void strike_disaster(int zone, const ClusterHost* lagging);
    [[nodiscard]] std::vector<StoppedLog> note_logs(int zone);
    /// Stops all members, and lets the learners go back to their usable logs.
    void stop_all(std::vector<StoppedLog>& logs);
    /// Recovers the log of `survivor`, which leaves `logs`.
    void recover_zone(
        std::vector<StoppedLog>& logs, raft::MemberId survivor, std::span<const raft::MemberId> kept);
    /// Follows the manual's recipe for `cluster recover`.
    void recover_by_hand(std::vector<StoppedLog>& logs, const ClusterHost* lagging);
    /// Returns what is left.
    operator_client::HostLog cut_log(ClusterHost& host, std::int64_t position);
    /// Removes the part of a stopped learner's log from which the application cannot start.
    void go_back(StoppedLog& log);
    void restart_old_zone(int zone);
    void await_suspension();
    void settle_kept(const std::vector<StoppedLog>& kept);

    // zones_runs.cc
    using Recover = std::function<void(const operator_client::TakeoverChoice&)>;
    /// Runs the takeover until the zone has the votes. Returns whether it has recovered a log.
    bool run_takeovers(int zone, const Recover& recover);
    [[nodiscard]] operator_client::SeenHost look_at(ClusterHost& host);
    [[nodiscard]] static operator_client::HostLog host_log(raft::Term term, std::int64_t end,
        const raft::Membership& membership, const cluster::History& history);
    [[nodiscard]] operator_client::TakeoverView view_of(int zone);
    void take_step(ClusterHost& host, const operator_client::TakeoverStep& step);
    static void put_mark(ClusterHost& host, const std::optional<cluster::TakeoverMark>& mark);

    // zones_rivals.cc
    /// The oracle's clients cannot reach that zone, so it gets its own.
    ZoneClients& run_apart(int zone);
    /// Returns how many answers those clients get in some time.
    [[nodiscard]] std::uint64_t watch_answers(const ZoneClients& clients);
    void switch_off_apart();
    void meet_rival();

    base::Prng choices_;
    std::deque<ZoneClients> clients_apart_;
    /// The operator repeats this at the leader. It may be empty.
    std::function<void(cluster::Member&)> operation_;
    Instant repeat_at_;
    std::map<ClusterHost*, std::int64_t> usable_ends_;  // of the learners that check_copies() watches
    std::int64_t voters_position_ = 0;                  // of the membership that the oracle knows
    int vote_changes_ = 0;                              // since the last move began
};

}  // namespace fulmar::sim
