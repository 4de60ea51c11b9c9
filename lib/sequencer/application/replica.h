/// One running copy of an application. It delivers the log's events to the application, and keeps the
/// application's output in an outbox until that output is in the log.
///
/// All replicas of an application form a group. They compute the same messages and number them alike, and the
/// log takes the first copy of each. A replica compares that copy with its own, and then drops its own.
///
/// Four parts do the rest. Each uses only those above it, and none knows the Replica.
///
///     GroupAgreement    whether the replica agrees with the log, and what a difference leads to
///     CallGuard         what happens when the application's code fails
///     VersionRules      which version the application acts as, and which events it skips
///     StateComparison   when the application's state is hashed and compared with other replicas
///
/// threads: one owner. Nothing is allocated per message after a warm-up.
/// errors: once error() is set, it stays, and the application receives no further event.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "fulmar/application.h"
#include "sequencer/application/call_guard.h"
#include "sequencer/application/group_agreement.h"
#include "sequencer/application/state_comparison.h"
#include "sequencer/application/timers.h"
#include "sequencer/application/version_rules.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/outbox.h"
#include "sequencer/order/own_messages.h"

namespace fulmar::sequencer {

class Replica final : private Turn {
  public:
    Replica(std::string_view group, std::uint32_t version, Application& application);

    /// Sets the longest message that the log accepts. Call it before the first message.  units: bytes
    void set_max_length(std::size_t length) { max_length_ = length; }

    [[nodiscard]] const GroupAgreement& agreement() const { return agreement_; }
    [[nodiscard]] GroupAgreement& agreement() { return agreement_; }
    [[nodiscard]] const CallGuard& guard() const { return guard_; }
    [[nodiscard]] CallGuard& guard() { return guard_; }
    [[nodiscard]] const VersionRules& rules() const { return rules_; }
    [[nodiscard]] VersionRules& rules() { return rules_; }
    [[nodiscard]] const StateComparison& states() const { return states_; }
    [[nodiscard]] StateComparison& states() { return states_; }

    // ---- for the code that sends this replica's output

    [[nodiscard]] const std::string& group() const { return group_; }
    /// The version whose rules the application follows now.
    [[nodiscard]] std::uint32_t version() const override { return rules_.version(); }
    /// The group's source id. It is 0 until the replica has read the group's opening in the log.
    [[nodiscard]] SourceId source() const { return source_; }
    /// The index of the event that the application is handling, or has handled last.
    [[nodiscard]] std::uint64_t cause() const { return guard_.cause(); }
    /// The output that this replica has not yet seen in the log. While the replica lags, some of it is in the
    /// log already. So send it only when the replica has reached the log's end, and only if may_write().
    [[nodiscard]] const Outbox& outbox() const { return outbox_; }
    [[nodiscard]] Outbox& outbox() { return outbox_; }
    /// The deadline of the earliest timer, which the leader must know. It is 0 if there is no timer.
    [[nodiscard]] std::int64_t deadline() const {
        return timers_.deadline() == Timers::kNever ? 0 : timers_.deadline();
    }
    /// True while there is neither a divergence() nor an error().
    [[nodiscard]] bool may_write() const { return agreement_.may_write(); }
    [[nodiscard]] const std::optional<Divergence>& divergence() const { return agreement_.divergence(); }
    [[nodiscard]] const std::optional<Ending>& error() const { return guard_.error(); }

    /// The index of the group's latest halt, or 0. Replicas that opened before that index must end.
    [[nodiscard]] std::uint64_t halted_at() const { return halted_at_; }
    /// Ends this replica, because it opened before the halt.
    void halt();
    /// Ends this replica, because an operator has removed its application from the cluster.
    void retire(std::uint64_t index);

    // ---- for writing and loading snapshots

    [[nodiscard]] Application& application() { return application_; }
    [[nodiscard]] Timers& timers() { return timers_; }
    [[nodiscard]] OwnMessages& own_messages() { return own_messages_; }
    /// Takes the time, the group's source id and its next sequence number from the state of the order. Call
    /// it before the first event.
    void resume_after(const OrderState& order);

    // ---- events of the log, from the ApplicationHost. Time advances once for each index, before its event.

    /// Starts an application that has no snapshot after the order's last index. The application gets an
    /// on_source() for each source that exists there.
    void begin_empty(const OrderState& order);
    /// Advances to the time of an index, and fires the timers that are due.
    void advance_time(std::uint64_t index, std::int64_t time_ns) {
        if (timers_.deadline() <= time_ns) [[unlikely]] {
            fire_timers(index, time_ns);
        }
        time_ns_ = time_ns;
    }
    /// Handles a message of the order, which may be for another application. Sets `message.answers` if it
    /// delivers the message.
    void on_message(Sequenced& message) {
        advance_time(message.index, message.time_ns);
        if (message.from == source_) {
            compare(message);
        } else if (message.to == kEverybody || message.to == source_) {
            deliver(message);
        }
    }
    /// A fast path with the effect of on_message() for each message of a batch. It applies if the batch is
    /// the group's own, equals this replica's output, and makes no timer due. Otherwise it does nothing and
    /// returns false.
    [[nodiscard]] bool confirm(const sbe::Decoder<Batch>& batch, std::span<const std::byte> messages);
    /// The leader has refused `count` messages of one source, starting with `first`.
    void on_refused(const Sequenced& first, std::uint16_t count, std::string_view why);
    void on_source(const SourceState& source, SourceEvent event, std::uint64_t index);
    void on_live(std::uint64_t index);
    void on_halt(const SourceState& source, std::uint64_t index) {
        halted_at_ = source.id == source_ ? index : halted_at_;
    }
    /// Handles the log's entry for a change of some application's rules.
    void on_change(ApplicationId application, const RuleChange& change, std::uint64_t index);
    /// Applies a switch that is due at this place, ahead of its entry. The host calls it before each entry
    /// while the rules have such a switch ahead (foresight.h).
    void reach(std::int64_t position, std::uint64_t index);

  private:
    [[nodiscard]] std::int64_t time_ns() const override { return time_ns_; }
    void reply(std::span<const std::byte> bytes) override {
        if (guard_.sender() != kEverybody) {
            send(guard_.sender(), bytes);
        }
    }
    void send(SourceId to, std::span<const std::byte> bytes) override;
    void publish(std::span<const std::byte> bytes) override { send(kEverybody, bytes); }
    void schedule(std::uint64_t timer, std::int64_t at_ns) override { timers_.schedule(timer, at_ns); }
    void cancel(std::uint64_t timer) override { timers_.cancel(timer); }
    [[nodiscard]] std::size_t max_length() const override { return max_length_; }

    void deliver(Sequenced& message);
    /// The slow path, for a message that may be skipped and for a replica that has ended.
    [[gnu::cold, gnu::noinline]] void deliver_checked(Sequenced& message);
    /// Compares the log's copy of one of the group's messages with the oldest one in the outbox.
    void compare(const Sequenced& logged);
    [[gnu::noinline]] void fire_timers(std::uint64_t index, std::int64_t time_ns);
    [[gnu::cold, gnu::noinline]] void report_length(std::size_t length) const;

    const std::string group_;
    Application& application_;
    SourceId source_ = 0;
    std::int64_t time_ns_ = 0;
    std::size_t max_length_ = kDefaultMaxLength;
    std::uint64_t halted_at_ = 0;
    Outbox outbox_;
    Timers timers_;
    OwnMessages own_messages_;

    GroupAgreement agreement_;
    CallGuard guard_;
    VersionRules rules_;
    StateComparison states_;
};

}  // namespace fulmar::sequencer
