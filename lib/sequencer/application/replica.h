/// One application in this process: a replica of its group. It is told the order, and what it writes is kept
/// by the group's numbers until the order has it.
///
/// All replicas of a group compute the same messages, and the order has the first copy of each. A replica
/// compares that with its own before it forgets it. One that differs is a witness from then on: it is still
/// told everything, and writes nothing.
/// threads: one owner. Nothing is allocated per message once it has run for a while.
/// errors: error() stays, and the application is not called any more.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "fulmar/application.h"
#include "fulmar/result.h"
#include "sequencer/application/divergence.h"
#include "sequencer/application/ending.h"
#include "sequencer/application/timers.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/outbox.h"
#include "sequencer/order/own_messages.h"

namespace fulmar::sequencer {

class Replica final : private Turn {
  public:
    /// The application's state behind an index.
    struct StateAt {
        std::uint64_t index = 0;
        std::uint64_t hash = 0;
    };

    Replica(std::string_view group, std::uint32_t version, Application& application)
        : group_(group), version_(version), application_(application) {}
    Replica(const Replica&) = delete;
    Replica& operator=(const Replica&) = delete;

    /// The log takes messages of this length. It is set before the first message.  units: bytes
    void set_max_length(std::size_t length) { max_length_ = length; }
    /// The handler hears of failures that the application survives.
    void report_to(std::function<void(const Error&)> on_error) { on_error_ = std::move(on_error); }

    // ---- for whoever writes into the order

    [[nodiscard]] const std::string& group() const { return group_; }
    [[nodiscard]] std::uint32_t version() const { return version_; }
    /// The group's number in the order; 0: the log has not come to its opening.
    [[nodiscard]] SourceId source() const { return source_; }
    /// What the order does not have yet, as far as this replica has read it. A replica behind the log's end
    /// has messages here that are in the order already: they are sent from its end on, by those that
    /// may_write().
    [[nodiscard]] const Outbox& outbox() const { return outbox_; }
    [[nodiscard]] Outbox& outbox() { return outbox_; }
    [[nodiscard]] bool may_write() const { return !divergence_ && !error_; }
    /// Of its earliest timer, for Report; 0: it has none.
    [[nodiscard]] std::int64_t deadline() const {
        return timers_.deadline() == Timers::kNever ? 0 : timers_.deadline();
    }
    /// The newest of the states that replicas compare, for StateHash; index 0: none yet.
    [[nodiscard]] const StateAt& compared_state() const { return states_[newest_state_]; }
    /// Where it first differed from its group; it stays.
    [[nodiscard]] const std::optional<Divergence>& divergence() const { return divergence_; }
    /// The application threw, or did what it must not.
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// Over the application's state, its timers, and how much it has written.
    [[nodiscard]] std::uint64_t state_hash() const;

    /// Where an operator has halted the group, last; 0: nowhere. Replicas that came before that are to end.
    [[nodiscard]] std::uint64_t halted_at() const { return halted_at_; }
    /// This one is such a replica.
    void halt() {
        stop(EndReason::kHalted, halted_at_, "an operator has halted it; start it again when it may write");
    }

    // ---- what the log says, told by the ApplicationHost: each index passes once, before what it says

    /// Time has come to that of an index: fires the timers that are due.
    void pass(std::uint64_t index, std::int64_t time_ns) {
        if (timers_.deadline() <= time_ns) [[unlikely]] {
            fire_timers(index, time_ns);
        }
        time_ns_ = time_ns;
    }
    /// A message of the order, be it for this application or not. Which of this replica's own it answers is
    /// set.
    void on_message(Sequenced& message) {
        pass(message.index, message.time_ns);
        if (message.from == source_) {
            compare(message);
        } else if (message.to == kEverybody || message.to == source_) {
            tell(message);
        }
    }
    /// Does what on_message() does for each message of a batch, if that is this group's own, equals what this
    /// replica wrote, and passes no timer. False: nothing was done.
    [[nodiscard]] bool confirm(const sbe::Decoder<Batch>& batch, std::span<const std::byte> messages);
    /// Messages of a source, from `first` on, are not in the order.
    void on_refused(const Sequenced& first, std::uint16_t count, std::string_view why);
    void on_source(const SourceState& source, SourceEvent event, std::uint64_t index);
    /// A replica of this group told the hash of its state.
    void on_state_hash(const StateAt& state);
    void on_live(std::uint64_t index);
    void on_halt(const SourceState& source, std::uint64_t index) {
        halted_at_ = source.id == source_ ? index : halted_at_;
    }
    /// Notes the state behind an index at which all replicas do.
    void note_state(std::uint64_t index);

  private:
    friend class HostSnapshot;
    friend class HostLoad;

    /// Hashes are compared when the log has them, which is later than their index.
    static constexpr std::size_t kStatesKept = 4;

    [[nodiscard]] std::int64_t time_ns() const override { return time_ns_; }
    void reply(std::span<const std::byte> bytes) override {
        if (writer_ != kEverybody) {
            send(writer_, bytes);
        }
    }
    void send(SourceId to, std::span<const std::byte> bytes) override;
    void publish(std::span<const std::byte> bytes) override { send(kEverybody, bytes); }
    void schedule(std::uint64_t timer, std::int64_t at_ns) override { timers_.schedule(timer, at_ns); }
    void cancel(std::uint64_t timer) override { timers_.cancel(timer); }
    [[nodiscard]] std::size_t max_length() const override { return max_length_; }

    void tell(Sequenced& message);
    void compare(const Sequenced& logged);
    [[gnu::cold, gnu::noinline]] void differ_from(const Sequenced& logged);
    [[gnu::cold, gnu::noinline]] void report_length(std::size_t length) const;
    void fire_timers(std::uint64_t index, std::int64_t time_ns);
    void diverge(Divergence divergence);
    /// Runs a call of the application, which is about what the order has at `index`, of `writer`.
    template <class Call>
    void call(std::uint64_t index, SourceId writer, Call&& call);
    /// Runs a call whose failure does not end the application. The error says what it threw.
    [[nodiscard]] static Status attempt(std::string_view name, const std::function<void()>& call);
    void report(const std::string& what) const;
    /// The application is not called any more.
    void stop(EndReason reason, std::uint64_t index, const std::string& why);

    const std::string group_;
    const std::uint32_t version_;
    Application& application_;
    SourceId source_ = 0;
    Outbox outbox_;
    Timers timers_;
    OwnMessages own_;
    std::int64_t time_ns_ = 0;
    std::uint64_t cause_ = 0;       // of what is being handled
    SourceId writer_ = kEverybody;  // of the same; kEverybody: there is none to reply to
    std::array<StateAt, kStatesKept> states_{};
    std::size_t newest_state_ = 0;
    std::uint64_t settled_ = 0;  // the last index whose hash the log had
    std::uint64_t halted_at_ = 0;
    std::optional<Divergence> divergence_;
    std::optional<Ending> error_;
    std::size_t max_length_ = kDefaultMaxLength;
    bool has_unfinished_snapshot_ = false;  // the application threw in the last one
    std::function<void(const Error&)> on_error_;
};

}  // namespace fulmar::sequencer
