/// Ends a gateway if the log no longer belongs to the history in which the gateway opened
/// (lib/decisions/0052).
///
/// A gateway needs this besides HistoryGuard, which protects only the log that has been read. The gateway's
/// opening may lie far ahead of what it has read. If a recovery loses that opening, the gateway's source id,
/// epoch and bookmark are meaningless.
/// threads: single-threaded.
/// errors: error() is permanent, and has EndReason::kOtherHistory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "sequencer/application/ending.h"
#include "sequencer/client/event_term.h"

namespace fulmar::sequencer {

class GatewayGuard {
  public:
    /// The arguments describe the gateway's opening. `term` is 0 if the leader has not reported it.
    GatewayGuard(std::uint64_t open_id, std::uint64_t index, std::int64_t term)
        : open_id_(open_id), opened_at_(index), opened_in_(term), term_(term) {}

    /// The leader checks the history, so the opening itself need not be read.
    void trust_opening() { has_read_opening_ = true; }

    /// Whether the gateway may take the next message of the log. The log may be read again from an earlier
    /// place.
    [[nodiscard]] bool admits(std::span<const std::byte> message) {
        return is_event_of_term(message, usual_term_) || admits_unusual(message);
    }

    /// The newest term among the opening and the admitted events. It is 0 while the opening's term is
    /// unknown.
    [[nodiscard]] std::int64_t term() const { return term_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }

  private:
    [[nodiscard]] bool admits_unusual(std::span<const std::byte> message);
    void await_opening(std::span<const std::byte> event, std::int64_t term);

    const std::uint64_t open_id_;
    const std::uint64_t opened_at_;
    std::int64_t opened_in_;
    std::int64_t term_;
    /// term_ once the opening is read; kNoTerm before, and after an error.
    std::int64_t usual_term_ = kNoTerm;
    bool has_read_opening_ = false;
    std::optional<Ending> error_;
};

}  // namespace fulmar::sequencer
