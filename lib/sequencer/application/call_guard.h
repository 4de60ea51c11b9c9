/// Guards a replica's calls into its application, which may throw, crash or hang (lib/decisions/0086).
///
/// The guard records each call in an EventMark before it makes the call, so that the next process knows where
/// this one has died. An exception from an event's handler ends the replica. An exception from a snapshot or
/// a hash only fails that call.
/// threads: the replica's thread.
/// errors: once error() is set, it stays, and no further event is delivered.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "fulmar/application.h"
#include "fulmar/result.h"
#include "sequencer/application/ending.h"
#include "sequencer/application/event_mark.h"
#include "sequencer/application/group_agreement.h"
#include "sequencer/order/fault.h"
#include "sequencer/order/outbox.h"

namespace fulmar::sequencer {

/// Calls the user's code, and turns an exception into an error that begins with `name`.
[[nodiscard]] Status try_call(std::string_view name, const std::function<void()>& call);

class CallGuard {
  public:
    /// An exception that has ended the replica, as the leader learns of it.
    struct Throw {
        /// The index that the replica could not pass. It is 0 after a divergence or a lack of memory.
        std::uint64_t index = 0;
        /// The number of outputs with an earlier cause, or kUnskippable.
        std::uint64_t outputs_before = 0;
        Fault fault{};  ///< empty: the application has not thrown
    };

    CallGuard(const std::string& group, const Outbox& outbox, GroupAgreement& agreement)
        : group_(group), outbox_(outbox), agreement_(agreement) {}
    CallGuard(const CallGuard&) = delete;
    CallGuard& operator=(const CallGuard&) = delete;

    // ---- failures

    /// Ends the replica. Only the first reason is kept.
    [[gnu::cold, gnu::noinline]] void end(EndReason reason, std::uint64_t index, const std::string& why);
    /// Why the replica has ended, if it has.
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    [[nodiscard]] const Throw& thrown() const { return thrown_; }
    /// Sets the handler for failures that do not end the replica.
    void report_to(std::function<void(const Error&)> on_error) { on_error_ = std::move(on_error); }
    /// Reports such a failure. `what` is a sentence without its subject, which is the application.
    void report(const std::string& what) const;

    // ---- marks

    /// From now on calls are recorded in `mark`, and a call that runs out of memory is copied to `exhausted`.
    /// `number` is the replica's place in its host.
    void mark_in(EventMark& mark, EventMark& exhausted, std::size_t number);
    [[nodiscard]] std::size_t number() const { return number_; }
    /// Marks a call for as long as the result lives.
    [[nodiscard]] EventMark::Scope marked(Callback callback, std::uint64_t index) {
        return {*mark_, EventMark::tag(number_, callback) + index};
    }
    /// Records which timer the next call is for.
    void mark_timer(std::uint64_t timer) { mark_->set_timer(timer); }

    // ---- calls whose exceptions end the replica

    /// Delivers the event at `index`, unless the replica has ended. Replies go to `sender`, or nowhere if
    /// that is kEverybody.
    template <class Call>
    void invoke(Callback callback, std::uint64_t index, SourceId sender, Call&& call) {
        if (error_) [[unlikely]] {
            return;
        }
        cause_ = index;
        sender_ = sender;
        const EventMark::Scope scope = marked(callback, index);
        try {
            call();
        } catch (...) {
            on_throw();
        }
    }
    /// The fast form of invoke(), for a message whose index is below checked_from(). The message stays marked
    /// until the next call, so the owner of the mark must clear it when it stops applying the log.
    template <class Call>
    void invoke_for(const Sequenced& message, Call&& call) {
        cause_ = message.index;
        sender_ = message.from;
        mark_->set(message_tag_ + message.index);
        try {
            call();
        } catch (...) {
            on_throw();
        }
    }
    /// The first index whose message needs the slow path. It is 0 once the replica has ended.
    [[nodiscard]] std::uint64_t checked_from() const { return checked_from_; }
    void check_from(std::uint64_t index) { checked_from_ = error_ ? 0 : index; }
    /// The index and the writer of the event that is being delivered, or was delivered last.
    [[nodiscard]] std::uint64_t cause() const { return cause_; }
    [[nodiscard]] SourceId sender() const { return sender_; }

