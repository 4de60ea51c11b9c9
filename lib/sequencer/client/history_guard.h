/// Keeps a feed reader from handing out the log of another history (lib/decisions/0052).
///
/// It compares each event's term with the term that the log was in. A history that has branched has another
/// term there, whose first entry the reader has not seen. Where that cannot tell, it holds the reader until a
/// member has confirmed its trace: at the start, after a long silence, and when the log skips terms.
/// threads: one.  errors: error() is permanent: kOtherHistory, kAuthenticationRejected or kInvalidOptions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "sequencer/client/event_term.h"
#include "sequencer/client/history_check.h"

namespace fulmar::sequencer {

class HistoryGuard {
  public:
    /// is_checked: a member has just confirmed the trace. The visitor outlives the guard.
    HistoryGuard(cluster_client::Visitor& visitor, const Trace& trace, bool is_checked);

    /// Whether the message is an event of the present term, and the reader is not held. It needs no other
    /// call then.
    [[nodiscard]] bool is_usual(std::span<const std::byte> message) const {
        return is_event_of_term(message, usual_term_);
    }
    /// Whether another message, which follows `position`, may be handed out now.
    [[nodiscard]] bool admits(std::span<const std::byte> message, std::int64_t position);
    /// That message has been handed out.
    void on_taken(std::span<const std::byte> message);
    /// The reader has met the rest of a message whose beginning it has not read. Returns whether it may go
    /// on.
    [[nodiscard]] bool admits_fragment();

    /// Call it before reading, at least every few milliseconds while the reader is polled. `position` is the
    /// end of the last message that was handed out, or of the fragments that were read after it.
    void poll(Instant now, std::int64_t position);

    [[nodiscard]] Trace trace(std::int64_t position) const { return {history_, term_, position}; }
    [[nodiscard]] bool is_holding() const { return hold_ != Hold::kNone; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// Says why the reader is still held, or nothing.
    [[nodiscard]] std::string why_holding() const;

  private:
    enum class Hold : std::uint8_t {
        kNone,
        kDoubt,     ///< It lasts until a member has confirmed the trace.
        kMismatch,  ///< The history differs. A member is asked only for the reason.
    };

    [[nodiscard]] bool has_trace() const { return history_.is_set() || term_ != 0; }
    void set_hold(Hold hold);
    void on_checked(Instant now, std::int64_t position);
    void end_for_mismatch(std::int64_t position);

    cluster_client::Visitor& visitor_;
    cluster::HistoryId history_;
    std::int64_t term_;
    std::int64_t usual_term_ = kNoTerm;  ///< term_, unless it is unknown or the reader is held
    Hold hold_ = Hold::kNone;
    std::int64_t trusted_term_ = 0;   ///< The log may skip to any term up to this one.
    std::int64_t next_term_ = 0;      ///< the term that the reader is held for
    bool are_members_older_ = false;  ///< They have not known the last check, so doubts hold nothing.
    std::optional<HistoryCheck> check_;
    Instant check_at_{};  ///< the earliest time for another check
    std::optional<Instant> polled_at_;
    std::int64_t polled_position_;
    Instant confirmed_at_{};  ///< when a message or a check last showed that the history is the same
    Instant give_up_at_ = Instant::never();
    std::optional<Ending> error_;
};

}  // namespace fulmar::sequencer
