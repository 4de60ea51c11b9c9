/// A history world in which features meet. Switches, a cancelled hand-over, a lost disk, a recovery and a
/// restore come in a drawn order. Meanwhile members are added, removed and cut off, syncs fail, messages are
/// skipped, and the backup is pruned. A removed member keeps running, and programs start beside it. One
/// replica may be eager, one may have drifted at a hand-over, and hashes may be slow. Some seeds have two
/// zones instead (zones_world.h).
///
/// What must hold: all of history_world.h; whatever the backup calls restorable restores, and no pruning
/// loses the required application.
/// threads: one.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "tests/sim/history/history_world_inside.h"

namespace fulmar::sim {

class TogetherWorld : public HistoryWorld {
  public:
    TogetherWorld(std::uint64_t seed, bool verbose, SealedCounts* sealed = nullptr);
    ~TogetherWorld() override { processes_.clear(); }

  protected:
    static constexpr int kHosts = 4;
    static constexpr int kZoneSize = 3;
    static constexpr Duration kSlowHash = milliseconds(100);

    struct FailingDisk {
        ClusterHost* host = nullptr;
        const cluster::Member* process = nullptr;  ///< in which the syncs began to fail
        std::uint64_t lost_before = 0;
        std::int64_t held = 0;  ///< how much of the committed log that process has called durable
    };

    /// It adds none of its own processes.
    TogetherWorld(std::uint64_t seed, bool verbose, const Shape& shape)
        : HistoryWorld(seed, verbose, shape), hands_over_(draws_.chance(0.5)) {}

    // together_world.cc
    void live() override;
    void step() override;
    [[nodiscard]] std::string missing() override;
    void add_requester();
    void disturb_more();
    /// Waits until an input that is not sent yet has its answer.
    void await_service();
    /// Returns the version that the operator now asks for.
    std::uint32_t command_switch();
    void switch_version();
    void cancel_hand_over();
    void hand_over_beside_drifter();
    void hand_over_while_writer_recovers();
    Replica& add_engine(const char* name, bool writes);
    void await_live(std::span<Replica* const> replicas);
    void make_eager(SimProcess& process, FollowerOptions& options);
    void move_eager_to(ClusterHost& leading);
    /// Sets how long packets take from the members to the clients' machine.
    void set_distance(Duration distance);

    // together_members.cc
    /// Begins to add or to remove this host, unless another change is under way.
    void begin_change(ClusterHost& host);
    void start_empty(ClusterHost& host);
    void advance_change(cluster::Member& leading);
    void note_refusal(const Status& answer);
    [[nodiscard]] virtual bool is_removed(const ClusterHost& host) const;
    /// Runs an event while the cluster has at least so many members, and these do not change.
    void with_members(std::size_t least, const std::function<void()>& event);
    void switch_off_refused();
    void cut_off(ClusterHost& host);
    void read_beside(ClusterHost& host);
    void fail_sync(ClusterHost& host);
    void watch_failing_disk();
    void slow_disks_down();

    // together_backup.cc
    void prune();
    /// Waits for the backup, and plans a restore to just before each hand-over of a parked replica.
    void check_cut_hand_overs();
    void check_restorable(OpenDisk& disk, const backup::Catalog& catalog);

    const bool hands_over_;
    std::vector<std::byte> skip_;
    SimProcess* skipper_ = nullptr;
    TallyLife::Home observer_home_{"observer", {}};
    SimProcess* observer_ = nullptr;
    SimProcess* end_seeker_ = nullptr;
    SimProcess* requester_ = nullptr;
    SimProcess* eager_ = nullptr;
    FollowerOptions* eager_options_ = nullptr;
    Instant operate_at_;
    ClusterHost* changing_ = nullptr;
    std::array<std::uint64_t, std::max(kHosts, 2 * kZoneSize + 1)>
        ended_{};  // how often each host had ended at the last step
    bool keeps_members_ = false;
    FailingDisk failing_;
};

}  // namespace fulmar::sim
