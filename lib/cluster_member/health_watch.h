/// Keeps a member's MemberHealth and its time current, and warns when a trouble begins.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "cluster_member/disk_room.h"
#include "cluster_member/leader_time.h"
#include "cluster_member/peer_vitals.h"
#include "cluster_member/standings.h"
#include "health/member_health.h"
#include "raft/node.h"

namespace fulmar::cluster {

class FormerMembers;
class SnapshotKeeper;
class StateMachine;

class HealthWatch {
  public:
    /// All of these outlive the watch.
    struct Parts {
        const MemberOptions& options;
        port::Clock& clock;
        archive::StorageHub& storage;
        ConsensusLinks& links;
        raft::Node& node;
        const FormerMembers& former;
        const StateMachine& state;
        const SnapshotKeeper& snapshots;
    };
    explicit HealthWatch(const Parts& parts);

    /// Returns whether it has renewed the health, which it does every few milliseconds.
    bool poll(Instant now) { return now >= look_at_ && (look(now), true); }
    /// Returns false if the message is none of VitalsMessages.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);
    /// MemberOptions::members has changed.
    void on_members();
    /// A query has failed. Only the first failure is reported, because clients choose how many there are.
    void on_failed_query(const Error& error);
    void set_lost_clients(bool has_lost);
    void set_lacks_ring(bool lacks) { health_.lacks_ring = lacks; }
    void set_superseded(bool is_superseded) { health_.is_superseded = is_superseded; }
    void set_may_found_alone(bool may) { health_.may_found_alone = may; }
    /// See PeerHistories::is_left_behind().
    void set_left_behind(bool is_left_behind) { is_left_behind_ = is_left_behind; }
    /// See PeerSettings::was_removed().
    void set_removed(bool was_removed) { was_removed_ = was_removed; }

    [[nodiscard]] const MemberHealth& health() const { return health_; }
    [[nodiscard]] LeaderTime& time() { return time_; }
    [[nodiscard]] const LeaderTime& time() const { return time_; }
    /// Returns this member's own wall clock.  units: ns since 1970
    [[nodiscard]] std::int64_t clock_ns(Instant now) const { return vitals_.clocks().own_offset() + now.ns; }

  private:
    /// Clocks are set one after another, so a difference is reported only after it has lasted.
    class Lasting {
      public:
        /// Returns true once for each time that the trouble has lasted a second.
        [[nodiscard]] bool is_due(bool is_troubled, Instant now);
        [[nodiscard]] bool has_lasted() const { return is_reported_; }

      private:
        std::optional<Instant> since_;
        bool is_reported_ = false;
    };

    void look(Instant now);
    void look_at_clocks(Instant now);
    void look_at_members(Instant now);
    void look_at_seats();
    void look_at_disk(Instant now);
    void look_at_backups(Instant now);
    [[nodiscard]] std::string describe_clocks() const;
    void warn(std::string line) const;

    const Parts parts_;
    PeerVitals vitals_;
    LeaderTime time_;
    CatchingUp catching_up_;
    DiskRoom disk_;
    MemberHealth health_;
    bool is_left_behind_ = false;
    bool was_removed_ = false;
    Instant look_at_{};
    Lasting lost_quorum_;
    Lasting wrong_clock_;
    Lasting time_ahead_;
    Lasting high_backup_;
    Lasting lost_backup_;
};

}  // namespace fulmar::cluster
