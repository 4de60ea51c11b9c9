/// The life of one application in a follower: it registers, gets its state, and then reads or writes.
///
///     state        the replica                                        next
///     Registering  waits for the leader to say where it begins        Queued, Failed
///     Queued       waits until the earlier applications have loaded   Loading, Failed
///     Loading      fetches and loads a snapshot, or begins empty      Awaiting, Loaded, Failed
///     Awaiting     waits for a switch to its version, or a snapshot   Loading, Loaded, Failed
///     Failed       has no state, and ends the follower
///     Loaded       waits for the follower to open the feed            Reading, TakingOver, Writing
///     Reading      is a standby, an observer or a canary              Promoted
///     TakingOver   reads from a hand-over's snapshot to the log's end Promoted
///     Promoted     will start writing after this poll, unless stopped Writing
///     Writing      has a session, and sends its output                Halted
///     Halted       has lost its session to an operator's halt
///
/// A replica that throws, diverges or parks does not move to another state of this table, because it must
/// keep reporting to the members. The class Replica records why it has stopped.
/// threads: the follower's thread.
/// errors: fatal ones go to FollowerServices::end(), and others to FollowerServices::report().
#pragma once

#include <initializer_list>

#include "sequencer/application/rehearsal.h"
#include "sequencer/client/cluster_wait.h"
#include "sequencer/client/replica/heartbeat_sender.h"
#include "sequencer/client/replica/replica_parking.h"
#include "sequencer/client/replica/replica_start.h"
#include "sequencer/client/replica/snapshot_taker.h"
#include "sequencer/client/replica/standby_beacon.h"

namespace fulmar::sequencer {

class HostedReplica {
  public:
    /// States are compared with < and >, so they must stay in the order of a replica's life.
    enum class State : std::uint8_t {
        kRegistering,
        kQueued,
        kLoading,
        kAwaiting,
        kFailed,
        kLoaded,
        kReading,
        kTakingOver,
        kPromoted,
        kWriting,
        kHalted
    };
    /// The progress of the whole follower.
    struct Progress {
        std::int64_t position = -1;  ///< -1 until an application has its state
        bool is_live = false;
        bool is_held = false;  ///< The feed waits for a member to confirm its history.
        Trace read{};
    };

    /// Adds the application to the host.
    HostedReplica(
        FollowerServices& shared, std::string_view group, std::uint32_t version, Application& application);

    /// Call this once FollowerServices has its visitors.
    void prepare(SnapshotTaker& taker);
    /// Sends a heartbeat when one is due, and acts on the leader's answer.
    void poll_heartbeat(Instant now, const Progress& progress);
    /// Advances the loading of the state. Call this until the replica is Loaded. It resets `wait` whenever
    /// the delay is not the cluster's fault.
    int load(Instant now, SnapshotTaker& taker, ClusterWait& wait);
    void on_feed_opened();
    void on_max_length();
    void on_rules_changed();
    void on_retired();
    /// Applies the switches from the leader's last answer. Call this before the next entry, and never during
    /// a snapshot.
    void learn_switches();
    [[nodiscard]] bool approaches_hand_over() const { return switches_.approaches_hand_over(); }
    /// Makes a standby a writer. It has no effect on a replica that writes or has written.
    void promote();
    /// Promotes a standby, unless its application is halted. Call this only at the end of the order.
    void promote_for_vote();
    void request_snapshot() { snapshots_.request_for_folder(); }
    /// Sends the replica's output. Call this after each poll of the feed. Returns the work done.
    int write(Instant now, std::int64_t term, bool may_send);
    void send_inside_entry(Instant now, std::uint64_t applied, std::optional<std::int64_t> term) {
        if (state_ == State::kWriting) {
            writer_->send_inside_entry(now, applied, term);
        }
    }

    /// Whether the replica may apply uncommitted entries. It may not while a snapshot or a fault needs a
    /// committed index.
    [[nodiscard]] bool may_read_ahead() const {
        return state_ == State::kWriting && replica_.may_write() && !replica_.rules().hand_over() &&
               !snapshots_.needs_commit();
    }
    /// The writer for eager outputs. It is null unless the replica writes.
    [[nodiscard]] ReplicaWriter* eager_writer() { return writer_.get(); }

    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] const Replica& replica() const { return replica_; }
    [[nodiscard]] const Registration& registration() const { return registration_; }
    /// Whether the leader may still be refusing gateways only because it has not yet learned that this writer
    /// is live.
    [[nodiscard]] bool awaits_release() const {
        return is_stopped_ && live_heartbeats_ < kHeartbeatsForRelease && heartbeats_ && writer_;
    }
    [[nodiscard]] ReplicaParking& parking() { return parking_; }
    /// Null unless the replica is Writing.
    [[nodiscard]] const ReplicaWriter* writer() const { return writer_.get(); }
    [[nodiscard]] const ReplicaStart::Begun& begun() const { return begun_; }
    /// The position of the members' newest snapshot when the replica began to load.
    [[nodiscard]] std::int64_t offered_until() const { return offered_until_; }
    [[nodiscard]] const Findings* findings() const {
        return rehearsal_ ? &rehearsal_->comparison().findings() : nullptr;
    }
    /// Describes the progress of the load. Call this only while the replica is Loading.
    [[nodiscard]] std::string describe_load() const { return start_->progress(); }
    /// Explains why the replica has no state yet.
    [[nodiscard]] std::string describe_wait() const;
    /// Whether the replica has ended for a reason that it has not yet reported to the leader.
    [[nodiscard]] bool owes_final_report() const;
    /// The replica's error, with a remedy if the application has thrown.
    [[nodiscard]] Ending ending() const;