    /// Makes a call that delivers no event, such as on_version(), unless the replica has ended.
    void call_or_end(Callback callback, std::uint64_t index, const std::function<void()>& call);
    /// Makes a call while the replica is being set up. A failure takes effect only in finish_setup().
    void call_in_setup(std::string_view name, const std::function<void()>& call);
    /// Ends the replica if such a call has failed. Call it once the leader can be told of the failure.
    void finish_setup();

    // ---- calls whose exceptions are returned as errors

    /// Makes a marked call for a snapshot or a hash. It fails at once if that callback is barred.
    [[nodiscard]] Status try_marked(
        Callback callback, std::uint64_t index, const std::function<void()>& call);
    /// Makes a call of load_snapshot(), which the caller has marked.
    [[nodiscard]] Status try_load(const std::function<void()>& call);
    /// The index of the last call of take_snapshot().
    [[nodiscard]] std::optional<std::uint64_t> last_snapshot_index() const {
        return state_calls_[slot_of(Callback::kTakeSnapshot)].last_index;
    }
    /// True while take_snapshot() may be in the middle of the state. It must return true once before the next
    /// snapshot begins.
    [[nodiscard]] bool has_unfinished_snapshot() const { return has_unfinished_snapshot_; }
    void set_unfinished_snapshot(bool is_unfinished) { has_unfinished_snapshot_ = is_unfinished; }

    // ---- calls in which earlier processes have died

    /// Forbids or allows a callback for snapshots or hashes.
    void bar(Callback callback, bool is_barred) { state_calls_[slot_of(callback)].is_barred = is_barred; }
    [[nodiscard]] bool is_barred(Callback callback) const {
        return state_calls_[slot_of(callback)].is_barred;
    }
    /// Forbids the calls of on_version() among these. The owner must apply no entry after a barred switch.
    void bar_switches(const std::vector<Fault>& calls) { barred_switches_ = calls; }
    [[nodiscard]] bool bars_switch_after(std::uint64_t index) const;
    /// Whether this process has completed such a snapshot or hash, at the call's index or later.
    [[nodiscard]] bool has_completed(const Fault& call) const;

  private:
    /// What is known of one callback for snapshots or hashes.
    struct StateCalls {
        bool is_barred = false;
        std::optional<std::uint64_t> last_index;
    };

    [[nodiscard]] static constexpr std::size_t slot_of(Callback callback) {
        switch (callback) {
            case Callback::kStateHash: return 1;
            case Callback::kRunningHash: return 2;
            case Callback::kTakeOlderSnapshot: return 3;
            default: return 0;
        }
    }
    /// Ends the replica for the current exception. Call it only in a catch block.
    [[gnu::cold, gnu::noinline]] void on_throw();
    /// If the current exception means that memory has run out, it saves the marked call for the next process
    /// and returns true. It allocates nothing. Call it only in a catch block.
    bool note_exhaustion();
    /// Sets thrown() for the marked call.
    void note_throw(const std::string& what);

    const std::string& group_;
    const Outbox& outbox_;
    GroupAgreement& agreement_;

    std::uint64_t checked_from_ = UINT64_MAX;
    std::uint64_t cause_ = 0;
    SourceId sender_ = kEverybody;
    EventMark unread_mark_;  // takes the marks until mark_in() is called
    EventMark* mark_ = &unread_mark_;
    EventMark* exhausted_ = &unread_mark_;
    std::size_t number_ = 0;
    std::uint64_t message_tag_ = EventMark::tag(0, Callback::kMessage);

    std::optional<Ending> error_;
    Throw thrown_;
    std::string setup_failure_;
    std::function<void(const Error&)> on_error_;

    std::array<StateCalls, 4> state_calls_{};  // by slot_of()
    bool has_unfinished_snapshot_ = false;
    std::vector<Fault> barred_switches_;
};

}  // namespace fulmar::sequencer
