/// Hashes a replica's state, and compares the hashes with those that other replicas have put into the log.
///
/// A hash covers the application's state, its timers, and the sequence number of its next output. A *full*
/// hash uses Application::state_hash(), and a *running* hash uses running_hash() (lib/decisions/0093).
///
/// All replicas hash at the same indexes: at each multiple of the hash interval, and at fixed periods of the
/// order's time (lib/decisions/0088). A replica may leave a hash out, and then ignores the logged hashes for
/// that index.
/// threads: the replica's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "fulmar/application.h"
#include "fulmar/result.h"
#include "sequencer/application/call_guard.h"
#include "sequencer/application/group_agreement.h"
#include "sequencer/application/records_hash.h"
#include "sequencer/application/state_hashes.h"
#include "sequencer/application/timers.h"
#include "sequencer/application/version_rules.h"
#include "sequencer/order/kept_snapshot.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/outbox.h"

namespace fulmar::sequencer {

class StateComparison {
  public:
    /// What a hash covers.
    struct State {
        const Application& application;
        const Timers& timers;
        const Outbox& outbox;
    };
    /// The hashes that a snapshot stores.
    struct SnapshotHashes {
        std::uint64_t full = 0;
        std::optional<StoredRunningHash> running{};
        std::optional<std::uint64_t> of_records{};  ///< for replicas that have no state_hash
    };

    StateComparison(
        const State& state, GroupAgreement& agreement, CallGuard& guard, const VersionRules& rules)
        : state_(state), agreement_(agreement), guard_(guard), rules_(rules) {
        find_hash_kinds(state.application);
    }

    // ---- settings

    /// Returns the number of indexes between two hashes. `usual` applies if the application chooses none.
    std::uint64_t choose_interval(std::uint64_t usual);
    /// Turns on comparisons by time. The clock only measures how long a hash takes.
    void compare_by_time(std::function<Instant()> clock) { timed_.clock = std::move(clock); }
    /// Sets the replica's name in the log. A logged hash with this name proves no agreement with another.
    void set_name(std::string name) { name_ = std::move(name); }

    // ---- kinds of full hashes

    /// An Application that wraps a build must pass that build.
    void find_hash_kinds(const Application& build) { records_ = dynamic_cast<const RecordsHash*>(&build); }
    /// Whether it has a state_hash, and other builds of its version may lack one.
    [[nodiscard]] bool names_its_hash() const { return records_ != nullptr && records_->has_own_hash(); }
    /// Whether a snapshot's hash is that of the records of the state that has just been loaded.
    [[nodiscard]] bool is_hash_of_records(std::uint64_t stored);
    /// This version has had builds without a state_hash. Its snapshots get their kind of hash too.
    void note_hash_of_records() { has_met_records_ = names_its_hash(); }

    // ---- comparing

    /// The newest hash that the replica should report to the leader. Its index is 0 if there is none yet.
    [[nodiscard]] const StateAt& compared_state() const { return to_report_; }
    /// Records the hashes that are due after this index.
    [[gnu::noinline]] void record_state(std::uint64_t index);
    /// The entry at this index is the first one in the period with this number.
    void on_period(std::uint64_t period, std::uint64_t index);
    /// The members have kept a snapshot of some application. Its replicas compare their states then.
    void on_kept(const KeptSnapshot& snapshot, const OrderState& order, SourceId own_source);
    /// A replica has joined this group. After an acceptance, the replicas compare their states then.
    void on_joined(const SourceState& group, std::uint64_t index);
    /// The log has a hash from the replica of this group whose name is `by`.
    void on_state_hash(const StateAt& state, std::string_view by);
    void on_live() { timed_.periods_live = 0; }
    /// The application has switched in place, and the new version may hash the same state differently.
    void on_switch() { watch_ = {.has_changed = true}; }

    // ---- snapshots