  private:
    /// If the leader still refuses gateways after this many live heartbeats, the cause is not this replica.
    static constexpr std::uint64_t kHeartbeatsForRelease = 3;

    /// Gateways wait during a hand-over, so heartbeats are more frequent then. They are also more frequent
    /// while a replica is starting, awaiting a switch, or parked.
    static constexpr Duration kHandOverHeartbeatInterval = milliseconds(5);
    static constexpr Duration kWaitingHeartbeatInterval = milliseconds(50);
    static constexpr Duration kFinalReportTimeout = seconds(2);

    /// Every change of state goes through here.
    void transit(std::initializer_list<State> from, State to);
    void queue() { transit({State::kRegistering}, State::kQueued); }
    void begin_load();
    /// A restore may move an application's first index while an empty replica locates it. So the replica asks
    /// the leader once more before it handles anything. Returns whether it may begin.
    [[nodiscard]] bool confirm_first_index();
    void await_switch();
    void fail_load(const Ending& why);
    void finish_load(SnapshotTaker& taker);
    /// A writer that has diverged during its replay needs a session to report that.
    [[nodiscard]] bool may_open() const {
        return replica_.may_write() ||
               (shared_.writes && !replica_.error() && !replica_.rules().is_taking_over());
    }
    [[gnu::cold]] void start_writing();
    [[gnu::cold]] void halt();
    /// Reports once why the application has stopped running or writing.
    [[gnu::cold]] void report_stop();
    [[nodiscard]] bool has_feed() const { return state_ > State::kLoaded; }

    void hurry();
    /// Cancels the open heartbeat and makes the next one due at once, without waiting for an answer.
    void restart_heartbeats() {
        if (heartbeats_) {
            heartbeats_->pause();
            heartbeats_->hurry();
        }
    }
    [[nodiscard]] Duration heartbeat_interval() const;
    [[nodiscard]] ReplicaHeartbeat heartbeat(const Progress& progress) const;
    [[nodiscard]] std::vector<std::byte> request(const Progress& progress) const;
    void on_answer(HeartbeatAnswer answer);
    /// Ends a parked replica if an operator has halted it, or if a restart would get past its obstacle.
    void review_obstacle(const HeartbeatAnswer& answer);
    void on_refusal(const Ending& refusal);
    void send_final_report(Instant now, const Progress& progress);

    FollowerServices& shared_;
    const std::unique_ptr<Rehearsal> rehearsal_;  ///< only in a canary
    Replica& replica_;
    State state_ = State::kRegistering;
    bool has_reported_stop_ = false;
    std::unique_ptr<ReplicaWriter> writer_;
    std::unique_ptr<StandbyBeacon> beacon_;  ///< only in a standby

    std::optional<HeartbeatSender> heartbeats_;  ///< empty if the replica sends no heartbeats, or has stopped
    Registration registration_;
    cluster::HistoryId read_history_;    ///< of the last heartbeat
    bool was_live_ = false;              ///< The replica was live at its last heartbeat.
    bool had_opened_ = false;            ///< The writer had opened when the last heartbeat was sent.
    bool is_stopped_ = false;            ///< ParkingInstructions::is_stopped of the leader's last answer
    std::uint64_t live_heartbeats_ = 0;  ///< consecutive heartbeats that reported the replica as live
    bool has_reported_refusal_ = false;
    std::optional<Instant> final_report_until_;

    ReplicaSnapshots snapshots_{shared_, replica_, registration_, [this] { hurry(); }};
    ReplicaSwitches switches_{shared_, replica_, registration_, [this] { restart_heartbeats(); }};
    ReplicaParking parking_{shared_, replica_, registration_, [this] { hurry(); }};

    std::optional<ReplicaStart> start_;  ///< set from Loading until Loaded
    std::string awaited_;                ///< what the replica last reported that it waits for
    std::int64_t offered_until_ = -1;
    std::optional<bool> is_first_confirmed_;  ///< empty until confirm_first_index() has asked
    ReplicaStart::Begun begun_;
};

inline int HostedReplica::write(Instant now, std::int64_t term, bool may_send) {
    if (state_ == State::kPromoted && may_open()) [[unlikely]] {
        start_writing();
    } else if (state_ == State::kWriting && writer_->is_halted()) [[unlikely]] {
        // A retirement begins with a halt, so the replica reads on to the next event.
        if (shared_.parked || shared_.host.index() > replica_.halted_at()) {
            halt();
        }
        return 0;
    }
    if (!replica_.may_write() && !shared_.ahead_of) [[unlikely]] {
        report_stop();
    }
    const ApplicationHost& host = shared_.host;
    if (state_ != State::kWriting) {
        if (beacon_) {
            beacon_->poll(now, host.is_live() ? host.index() : 0);
        }
        return 0;
    }
    const int work = writer_->poll(now, shared_.committed_index(), term, may_send && host.is_live());
    if (writer_->error()) [[unlikely]] {
        shared_.end({writer_->end_reason(), *writer_->error()});
    }
    return work;
}

}  // namespace fulmar::sequencer
