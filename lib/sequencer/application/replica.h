/// One application in this process, which is a replica of its group. It receives the order. Its output is
/// kept under the group's sequence numbers until it is in the order.
///
/// All replicas of a group compute the same messages, and the order takes the first copy of each. A replica
/// compares that copy with its own, and then drops its own. If they differ, the replica has diverged: it
/// still receives everything, but writes nothing more unless an operator revives it.
/// threads: one owner. Nothing is allocated per message after a warm-up.
/// errors: once error() is set, it stays, and the application is not called again.
#pragma once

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
#include "sequencer/application/event_mark.h"
#include "sequencer/application/foresight.h"
#include "sequencer/application/state_hashes.h"
#include "sequencer/application/timers.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/outbox.h"
#include "sequencer/order/own_messages.h"
#include "sequencer/order/rules.h"

namespace fulmar::sequencer {

class Comparison;

class Replica final : private Turn {
  public:
    using StateAt = sequencer::StateAt;

    Replica(std::string_view group, std::uint32_t version, Application& application);
    Replica(const Replica&) = delete;
    Replica& operator=(const Replica&) = delete;

    /// Sets the longest message that the log accepts. Call it before the first message.  units: bytes
    void set_max_length(std::size_t length) { max_length_ = length; }
    /// The handler receives the failures that the application survives.
    void report_to(std::function<void(const Error&)> on_error) { on_error_ = std::move(on_error); }
    /// From now on the comparison gets the group's outputs and state hashes, and empties the outbox. The
    /// replica never diverges, and its owner neither sends its output nor keeps its snapshots.
    void rehearse(Comparison& comparison) {
        comparison_ = &comparison;
        confirms_ = false;
    }
    /// It is null unless the replica rehearses.
    [[nodiscard]] Comparison* comparison() const { return comparison_; }
    /// The index of the event that the application handles, or has handled last.
    [[nodiscard]] std::uint64_t cause() const { return cause_; }

    // ---- for the code that sends this replica's output

    [[nodiscard]] const std::string& group() const { return group_; }
    /// The version that it acts as.
    [[nodiscard]] std::uint32_t version() const override { return version_; }
    /// The group's source id. It is 0 until the replica has read the group's opening in the log.
    [[nodiscard]] SourceId source() const { return source_; }
    /// The output that this replica has not yet seen in the order. While the replica lags, some of it is in
    /// the order already. So it is sent only when the replica has reached the log's end, and only if
    /// may_write().
    [[nodiscard]] const Outbox& outbox() const { return outbox_; }
    [[nodiscard]] Outbox& outbox() { return outbox_; }
    [[nodiscard]] bool may_write() const { return !divergence_ && !error_; }
    /// The deadline of the earliest timer, for Report. It is 0 if there is no timer.
    [[nodiscard]] std::int64_t deadline() const {
        return timers_.deadline() == Timers::kNever ? 0 : timers_.deadline();
    }
    /// The newest state hash that replicas compare, for StateHash. Its index is 0 if there is none yet.
    [[nodiscard]] const StateAt& compared_state() const { return told_state_; }
    /// The first divergence from the group. It stays until an acceptance revives the replica.
    [[nodiscard]] const std::optional<Divergence>& divergence() const { return divergence_; }
    /// Why the replica has ended: the application threw, was halted, or has a gateway's name.
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// A hash of the application's state, its timers, and the number of messages that it has written.
    [[nodiscard]] std::uint64_t state_hash() const;

    /// The index of the group's latest halt, or 0. Replicas that opened before that index must end.
    [[nodiscard]] std::uint64_t halted_at() const { return halted_at_; }
    /// Ends this replica because it opened before the halt.
    void halt() {
        stop(EndReason::kHalted, halted_at_, "an operator has halted it; start it again when it may write");
    }

    /// Ends this replica, because the cluster has forgotten its application.
    void retire(std::uint64_t index) {
        stop(EndReason::kRetired, index,
            "an operator has retired it; if you start it again, it begins without its state");
    }