    /// The full hash of the present state. It passes on the application's exceptions.
    [[nodiscard]] std::uint64_t state_hash() const { return hash_with(state_.application.state_hash()); }
    /// The same, for a caller that has the result of Application::state_hash().
    [[nodiscard]] std::uint64_t hash_with(std::uint64_t of_application) const {
        return hash_with(of_application, state_.outbox.next());
    }
    /// Hashes the state for a snapshot at this index, whose outbox ends before the number `next_output`.
    [[nodiscard]] Result<SnapshotHashes> hash_for_snapshot(std::uint64_t index, std::uint64_t next_output);
    /// Returns the full hash of a state that has just been loaded.
    [[nodiscard]] Result<std::uint64_t> hash_after_load();
    /// Continues the running hash of a loaded snapshot of this version. Returns false if the application has
    /// rebuilt another value.
    [[nodiscard]] bool continue_running(const StoredRunningHash& stored);
    [[nodiscard]] std::uint64_t running_correction() const { return running_.correction; }

    /// Records the hash of the empty state. Call it before the application has received or loaded anything.
    void note_empty_state();
    void note_loaded_record() { watch_.has_loaded_records = true; }
    [[nodiscard]] const HashWatch& watch() const { return watch_; }
    /// The application has loaded or written a snapshot, so its take_snapshot() is not a stub.
    void note_real_snapshot() { has_real_snapshots_ = true; }
    [[nodiscard]] bool has_real_snapshots() const { return has_real_snapshots_; }

    /// The replica is about to upload its snapshot of this index to the members.
    void on_sending(std::uint64_t index) { last_sent_ = index; }
    /// The indexes of this replica's last snapshot that it has uploaded, and that the members have kept.
    [[nodiscard]] std::uint64_t last_sent() const { return last_sent_; }
    [[nodiscard]] std::uint64_t last_kept() const { return last_kept_; }

  private:
    [[nodiscard]] std::uint64_t hash_with(std::uint64_t of_application, std::uint64_t next_output) const;
    /// Returns state_hash(), and records its cost and the application's part.
    [[nodiscard]] std::uint64_t measure_full();
    /// The same in a marked call.
    [[nodiscard]] Result<std::uint64_t> sample_full(std::uint64_t index);
    /// Returns the result of Application::running_hash(), and records its cost.
    [[nodiscard]] Result<std::optional<std::uint64_t>> sample_running(std::uint64_t index);

    /// These two record a hash and return it, or return null if they have recorded none.
    const StateAt* record_running(std::uint64_t index);
    const StateAt* record_full_cheaply(std::uint64_t period, std::uint64_t index);
    /// Records the hashes that are cheap enough for this period. Returns the one to report, or null.
    [[nodiscard]] const StateAt* record_cheaply(std::uint64_t period, std::uint64_t index);
    [[nodiscard]] bool reports_running() const { return running_.exists; }
    [[nodiscard]] TimedStates::Revision revision() const {
        return {guard_.cause(), rules_.rules_read(), rules_.version()};
    }
    /// Whether a logged full hash is known to be of this replica's kind.
    [[nodiscard]] bool is_of_own_kind(const StateAt& logged, std::uint64_t own_hash);
    void warn_uncompared(std::uint64_t index, const Error& why) const;
    /// Warns once if this kind of hash pauses the replica for long.
    void check_cost(HashSeries& series, Callback callback);

    const State state_;
    GroupAgreement& agreement_;
    CallGuard& guard_;
    const VersionRules& rules_;

    std::uint64_t interval_ = 1;
    std::uint64_t usual_interval_ = 1;
    std::optional<std::string> name_;
    StateAt to_report_;
    TimedStates timed_;
    RunningState running_;
    HashSeries running_hashes_;
    HashSeries full_hashes_;

    const RecordsHash* records_ = nullptr;
    bool has_met_records_ = false;
    /// What the last kept snapshot leaves to do when a writer joins.
    enum class AtJoin : std::uint8_t { kNothing, kRecords, kReports } at_join_ = AtJoin::kNothing;
    bool has_matched_unnamed_ = false;  // So the replicas that name no kind have this replica's.

    HashWatch watch_;
    bool has_real_snapshots_ = false;
    std::uint64_t last_sent_ = 0;
    std::uint64_t last_kept_ = 0;
};

}  // namespace fulmar::sequencer
