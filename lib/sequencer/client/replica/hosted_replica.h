/// The life of one application in a follower: it registers, gets its state, and then reads or writes.
///
///     state        the replica                                        next
///     Registering  waits for the leader to say where it begins        Queued, Failed
///     Queued       waits while the applications before it load        Loading, Failed
///     Loading      fetches and loads a snapshot, or begins empty      Awaiting, Loaded, Failed
///     Awaiting     waits for a switch to its version, or a snapshot   Loading, Loaded, Failed
///     Failed       has no state, and ends the follower
///     Loaded       waits for the follower to open the feed            Reading, TakingOver, Writing
///     Reading      is a standby, an observer or a canary              Promoted
///     TakingOver   has loaded a hand-over, and reads to the log's end Promoted
///     Promoted     writes after this poll, unless it has stopped      Writing
///     Writing      has a session, and sends its output                Halted
///     Halted       has lost its session to an operator's halt
///
/// An application that throws or diverges stays in its state, because its writer or its beacon still reports
/// to the members. Its Replica says why it has stopped. A parked replica also stays in its state.
/// threads: the follower's.  errors: FollowerServices::end() and report().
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
    /// They are compared, so they must stay in the order of a replica's life.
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
    /// How far the whole follower is.
    struct Progress {
        std::int64_t position = -1;  ///< -1 until an application has its state
        bool is_live = false;
        bool is_held = false;  ///< The feed waits for a member to confirm its history.
        Trace read{};
    };

    /// Adds the application to the host.
    HostedReplica(
        FollowerServices& shared, std::string_view group, std::uint32_t version, Application& application);

    /// Call it once the visitors exist.
    void prepare(SnapshotTaker& taker);
    /// Tells the leader how the replica is, and acts on the answer.
    void poll_heartbeat(Instant now, const Progress& progress);
    /// Call it until the replica is Loaded. It resets `wait` while the cluster is not what it waits for.
    int load(Instant now, SnapshotTaker& taker, ClusterWait& wait);
    void on_feed_opened();
    void on_max_length();
    void on_rules_changed();
    void on_retired();
    /// The leader refuses a request from between a cut and the next history, however often it is repeated.
    void on_new_history() { restart_heartbeats(); }
    /// Applies the switches that the leader has told of. Call it between snapshots, before the next entry.
    void learn_switches();
    [[nodiscard]] bool approaches_hand_over() const { return switches_.approaches_hand_over(); }
    /// It has no effect on a replica that writes or has written.
    void promote();
    void request_snapshot() { snapshots_.request_for_folder(); }
    /// Follows each poll of the feed. Returns the work done.
    int write(Instant now, std::int64_t term, bool may_send);

    /// Whether it may apply entries that are not committed. A snapshot and a fault need a committed index.
    [[nodiscard]] bool may_read_ahead() const {
        return state_ == State::kWriting && has_repair_level_ && replica_.may_write() &&
               !replica_.rules().hand_over() && !snapshots_.needs_commit();
    }
    /// It is null unless the replica writes, and the cluster's level has eager replicas.
    [[nodiscard]] ReplicaWriter* eager_writer() { return has_repair_level_ ? writer_.get() : nullptr; }

    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] const Replica& replica() const { return replica_; }
    [[nodiscard]] const Registration& registration() const { return registration_; }
    /// Whether the leader may still refuse gateways only because it has not heard that this writer is live.
    [[nodiscard]] bool awaits_release() const {
        return is_stopped_ && live_heartbeats_ < kHeartbeatsForRelease && heartbeats_ && writer_;
    }
    [[nodiscard]] ReplicaParking& parking() { return parking_; }
    /// It is null unless the replica is Writing.
    [[nodiscard]] const ReplicaWriter* writer() const { return writer_.get(); }
    [[nodiscard]] const ReplicaStart::Begun& begun() const { return begun_; }
    /// The position of the members' newest snapshot when it began to load.
    [[nodiscard]] std::int64_t offered_until() const { return offered_until_; }
    [[nodiscard]] const Findings* findings() const {
        return rehearsal_ ? &rehearsal_->comparison().findings() : nullptr;
    }
    /// Call it only while the replica is Loading.
    [[nodiscard]] std::string describe_load() const { return start_->progress(); }
    /// Says why the replica has no state yet.
    [[nodiscard]] std::string describe_wait() const;
    /// Whether the replica has ended for a reason that the leader has yet to hear.
    [[nodiscard]] bool owes_final_report() const;
    /// The replica's error, with what helps after a throw.
    [[nodiscard]] Ending ending() const;

  private:
    /// A stop that outlasts so many has a cause that this replica does not remove.
    static constexpr std::uint64_t kHeartbeatsForRelease = 3;

    /// Gateways wait during a hand-over, so its replicas send more heartbeats, and those that await one too.
    static constexpr Duration kHandOverHeartbeatInterval = milliseconds(5);
    static constexpr Duration kWaitingHeartbeatInterval = milliseconds(50);
    static constexpr Duration kFinalReportTimeout = seconds(2);

    /// Every change of state goes through here.
    void transit(std::initializer_list<State> from, State to);
    void queue() { transit({State::kRegistering}, State::kQueued); }
    void begin_load();
    void await_switch();
    void fail_load(const Ending& why);
    void finish_load(SnapshotTaker& taker);
    [[gnu::cold]]  /// A writer that has diverged in its replay needs a session to say so.
    [[nodiscard]] bool
    may_open() const {
        return replica_.may_write() ||
               (shared_.options.writes && !replica_.error() && !replica_.rules().is_taking_over());
    }
    void start_writing();
    [[gnu::cold]] void halt();
    /// Reports once why the application has stopped running or writing.
    [[gnu::cold]] void report_stop();
    [[nodiscard]] bool has_feed() const { return state_ > State::kLoaded; }

    void hurry();
    /// Withdraws the open request too, so that the next one does not wait for its answer.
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
    /// Ends a parked replica if it is halted, or if another start would get further.
    void review_obstacle(const HeartbeatAnswer& answer);
    void on_refusal(const Ending& refusal);
    void send_final_report(Instant now, const Progress& progress);

    FollowerServices& shared_;
    const std::unique_ptr<Rehearsal> rehearsal_;  ///< only a canary has one
    Replica& replica_;
    State state_ = State::kRegistering;
    bool has_reported_stop_ = false;
    std::unique_ptr<ReplicaWriter> writer_;
    std::unique_ptr<StandbyBeacon> beacon_;  ///< only a standby has one

    std::optional<HeartbeatSender> heartbeats_;  ///< empty if the replica sends none, or no more
    Registration registration_;
    bool was_live_ = false;              ///< at its last heartbeat
    bool had_opened_ = false;            ///< when it sent that heartbeat
    bool is_stopped_ = false;            ///< by the leader's last answer
    std::uint64_t live_heartbeats_ = 0;  ///< in a row
    bool has_reported_refusal_ = false;
    bool has_repair_level_ = false;
    std::optional<Instant> final_report_until_;

    ReplicaSnapshots snapshots_{shared_, replica_, registration_, [this] { hurry(); }};
    ReplicaSwitches switches_{shared_, replica_, registration_, [this] { restart_heartbeats(); }};
    ReplicaParking parking_{shared_, replica_, registration_, [this] { hurry(); }};

    std::optional<ReplicaStart> start_;  ///< from Loading until Loaded
    std::string awaited_;                ///< what it has last said that it waits for
    std::int64_t offered_until_ = -1;
    ReplicaStart::Begun begun_;
};

inline int HostedReplica::write(Instant now, std::int64_t term, bool may_send) {
    if (state_ == State::kPromoted && may_open()) [[unlikely]] {
        start_writing();
    } else if (state_ == State::kWriting && writer_->is_halted()) [[unlikely]] {
        halt();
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