    // ---- versions and skips (version_rules.cc)

    /// The index that an exception has kept it from passing. The outputs are those with an earlier cause, or
    /// kUnskippable.
    struct Throw {
        std::uint64_t index = 0;
        std::uint64_t outputs_before = 0;
        Fault fault{};
    };

    [[nodiscard]] VersionRange versions() const { return versions_; }
    /// The replica follows the log's changes for this application.
    void set_application(ApplicationId id) { application_id_ = id; }
    /// Call it before the application gets the state of `position`. It acts as `version` if it can, and as
    /// its own otherwise. If that position is inside a hand-over to this version, it takes over.
    void begin_under(const Rules& rules, std::uint32_t version, std::int64_t position);
    /// A rehearsal keeps its version, unless this is called.
    void rehearse_switches() { rehearses_switches_ = true; }
    void on_change(ApplicationId application, const RuleChange& change, std::uint64_t index);
    /// Applies the switches that it cannot wait to read, as the leader tells them. `at` is the place of the
    /// host, which takes no snapshot now.
    void learn_switches(const Rules& rules, const Place& at);
    /// The host calls it before each entry while foresight() has a switch ahead.
    void reach(std::int64_t position, std::uint64_t index);
    [[nodiscard]] const Foresight& foresight() const { return foresight_; }
    /// Whether its state at this index follows a skip whose entry it has not read. A restore may undo that
    /// skip.
    [[nodiscard]] bool anticipates_skip(std::uint64_t index) const {
        return std::ranges::any_of(
            unread_skips_, [index](const RuleChange& each) { return each.index <= index; });
    }
    /// It has followed the rules up to this log position.
    [[nodiscard]] std::int64_t rules_read() const { return rules_read_; }
    /// The hand-over whose end it has not read yet.
    [[nodiscard]] const std::optional<RuleChange>& hand_over() const { return hand_over_; }
    [[nodiscard]] bool is_taking_over() const { return hand_over_ && hand_over_->to == version_; }
    /// Its index is 0 unless the application has thrown.
    [[nodiscard]] const Throw& thrown() const { return thrown_; }

    /// Takes the skips that lie after the last index that it has handled, before it reads their entries.
    void adopt_skips(const Rules& rules, std::uint64_t index);
    [[nodiscard]] bool skips(const Fault& call) const { return call.is_skipped_by(skips_); }

    // ---- calls that end the process (lib/decisions/0086)

    /// From now on `mark` names each call into the application. A message stays marked until the next call,
    /// so the owner clears the mark when it stops applying. `exhausted` gets a call in which memory runs
    /// out. number: the replica's place in its host.
    void mark_in(EventMark& mark, EventMark& exhausted, std::size_t number) {
        mark_ = &mark;
        exhausted_ = &exhausted;
        number_ = number;
        message_tag_ = EventMark::tag(number, Callback::kMessage);
    }
    [[nodiscard]] std::size_t number() const { return number_; }
    [[nodiscard]] EventMark::Scope marked(Callback callback, std::uint64_t index) {
        return {*mark_, EventMark::tag(number_, callback) + index};
    }
    /// While a call for a snapshot or for a hash is barred, it fails without being called.
    void bar(Callback callback, bool is_barred) { state_calls(callback).is_barred = is_barred; }
    /// reach() does not make a call that is among these. The owner must then apply no further entry.
    void bar_switches(const std::vector<Fault>& calls) { barred_switches_ = calls; }
    /// Whether take_snapshot or a hash has since come to its end, at this call's index or later.
    [[nodiscard]] bool has_completed(const Fault& call) const {
        if (call.callback == Callback::kRunningHash) {
            return running_calls_.returned_at >= call.index;
        }
        return call.callback == Callback::kStateHash
                   ? hash_calls_.returned_at >= call.index
                   : snapshot_calls_.returned_at >= call.index && !has_unfinished_snapshot_;
    }

