/// Connects a member to the class Retention (retention/retention.h), which decides what the members keep. It
/// passes the replicas' heartbeats to Retention, appends the decisions to the log, and makes gateways wait
/// when the log is full. It also owns the member's store of applications' snapshots.
/// threads: the member's thread.
/// bounds: kWaitingMax heartbeats wait for their application's registration. Further replicas must ask again.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "cluster_member/layer.h"
#include "cluster_member/requests/visit.h"
#include "sequencer/leader/control/switch_handler.h"
#include "sequencer/leader/options.h"
#include "sequencer/leader/status/canary_roster.h"
#include "sequencer/places/places.h"
#include "sequencer/retention/retention.h"
#include "sequencer/snapshots/application_snapshots.h"
#include "sequencer/state/member_order.h"

namespace fulmar::sequencer {

class Leader;

class RetentionHandler final : private RetentionHost, private SnapshotLedger {
  public:
    /// All five outlive it.
    RetentionHandler(const LeaderOptions& options, const cluster::LayerPorts& member,
        const MemberOrder& state, Leader& leader, const Places& places);

    /// Call it with the chores. Returns the work done.
    int poll(Instant now);
    // These two are as in cluster::Layer.
    void set_slicing(bool is_slicing);
    bool take_slice(Instant now);
    /// Takes a request of AttendSchema.
    void on_visit(cluster::Visit& visit);
    /// The member must keep the log from here on. It counts only at the level Level::kHistory.
    [[nodiscard]] std::int64_t log_needed_from() const;

    [[nodiscard]] Retention& retention() { return retention_; }
    [[nodiscard]] const Retention& retention() const { return retention_; }
    [[nodiscard]] ApplicationSnapshots& snapshots() { return snapshots_; }
    [[nodiscard]] const ApplicationSnapshots& snapshots() const { return snapshots_; }
    [[nodiscard]] CanaryRoster& canaries() { return canaries_; }
    [[nodiscard]] SwitchHandler& switches() { return switches_; }
    [[nodiscard]] const SwitchHandler& switches() const { return switches_; }

  private:
    static constexpr std::size_t kWaitingMax = 256;

    /// A request that is answered when its application is registered.
    struct Waiting {
        ReplicaHeartbeat heartbeat;
        std::vector<std::byte> principal;
        cluster::VisitReply reply;
        Instant deadline;
    };

    [[nodiscard]] Principal principal_of(const cluster::Visit& visit) const;
    void answer_canary(const CanaryReport& report, cluster::Visit& visit);
    void refer_to_leader(cluster::VisitReply reply) const;
    /// Returns whether the request has been answered.
    [[nodiscard]] bool answer(Waiting& request);
    void answer_or_keep(Waiting&& request);
    void answer_next_heard();

    // RetentionHost
    [[nodiscard]] const cluster::History& history() const override;
    [[nodiscard]] std::span<const cluster::BackupClaim> backups() const override;
    [[nodiscard]] Positions positions() const override;
    [[nodiscard]] LogLimits limits() const override;
    [[nodiscard]] std::optional<Place> place_at_or_before(std::int64_t position) const override {
        return places_.at_or_before(position);
    }
    [[nodiscard]] std::optional<Place> place_before_time(std::int64_t time_ns) const override {
        return places_.at_or_before_time(time_ns);
    }
    [[nodiscard]] std::optional<Place> oldest_place() const override { return places_.oldest(); }
    [[nodiscard]] health::Troubles snapshot_troubles() const override { return snapshots_.troubles(); }
    [[nodiscard]] std::span<const KeptSnapshot> lost_snapshots() const override { return snapshots_.lost(); }
    [[nodiscard]] bool is_seeking_snapshots() const override { return snapshots_.is_seeking(); }
    [[nodiscard]] std::string_view member_addresses() const override;
    [[nodiscard]] const ApplicationLogins* logins() const override;
    void warn(const std::string& line) override;
    [[nodiscard]] std::optional<std::int64_t> leading_term() const override;
    [[nodiscard]] EntryStamp stamp() const override;
    [[nodiscard]] std::optional<std::int64_t> append(std::span<const std::byte> entry) override;
    [[nodiscard]] bool ask_members_for_snapshot() override;

    // SnapshotLedger
    [[nodiscard]] std::span<const ClaimedApplication> applications() const override {
        return claims_.applications();
    }
    [[nodiscard]] std::int64_t claimed_from() const override { return retention_.claimed_from(); }
    [[nodiscard]] Status may_keep(const KeptSnapshot& snapshot, std::string_view replica,
        std::span<const std::byte> principal) override {
        FULMAR_TRY_VOID(retention_.may_keep(snapshot, replica, principal));
        return switches_.on_offered(snapshot);
    }
    [[nodiscard]] bool log_kept(const KeptSnapshot& snapshot) override {
        return retention_.log_kept(snapshot);
    }

    const cluster::LayerPorts& member_;
    const Claims& claims_;
    Leader& leader_;
    const Places& places_;
    Retention retention_;
    ApplicationSnapshots snapshots_;
    std::vector<Waiting> waiting_;
    std::deque<Waiting> heard_;  // Each of these heartbeats waits for a slice.
    bool is_slicing_ = false;
    Instant now_;
    CanaryRoster canaries_;
    SwitchHandler switches_{member_, leader_, retention_};
};

}  // namespace fulmar::sequencer
