/// Where and how an application's own code has failed (lib/decisions/0086).
/// threads: plain values, with no shared state.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "sequencer/order/callback.h"
#include "sequencer/order/rules.h"

namespace fulmar::sequencer {

enum class Failure : std::uint8_t {
    kThrows = 0,  ///< The call throws, or returns an error.
    kDies = 1,    ///< Two processes have ended in the call.
    kHangs = 2,
    kExhausts = 3,  ///< The last process ran out of memory in the call.
};

struct Fault {
    Callback callback = Callback::kNone;
    Failure failure = Failure::kThrows;
    std::uint64_t index = 0;  ///< the event's or the snapshot's index; 0 before the application's first event
    std::uint64_t timer = 0;
    bool was_retried = false;  ///< The call has failed again after an operator's `continue`.
    /// The number of outputs before the failing event. If the log has more, some replica has got past that
    /// event.
    std::uint64_t outputs_before = 0;
    std::uint32_t process = 0;  ///< the id of the process that hangs
    std::string text{};         ///< the exception's text, or the host on which the call hangs

    explicit operator bool() const { return callback != Callback::kNone; }
    /// Whether the replica can keep running without this call, as it can without snapshots and hashes.
    [[nodiscard]] bool is_survived() const {
        return callback >= Callback::kTakeSnapshot && callback != Callback::kConstruction;
    }
    /// Whether one entry of the log causes the call.
    [[nodiscard]] bool is_in_entry() const { return *this && callback <= Callback::kVersion && index != 0; }
    [[nodiscard]] bool is_at_start() const {
        return callback == Callback::kLoadSnapshot || callback == Callback::kConstruction ||
               (*this && callback <= Callback::kVersion && index == 0);
    }
    [[nodiscard]] bool is_switch_after(std::uint64_t last) const {
        return callback == Callback::kVersion && index == last + 1;
    }
    [[nodiscard]] bool is_skippable() const {
        return callback == Callback::kMessage || callback == Callback::kTimer;
    }
    [[nodiscard]] bool is_skipped_by(const Rules& rules) const {
        return is_skippable() && std::ranges::any_of(rules.changes(), [this](const RuleChange& each) {
            return each.index == index &&
                   (callback == Callback::kTimer
                           ? each.kind == ChangeKind::kTimerSkipped && each.number() == timer
                           : each.kind == ChangeKind::kSkipped);
        });
    }
    /// Whether two faults are in the same call. The index is ignored for calls that no entry causes, because
    /// it differs between processes.
    [[nodiscard]] bool is_same_call(const Fault& other) const {
        return callback == other.callback && timer == other.timer &&
               (index == other.index || is_survived() || callback == Callback::kLive);
    }
    /// A sentence without its subject, such as `throws at index 7 in on_message (no price)`. An exception may
    /// quote a request, so this is only for operators.
    [[nodiscard]] std::string sentence() const {
        return bare_sentence() + (failure == Failure::kThrows && !text.empty() ? " (" + text + ")" : "");
    }
    /// The same without the exception's text, for refusals and the log.
    [[nodiscard]] std::string bare_sentence() const {
        const std::string verb = failure == Failure::kThrows     ? "throws"
                                 : failure == Failure::kDies     ? "dies"
                                 : failure == Failure::kExhausts ? "runs out of memory"
                                                                 : "hangs";
        return verb + (index == 0 ? " at its start" : " at index " + std::to_string(index)) + " in " +
               std::string(name_of(callback)) +
               (callback == Callback::kTimer ? " for timer " + std::to_string(timer) : "");
    }
    bool operator==(const Fault&) const = default;
};

}  // namespace fulmar::sequencer