    // ---- accepted divergences (group_agreement.cc)

    /// Whether the log's outputs replace its own without a comparison. It sends nothing meanwhile.
    [[nodiscard]] bool is_yielding() const { return yielding_.is_on; }
    /// The log's number for the oldest message of the outbox, minus its own. It is 0 unless it yields.
    [[nodiscard]] std::uint64_t skew() const {
        return yielding_.is_on && yielding_.last_logged != 0 ? yielding_.last_logged + 1 - outbox_.first()
                                                             : 0;
    }
    /// It changes whenever the replica begins or ceases to yield.
    [[nodiscard]] std::uint32_t numbering() const { return yielding_.changes; }

    // ---- events of the log, from the ApplicationHost. Time advances once for each index, before its event.

    /// The application begins without state after the order's last index. It is told of the sources that
    /// exist there, and its output continues the numbers of its name.
    void begin_empty(const OrderState& order);
    /// Records the hash of the empty state, by which a snapshot that lacks the state is recognised. Call it
    /// before the application has received or loaded anything.
    void note_empty_state();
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
    /// `count` messages of a source were refused, starting with `first`.
    void on_refused(const Sequenced& first, std::uint16_t count, std::string_view why);
    void on_source(const SourceState& source, SourceEvent event, std::uint64_t index);
    void on_live(std::uint64_t index);
    void on_halt(const SourceState& source, std::uint64_t index) {
        halted_at_ = source.id == source_ ? index : halted_at_;
    }

    // ---- comparing states (state_comparison.cc)

    /// Returns the application's interval. `usual` is that of applications which have none.
    std::uint64_t choose_interval(std::uint64_t usual);
    /// While the log cannot hold running hashes, the replica tells the hashes that state_hash() gives.
    void allow_running_hashes(bool is_allowed) { logs_running_ = is_allowed; }
    /// The log names it beside this replica's hashes, which say nothing about the other replicas' states.
    void set_name(std::string name) { name_ = std::move(name); }
    /// The replica `by` of this group has reported its state hash.
    void on_state_hash(const StateAt& state, std::string_view by);
    /// Most replicas had another state at a hand-over's place, so this one has diverged.
    void on_outvoted(const StateAt& own, std::uint64_t of_majority);
    void on_sending(std::uint64_t snapshot) { trust_.last_sent = snapshot; }
    /// Records the hashes that are due after this index.
    [[gnu::noinline]] void record_state(std::uint64_t index);
    /// From now on it takes part in comparisons by time. The clock measures what a hash costs.
    void compare_by_time(std::function<Instant()> clock) { timed_.clock = std::move(clock); }
    void on_period(std::uint64_t period, std::uint64_t index);
    /// Replicas also compare after each kept snapshot, and when one joins after an acceptance.
    void on_kept(const KeptSnapshot& snapshot, const OrderState& order);
    void on_joined(const SourceState& source, std::uint64_t index);
    [[nodiscard]] const StateTrust& trust() const { return trust_; }

  private:
    friend class BenchGroup;
    friend class HostSnapshot;
    friend class HostLoad;

    struct Yielding {
        bool is_on = false;
        std::uint32_t changes = 0;
        std::uint64_t last_logged = 0;     ///< the last number of the log that it has yielded to or rehearsed
        std::uint64_t rehearsed_skew = 0;  ///< A rehearsal keeps its numbers, and adds this in its hash.
        std::optional<RuleChange> until;   ///< It has begun with this acceptance, and has yet to read it.
    };

    /// What Application::state_hash() has returned.
    struct HashWatch {
        std::optional<std::uint64_t> of_empty;
        std::uint64_t last = 0;
        bool has_changed = false;  ///< it has differed from `of_empty` at least once
        bool has_loaded_records = false;
    };

    struct StateCalls {
        bool is_barred = false;
        std::optional<std::uint64_t> returned_at;  ///< the index of the last call
    };

