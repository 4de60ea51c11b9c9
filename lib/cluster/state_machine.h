/// The replicated state: sessions, timers and services, moved on by the log alone. Every member has one;
/// after the same position all are equal, and hash() says so.
///
/// What it would tell clients goes to a StateOutput on every member; who does not lead drops it. What a
/// client does not get is not lost: the table keeps replies (session_table.h), and the next leader answers
/// again.
///
/// threads: one owner.  errors: apply() fails when the log holds what no leader writes, or a service threw:
/// the member cannot go on.  In steady state nothing here takes memory for a message.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/client_messages.h"
#include "cluster/command_schema.h"
#include "cluster/history_schema.h"
#include "cluster/log_messages.h"
#include "cluster/replicated_state.h"
#include "cluster/snapshot_load.h"
#include "cluster/snapshot_taking.h"
#include "cluster/used_log.h"
#include "fulmar/cluster_service.h"
#include "raft/types.h"

namespace fulmar::cluster {

class StateOutput {
  public:
    virtual void on_opened(const SessionTable::Session& session) = 0;
    /// Also of one that was never opened, since there was no room for it: by the service's wish then.
    virtual void on_closed(const SessionTable::Opening& session, CloseReason why) = 0;
    /// To a command. Also of one that was applied before; `position` is then that of its repetition.
    virtual void on_reply(SessionId session, std::uint64_t sequence, ReplyCode code, std::int64_t position,
        std::span<const std::byte> bytes) = 0;
    /// What a service answers a message without number, or sends by itself.
    virtual void on_message(SessionId session, std::span<const std::byte> bytes) = 0;
    /// The log has come to an operator's wish.
    virtual void on_action(ClusterAction action, std::int64_t position) = 0;

  protected:
    ~StateOutput() = default;
};

class StateMachine final : private ClusterServiceContext {
  public:
    struct Options {
        SessionTable::Limits sessions;
    };

    /// Services are asked in this order; a message's answer is that of the first that gives one.
    StateMachine(const Options& options, Services services, StateOutput& output);
    StateMachine(const StateMachine&) = delete;
    StateMachine& operator=(const StateMachine&) = delete;

    /// Adds a layer's state to this one. Call it before anything is loaded or applied. The layer is used by
    /// every later call.
    void install(StateLayer& layer) {
        state_.layer = &layer;
        layer_schema_ = layer.schema_id();
        bulk_ = layer.bulk();
    }
    /// Adds a last service, under the same condition.
    void install(std::unique_ptr<ClusterService> service) { services_.push_back(std::move(service)); }

    /// The next whole message of the log; `position` is behind it, frames and all.
    /// errors: one line that says what and where; from then on always the same.
    [[nodiscard]] Status apply(std::span<const std::byte> message, std::int64_t position);
    /// Behind the last message that was applied.
    [[nodiscard]] std::int64_t position() const { return state_.position; }
    /// Of the last message; nanoseconds since 1970.
    [[nodiscard]] std::int64_t time_ns() const override { return state_.time_ns; }
    /// Over all that was applied and answered, since the log began: equal at equal positions. From
    /// Level::kFast on, it covers only the heads and lengths of the layer's bulk (StateLayer::Bulk).
    [[nodiscard]] std::uint64_t hash() const { return state_.hash; }
    /// Of the leader that wrote the last message; 0 before the first.
    [[nodiscard]] raft::Term term() const { return state_.term; }
    /// The last that the log has named, a snapshot included. Nothing: the one that the cluster began with.
    [[nodiscard]] const std::optional<raft::MembershipEntry>& membership() const { return state_.membership; }
    [[nodiscard]] const MemberRecords& member_records() const { return state_.member_records; }

    [[nodiscard]] const History& history() const { return state_.history; }
    /// In the order of their names.
    [[nodiscard]] std::span<const BackupClaim> backups() const { return state_.backups.all(); }
    /// Returns whether the log so far holds nothing but leaders' first events: no leader has served yet.
    [[nodiscard]] bool is_unused() const { return used_until() == 0; }
    /// See UsedLog.
    [[nodiscard]] std::int64_t used_until() const { return used_.until(state_.position); }

    [[nodiscard]] const SessionTable& sessions() const { return state_.sessions; }
    /// Returns the position from which the layer needs the log, or INT64_MAX.
    [[nodiscard]] std::int64_t log_needed_from() const {
        return state_.layer != nullptr ? state_.layer->log_needed_from() : INT64_MAX;
    }
    /// See StateLayer::limits_own_log().
    [[nodiscard]] bool limits_own_log() const {
        return state_.layer != nullptr && state_.layer->limits_own_log();
    }
    [[nodiscard]] Starts starts() const {
        return state_.layer != nullptr ? state_.layer->starts() : Starts::kHeld;
    }
    /// No session that the log has opened has this id or a greater one. A leader goes on from here once it
    /// has applied the event of its own term.
    [[nodiscard]] SessionId next_session_id() const { return state_.next_session_id; }
    /// Whether an operator has suspended the cluster: clients' messages are to be refused.
    [[nodiscard]] bool is_suspended() const { return state_.is_suspended; }

