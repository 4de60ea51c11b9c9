/// Measures a member's health and the cluster's time every few milliseconds, publishes the health in
/// counters, and logs a warning when a trouble begins.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "client/own_placement.h"
#include "cluster_member/health/disk_room.h"
#include "cluster_member/health/health_counters.h"
#include "cluster_member/health/leader_time.h"
#include "cluster_member/health/peer_vitals.h"
#include "cluster_member/health/standings.h"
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
        Client& client;
        port::Clock& clock;
        archive::StorageHub& storage;
        ConsensusLinks& links;
        raft::Node& node;
        const FormerMembers& former;
        const StateMachine& state;
        const SnapshotKeeper& snapshots;
    };
    explicit HealthWatch(const Parts& parts);

    /// Updates the health if that is due, and returns whether it did.
    bool poll(Instant now) { return now >= look_at_ && (look(now), true); }
    /// Returns false if the message is not of vitals_schema.h.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);
    /// MemberOptions::members has changed.
    void on_members();
    /// A query has failed. Only the first failure is reported, because clients choose how many there are.
    void on_failed_query(const Error& error);
    /// The member's other parts write the fields that only they can measure.
    [[nodiscard]] MemberHealth& facts() { return health_; }
    /// Sets the counters, and warns of the troubles that have begun. Call it after each update, once
    /// the other parts have written their facts().
    void publish(Instant now);
    [[nodiscard]] HealthCounters& counters() { return counters_; }
    [[nodiscard]] bool has_measured_disk() const { return disk_.has_answer(); }
    /// See PeerHistories::is_left_behind().
    void set_left_behind(bool is_left_behind) { is_left_behind_ = is_left_behind; }
    /// See PeerSettings::was_removed().
    void set_removed(bool was_removed) { was_removed_ = was_removed; }

    [[nodiscard]] const MemberHealth& health() const { return health_; }
    /// Returns the troubles of the links of this member's driver, and those that other members report.
    [[nodiscard]] health::Troubles link_troubles(Instant now) const;
    /// Returns nothing for a silent member.
    [[nodiscard]] std::optional<layout::LinkMode> link_mode(raft::MemberId member, Instant now) const;
    /// Returns the member's encoded placement (layout/placement.h), or 0 if it has reported none.
    [[nodiscard]] std::int32_t placement(raft::MemberId member) const {
        return member == health_.id ? client::placement_in(parts_.client, placement_counter_)
                                    : vitals_.told(member).value_or(PeerVitals::Told{}).placement;
    }
    [[nodiscard]] std::optional<Duration> round_trip(raft::MemberId member) const {
        return vitals_.round_trip(member);
    }
    [[nodiscard]] LeaderTime& time() { return time_; }
    [[nodiscard]] const LeaderTime& time() const { return time_; }
    /// Returns this member's own wall clock.  units: ns since 1970
    [[nodiscard]] std::int64_t clock_ns(Instant now) const { return vitals_.clocks().own_offset() + now.ns; }

  private:
    struct Episode {
        Instant since;
        Instant seen{};
        bool is_reported = false;
    };

    void look(Instant now);
    void look_at_clocks(Instant now);
    void look_at_members(Instant now);
    void look_at_signs();
    void look_at_lags(Instant now);
    void look_at_member_records();
    void look_at_disk(Instant now);
    void look_at_limits();
    void look_at_backups();
    void look_at_links(Instant now);
    void warn(std::string line) const;

    const Parts parts_;
    PeerVitals vitals_;
    LeaderTime time_;
    CatchingUp catching_up_;
    std::map<raft::MemberId, LastingLag> lags_;
    DiskRoom disk_;
    MemberHealth health_;
    HealthCounters counters_;
    const std::int32_t placement_counter_;
    // The ids of two of the driver's counters.
    const std::int32_t space_lacking_;
    const std::int32_t full_control_port_;
    std::optional<layout::LinkMode> link_mode_;
    health::Troubles link_troubles_;
    Instant look_at_links_at_{};
    bool is_left_behind_ = false;
    bool was_removed_ = false;
    Instant look_at_{};
    Instant quorum_lost_at_ = Instant::never();
    std::map<std::pair<health::Kind, std::string>, Episode> episodes_;  // by kind and subject
};

}  // namespace fulmar::cluster