    [[nodiscard]] std::int64_t time_ns() const override { return time_ns_; }
    void reply(std::span<const std::byte> bytes) override {
        if (sender_ != kEverybody) {
            send(sender_, bytes);
        }
    }
    void send(SourceId to, std::span<const std::byte> bytes) override;
    void publish(std::span<const std::byte> bytes) override { send(kEverybody, bytes); }
    void schedule(std::uint64_t timer, std::int64_t at_ns) override { timers_.schedule(timer, at_ns); }
    void cancel(std::uint64_t timer) override { timers_.cancel(timer); }
    [[nodiscard]] std::size_t max_length() const override { return max_length_; }

    /// Returns state_hash(), and records the application's part in hash_watch_.
    [[nodiscard]] std::uint64_t sample_state();
    [[nodiscard]] std::uint64_t hash_with(std::uint64_t of_application) const {
        return hash_with(of_application, outbox_.next());
    }
    [[nodiscard]] std::uint64_t hash_with(std::uint64_t of_application, std::uint64_t next_output) const;
    /// Returns what Application::running_hash() does.
    [[nodiscard]] Result<std::optional<std::uint64_t>> sample_running(std::uint64_t index);
    /// The application has loaded a snapshot of its version, whose writer had this running hash.
    /// Returns false if the load has rebuilt another one.
    [[nodiscard]] bool continue_running(const StoredRunningHash& stored);
    /// Each records a hash and returns it, or returns null if it has recorded none.
    const StateAt* record_running(std::uint64_t index);
    const StateAt* record_full_cheaply(std::uint64_t period, std::uint64_t index);
    /// Records the hashes that are cheap enough. Returns the one that it would tell, or null.
    [[nodiscard]] const StateAt* record_cheaply(std::uint64_t period, std::uint64_t index);
    [[nodiscard]] bool tells_running() const { return running_.exists && logs_running_; }
    void report_uncompared(std::uint64_t index, const Error& why) const;
    /// Warns once if replicas pause for long to take this kind of hash.
    void check_cost(HashSeries& series, Callback callback);
    void deliver(Sequenced& message);
    /// Delivers a message that may be skipped, or nothing if the replica has ended.
    [[gnu::cold, gnu::noinline]] void deliver_guarded(Sequenced& message);
    /// Call it only in a catch block.
    [[gnu::cold, gnu::noinline]] void on_throw();
    /// Call it only in a catch block. If memory has run out, it leaves the marked call to the next process
    /// without allocating, and returns true.
    bool note_exhaustion();
    /// The marked call has thrown.
    void note_throw(const std::string& what);
    /// The throw of a replica that has diverged says nothing about its application.
    [[nodiscard]] bool reports_throws() const {
        return confirms_ || comparison_ != nullptr || (is_yielding() && may_write());
    }
    void guard_next_skip(std::uint64_t from);
    void act_as(std::uint32_t version, std::uint64_t index);
    /// Returns false if the change makes this replica's state useless.
    [[nodiscard]] bool follow(const RuleChange& change);
    /// The same for an entry that may be foreseen or overruled.
    [[nodiscard]] bool read_change(const RuleChange& change);
    void switch_in_place(const RuleChange& change);
    void stop_for(const RuleChange& change, std::uint64_t index);
    void compare(const Sequenced& logged);
    void begin_accepted(const Rules& rules, std::int64_t position);
    void on_accepted(const RuleChange& change);
    void set_yielding(bool is_on);
    void take_logged_numbers();
    void yield_to(const Sequenced& logged);
    [[nodiscard]] std::optional<Outbox::Message> yield_to_refusal(const Sequenced& refused);
    [[gnu::noinline]] void show_to_comparison(const Sequenced& logged);
    /// Returns this replica's output that the refusal is about, if it has one.
    [[nodiscard]] std::optional<Outbox::Message> take_refused(const Sequenced& refused);
    [[gnu::cold, gnu::noinline]] void on_mismatch(const Sequenced& logged);
    [[gnu::cold, gnu::noinline]] void report_length(std::size_t length) const;
    [[gnu::noinline]] void fire_timers(std::uint64_t index, std::int64_t time_ns);
    void diverge(Divergence divergence);
    /// Calls the application for the event at `index`, which `sender` wrote. An exception ends the replica.
    template <class Call>
    void invoke(Callback callback, std::uint64_t index, SourceId sender, Call&& call);
    /// Makes a call whose failure does not end the replica. The error says what it threw.
    [[nodiscard]] static Status try_call(std::string_view name, const std::function<void()>& call);
    /// The same for the calls that take a snapshot or a hash, which it marks.
    [[nodiscard]] Status try_marked(
        Callback callback, std::uint64_t index, std::string_view name, const std::function<void()>& call);
    [[nodiscard]] StateCalls& state_calls(Callback callback) {
        if (callback == Callback::kTakeOlderSnapshot) {
            return older_calls_;
        }
        if (callback == Callback::kRunningHash) {
            return running_calls_;
        }
        return callback == Callback::kStateHash ? hash_calls_ : snapshot_calls_;
    }
    void report(const std::string& what) const;
    /// Ends the replica. The application is not called again.
    [[gnu::cold, gnu::noinline]] void stop(EndReason reason, std::uint64_t index, const std::string& why);

