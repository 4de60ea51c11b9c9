/// Decides which snapshots and how much log a sequencer's members keep (lib/decisions/0050). The leader logs
/// each decision, and all members apply it from the log. On the other members this class only computes what
/// operators are shown.
///
/// It does nothing while the cluster is at level 1.
/// threads: the member's thread. A poll without a decision costs a few comparisons, and allocates nothing.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/history.h"
#include "sequencer/order/keeping_entries.h"
#include "sequencer/retention/doubts.h"
#include "sequencer/retention/log_pressure.h"
#include "sequencer/retention/quick_starts.h"
#include "sequencer/retention/registrar.h"
#include "sequencer/retention/replica_pace.h"
#include "sequencer/retention/retention_alarms.h"

namespace fulmar::sequencer {

/// What Retention needs of its member.
class RetentionHost {
  public:
    struct Positions {
        std::int64_t begin = 0;  ///< where the member's log begins
        std::int64_t applied = 0;
        std::int64_t own_snapshot = -1;  ///< the position of the member's newest snapshot, or -1
    };

    [[nodiscard]] virtual const cluster::History& history() const = 0;
    [[nodiscard]] virtual std::span<const cluster::BackupClaim> backups() const = 0;
    [[nodiscard]] virtual Positions positions() const = 0;
    [[nodiscard]] virtual LogLimits limits() const = 0;
    // These three functions forward to Places (places/places.h).
    [[nodiscard]] virtual std::optional<Place> place_at_or_before(std::int64_t position) const = 0;
    [[nodiscard]] virtual std::optional<Place> place_before_time(std::int64_t time_ns) const = 0;
    [[nodiscard]] virtual std::optional<Place> oldest_place() const = 0;
    /// Returns which members lack snapshots, and why.
    [[nodiscard]] virtual health::Troubles snapshot_troubles() const = 0;
    /// Returns the listed snapshots that no voter holds any more.
    [[nodiscard]] virtual std::span<const KeptSnapshot> lost_snapshots() const = 0;
    /// A listed snapshot may yet turn out to be lost, as after a takeover.
    [[nodiscard]] virtual bool is_seeking_snapshots() const { return false; }
    /// Returns the members' addresses in the form that `--members` takes.
    [[nodiscard]] virtual std::string_view member_addresses() const = 0;
    /// Returns the setting `sequencer.logins`, or null if only the log decides which principal owns a name.
    [[nodiscard]] virtual const ApplicationLogins* logins() const { return nullptr; }
    virtual void warn(const std::string& line) = 0;

    /// Returns the term if this member leads and serves.
    [[nodiscard]] virtual std::optional<std::int64_t> leading_term() const = 0;
    // The functions below are called only while this member leads and serves.
    [[nodiscard]] virtual EntryStamp stamp() const = 0;
    /// Appends an entry and its Tick. Returns the position after the entry, or nothing if the log has no
    /// room.
    [[nodiscard]] virtual std::optional<std::int64_t> append(std::span<const std::byte> entry) = 0;
    /// Makes the members take snapshots of their own state. Returns false if the log has no room.
    [[nodiscard]] virtual bool ask_members_for_snapshot() = 0;

  protected:
    ~RetentionHost() = default;
};

class Retention {
  public:
    /// `host`, `order` and `claims` must outlive this object. `retention` is empty unless an operator has set
    /// it.
    Retention(RetentionHost& host, const OrderState& order, const Claims& claims,
        std::optional<Duration> retention, std::uint64_t seed)
        : host_(host), order_(order), claims_(claims), retention_(retention), asks_(replicas_, seed) {}

    /// See LeaderOptions::recovery_time.
    void set_recovery_time(std::optional<Duration> time) { recovery_time_ = time; }
    /// Call this with the chores, on every member.
    void poll(Instant now);
    /// Whether the next periodic plan is so near that plan_ahead() should make it.
    [[nodiscard]] bool is_plan_near(Instant now) const;
    /// Takes one of the two steps of that plan. The chores then need not make it.
    void plan_ahead(Instant now);

    [[nodiscard]] bool is_active() const { return host_.history().level >= cluster::Level::kHistory; }
    [[nodiscard]] const RetentionView& view() const { return view_; }
    [[nodiscard]] LogPressure pressure() const { return pressure_; }
    /// The application that causes LogPressure::kFull.
    [[nodiscard]] const std::string& filled_by() const { return plan_.filled_by; }
    /// The lowest position that a claim covers, or INT64_MAX.
    [[nodiscard]] std::int64_t claimed_from() const {
        return std::max({plan_.claimed_from, released_, claims_.released().position});
    }

    // Only the leader calls the functions below. kResourceTemporarilyUnavailable means that the caller should
    // try again.

    // ---- replicas

    [[nodiscard]] Result<HeartbeatAnswer> on_heartbeat(ReplicaHeartbeat heartbeat, Principal principal);
    /// Answers a canary's heartbeat with where its application begins, and registers nothing. Only the
    /// request's names, `application` and history are used.
    [[nodiscard]] Result<HeartbeatAnswer> inform(const ReplicaHeartbeat& canary, Principal principal) const;
    [[nodiscard]] Status may_keep(
        const KeptSnapshot& snapshot, std::string_view replica, Principal principal);
    /// Logs that a quorum holds the snapshot. Returns false if the log has no room now.
    [[nodiscard]] bool log_kept(const KeptSnapshot& snapshot);