    /// A timer that is due at `time_ns` and was not asked for since it was scheduled: the leader appends a
    /// TimerEvent with this as its correlationId and a timestamp that is not less. Nothing: none is due.
    [[nodiscard]] std::optional<std::int64_t> take_due_timer(std::int64_t time_ns) {
        return state_.timers.take_due(time_ns);
    }
    [[nodiscard]] std::optional<std::int64_t> next_timer_ns() const {
        return state_.timers.next_deadline_ns();
    }
    /// Whoever appended timers leads no more, or has just begun: those that the log has not fired are due
    /// again.
    void forget_taken_timers() { state_.timers.forget_taken(); }

    /// Answers a read from the state as it is.
    /// errors: a service threw; nothing has changed by it.
    [[nodiscard]] Status query(std::span<const std::byte> question, QueryAnswer& answer) const;
    /// What services have to say against it comes with the next apply().
    void set_role(ClusterRole role);

    /// A snapshot of all this, in steps of about `bytes_wanted`: called until `is_whole`; nothing may be
    /// applied between, so who gives one up still takes it to its end. The first call begins one.
    /// units: records of 1 to kSnapshotRecordMax bytes.
    /// errors: a service threw, or wrote a record that is too long. The snapshot has ended then and is of no
    /// use, but the machine goes on.
    [[nodiscard]] Status take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted, bool& is_whole);
    /// Into a machine that has applied nothing, record by record; position(), time and hash are the
    /// snapshot's after the last one. errors: a record that cannot be, or comes at the wrong place; the
    /// machine is of no use then.
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> record);
    /// Whether the records so far are a whole snapshot.
    [[nodiscard]] bool is_loaded() const { return load_.is_whole(); }

  private:
    /// A session that has ended while a message was handled: it is told of when that is done.
    struct Ended {
        SessionTable::Session session;
        CloseReason why;
    };

    // What services may do.
    void reply(std::span<const std::byte> bytes) override;
    bool send(std::int64_t session_id, std::span<const std::byte> bytes) override;
    bool close_session(std::int64_t session_id) override;
    void schedule_timer(std::int64_t correlation_id, std::int64_t deadline_ns) override;
    bool cancel_timer(std::int64_t correlation_id) override;

    // What the log may hold. `payload` follows the message's block.
    [[nodiscard]] bool is_bulk(std::span<const std::byte> message) const;
    [[nodiscard]] Status apply_bulk(std::span<const std::byte> message);
    [[nodiscard]] Status apply_any(std::span<const std::byte> message);
    template <class M>
    [[nodiscard]] Status apply_as(std::span<const std::byte> message);
    void apply_command(const sbe::Decoder<Command>& command, std::span<const std::byte> payload);
    [[nodiscard]] Status on(
        const sbe::Decoder<SessionMessageHeader>& header, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<TimerEvent>& event, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SessionOpenEvent>& event, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SessionCloseEvent>& event, std::span<const std::byte> payload);
    [[nodiscard]] Status on(
        const sbe::Decoder<ClusterActionRequest>& request, std::span<const std::byte> payload);
    [[nodiscard]] Status on(
        const sbe::Decoder<NewLeadershipTermEvent>& event, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<BackupReached>& entry, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<BackupRetired>& entry, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<LevelRises>& entry, std::span<const std::byte> payload);
    [[nodiscard]] Status apply_history(std::span<const std::byte> message);
    [[nodiscard]] Status apply_membership(std::span<const std::byte> message);
    [[nodiscard]] Status apply_member_record(std::span<const std::byte> message);
    [[nodiscard]] Status apply_to_layer(std::span<const std::byte> message);

    /// Calls each service, with `service_` saying which.
    template <class Call>
    void each_service(Call&& call);
    void ask_services(const SessionTable::Session& session, std::span<const std::byte> bytes);
    /// Tells services and clients of the sessions that have ended with this message.
    void end_sessions();
    [[nodiscard]] Unexpected<Error> refuse(std::string_view why) const;
    template <class M>
    [[nodiscard]] Unexpected<Error> refuse_malformed(std::span<const std::byte> message) const;
    [[nodiscard]] Status keep_failure(Status status);

    StateOutput& output_;
    Services services_;
    ReplicatedState state_;
    std::int32_t layer_schema_ = -1;
    StateLayer::Bulk bulk_;
    std::int64_t before_ = 0;  // position of the message before this one
    UsedLog used_;
    std::optional<Error> failure_;

    // Of the message being handled.
    std::size_t service_ = 0;  // the one that has been called
    bool is_asked_ = false;    // a reply is welcome
    std::optional<std::size_t> answered_by_;
    SlidingVector<std::byte> answer_;
    std::vector<Ended> ended_;

    std::optional<SnapshotTaking> taking_;
    std::optional<Error> snapshots_stuck_;  // why no further snapshot can be trusted
    SnapshotLoad load_;
};

}  // namespace fulmar::cluster