    const std::string group_;
    std::uint32_t version_;
    Application& application_;
    SourceId source_ = 0;
    bool confirms_ = true;  // it may write, and does not rehearse
    Outbox outbox_;
    Timers timers_;
    OwnMessages own_messages_;
    std::int64_t time_ns_ = 0;
    std::uint64_t cause_ = 0;       // the index of the event that is being handled
    SourceId sender_ = kEverybody;  // that event's source; kEverybody: nobody to reply to
    std::uint64_t halted_at_ = 0;
    std::optional<Divergence> divergence_;
    std::optional<Ending> error_;
    std::size_t max_length_ = kDefaultMaxLength;
    bool has_unfinished_snapshot_ = false;  // take_snapshot has not returned true since it began
    bool has_real_snapshots_ = false;       // the application has loaded or written a snapshot
    HashWatch hash_watch_;
    StateAt told_state_;
    TimedStates timed_;
    Comparison* comparison_ = nullptr;
    Yielding yielding_;
    std::function<void(const Error&)> on_error_;

    std::uint64_t guarded_from_ = UINT64_MAX;  // the next skipped index; 0 once the replica has ended
    std::vector<std::uint64_t> skipped_;
    VersionRange versions_;
    ApplicationId application_id_ = 0;
    std::int64_t rules_read_ = 0;
    std::vector<RuleChange> unread_skips_;  // It has begun with them, and has yet to read their entries.
    std::optional<RuleChange> hand_over_;
    Foresight foresight_;
    bool rehearses_switches_ = false;
    std::optional<std::uint32_t> late_version_;  // only for a planted bug
    Throw thrown_;
    Rules skips_;  // It applies the skips among these.

    EventMark unread_mark_;
    EventMark* mark_ = &unread_mark_;
    EventMark* exhausted_ = &unread_mark_;
    std::size_t number_ = 0;
    std::uint64_t message_tag_ = EventMark::tag(0, Callback::kMessage);
    StateCalls hash_calls_;
    StateCalls running_calls_;
    StateCalls older_calls_;
    std::string unconstructed_;  // why the application cannot begin; it ends when a leader can hear of that
    StateCalls snapshot_calls_;
    StateTrust trust_;
    std::optional<std::string> name_;
    std::vector<Fault> barred_switches_;

    std::uint64_t interval_ = 1;
    std::uint64_t usual_interval_ = 1;
    bool logs_running_ = true;
    RunningState running_;
    HashSeries running_hashes_;
    HashSeries full_hashes_;
};

}  // namespace fulmar::sequencer