    // ---- operators

    [[nodiscard]] Status may_retire(std::string_view name, bool gives_up) const {
        return check_retirement(current_inputs(), name, gives_up);
    }
    /// Logs that a name is retired. Its writers must be halted. Returns false if the log has no room now.
    [[nodiscard]] bool log_retired(std::string_view name);
    /// Logs a change of the application's rules. Returns false if the log has no room now.
    [[nodiscard]] bool log_change(
        const ClaimedApplication& application, const RuleChange& change, std::string_view reason);
    /// The same for its Caution.
    [[nodiscard]] bool log_caution(const ClaimedApplication& application, const Caution& caution);
    /// Asks a running replica for a snapshot, because another replica waits for one from after the last
    /// switch.
    void want_snapshot(const ClaimedApplication& application);
    [[nodiscard]] Status withdraw(std::string_view name, std::uint64_t index);
    [[nodiscard]] bool may_withdraw(std::string_view name, std::uint64_t index) const;
    /// Drops the snapshots that an application's newest one replaces. An empty `name` means all applications.
    /// errors: kResourceTemporarilyUnavailable until all are dropped; another error during a dispute or a
    /// hand-over.
    [[nodiscard]] Status drop_earlier(std::string_view name);

    /// Whether `snapshot` has the same state as the last one that an operator has withdrawn at this member.
    [[nodiscard]] bool repeats_withdrawn(const KeptSnapshot& snapshot) const {
        return withdrawn_hash_ == snapshot.state_hash;
    }
    /// Whether every running replica has had time to register with this leader.
    [[nodiscard]] bool knows_replicas() const;
    /// Whether every entry that this object has appended is applied to the claims.
    [[nodiscard]] bool is_settled() const { return host_.positions().applied >= appended_until_; }
    [[nodiscard]] RetentionInputs current_inputs() const;
    [[nodiscard]] const Claims& claims() const { return claims_; }
    [[nodiscard]] const RegisteredReplicas& replicas() const { return replicas_; }
    [[nodiscard]] ApplicationPace pace_of(std::string_view name) const;
    /// The number of the latest ask for a snapshot. Later asks have higher numbers.
    [[nodiscard]] std::uint64_t last_ask() const { return asks_.last_number(); }
    /// Makes a replica take a snapshot, for an ask with a higher number than `after`. Call this until it
    /// returns a result, which is an empty text after success, and otherwise says why there is no snapshot.
    [[nodiscard]] std::optional<std::string> demand_snapshot(
        ApplicationId application, std::uint64_t instance, std::uint64_t after);

  private:
    void follow_leadership();
    void plan();
    [[nodiscard]] std::int64_t earliest_known_time();
    [[nodiscard]] std::optional<Place> oldest_for_all() const;
    [[nodiscard]] Result<HeartbeatAnswer> register_application(
        const ReplicaHeartbeat& heartbeat, Principal principal);
    void record(const ClaimedApplication& application, RegisteredReplica& replica, Principal principal);
    [[nodiscard]] HeartbeatAnswer answer_about(const ClaimedApplication& application) const;
    [[nodiscard]] bool is_retired_id(ApplicationId id) const;
    [[nodiscard]] Status check_history(const ReplicaHeartbeat& heartbeat) const;
    [[nodiscard]] Status check_start(
        const ClaimedApplication& application, const ReplicaHeartbeat& replica) const;

    /// Withdraws a doubted snapshot once its delay is over. Returns whether one is waiting to be withdrawn.
    /// Nothing else may be released or dropped meanwhile, since the application needs its other start.
    bool withdraw_doubted(const RetentionInputs& inputs);
    // Each of these three functions returns whether it has appended an entry.
    bool drop_one(const RetentionInputs& inputs);
    bool release(const RetentionInputs& inputs);
    bool append(std::span<const std::byte> entry);
    void ask_members(const RetentionInputs& inputs);

    RetentionHost& host_;
    const OrderState& order_;
    const Claims& claims_;
    const std::optional<Duration> retention_;
    std::optional<Duration> recovery_time_;
    Instant now_;

    // The state that every member keeps.
    OldReplicas old_replicas_;
    LogLimits limits_;
    ReleasePlan plan_;
    RetentionView view_;
    LogPressure pressure_ = LogPressure::kNone;
    std::int64_t first_time_ns_ = 0;  ///< the earliest time seen; an upgraded log does not record its start
    Instant plan_due_;
    bool has_fresh_limits_ = false;  // plan_ahead() has read them for the next plan.
    std::int64_t plan_due_position_ = 0;
    std::uint64_t planned_changes_ = 0;

    // The state that only the leader keeps.
    std::optional<std::int64_t> term_;
    Instant elected_at_;
    RegisteredReplicas replicas_;
    SnapshotAsks asks_;
    AlarmPrinter printer_;
    Doubts doubts_;
    QuickStarts quick_starts_;
    std::optional<std::uint64_t> withdrawn_hash_;
    std::int64_t appended_until_ = 0;
    std::int64_t released_ = 0;  ///< the position that this leader has released, applied or not
    Instant released_at_;
    std::int64_t members_asked_at_ = 0;  ///< the log's end when the members were last asked for snapshots
};

}  // namespace fulmar::sequencer
