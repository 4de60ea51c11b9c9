/// Keeps a feed reader from continuing in another history after a recovery or a restore (lib/decisions/0052).
///
/// Each event carries its leadership term, and each term begins with an entry that announces it. So if an
/// event has a term that was not announced, the feed has changed to another history.
///
/// That test is not enough when the reader starts, after a long silence, or when the log skips terms. The
/// guard then stops the reader until a member has confirmed that its log contains what the reader has read.
/// threads: single-threaded.
/// errors: error() is permanent: EndReason::kOtherHistory, kAuthenticationRejected or kInvalidOptions.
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

    /// The fast path: whether the message is an event of the present term, and the reader is not held. Such a
    /// message needs neither admits() nor on_taken().
    [[nodiscard]] bool is_usual(std::span<const std::byte> message) const {
        return is_event_of_term(message, usual_term_);
    }
    /// Whether a message that is not is_usual(), and that follows `position`, may be delivered now.
    [[nodiscard]] bool admits(std::span<const std::byte> message, std::int64_t position);
    /// Call this after a message that admits() has allowed was delivered.
    void on_taken(std::span<const std::byte> message);
    /// Call this when the reader meets a later fragment of a message whose first fragment it has not read.
    /// Returns whether the reader may continue.
    [[nodiscard]] bool admits_fragment();

    /// Call this before reading, at least every few milliseconds while the reader is polled. `position` is
    /// the end of the last delivered message, or of the fragments that were read after it.
    void poll(Instant now, std::int64_t position);

    [[nodiscard]] Trace trace(std::int64_t position) const { return {history_, term_, position}; }
    [[nodiscard]] bool is_holding() const { return hold_ != Hold::kNone; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// Explains why the reader is held. It is empty unless is_holding().
    [[nodiscard]] std::string why_holding() const;

  private:
    enum class Hold : std::uint8_t {
        kNone,
        kDoubt,     ///< The reader waits until a member has confirmed its trace.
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
    std::int64_t trusted_term_ = 0;  ///< The log may skip to any term up to this one.
    std::int64_t next_term_ = 0;     ///< the term that the reader is held for
    std::optional<HistoryCheck> check_;
    Instant check_at_{};  ///< the earliest time for another check
    std::optional<Instant> polled_at_;
    std::int64_t polled_position_;
    Instant confirmed_at_{};  ///< when a message or a check last showed that the history is the same
    Instant give_up_at_ = Instant::never();
    std::optional<Ending> error_;
};

}  // namespace fulmar::sequencer
