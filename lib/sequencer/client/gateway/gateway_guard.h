/// Keeps a gateway's run within the history in which it has opened (lib/decisions/0052).
///
/// The HistoryGuard vouches only for what the reader has read. A gateway has also opened and written, which
/// may lie far ahead of that. Its source id, its epoch and its bookmark mean nothing in a log without these.
/// threads: one.  errors: error() is permanent, and has the reason kOtherHistory.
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
    /// These describe the gateway's opening. `term` is 0 if the leader has not said it.
    GatewayGuard(std::uint64_t open_id, std::uint64_t index, std::int64_t term)
        : open_id_(open_id), opened_at_(index), opened_in_(term), term_(term) {}

    /// Whether the gateway may take the next message of the log. The log may be read again from an earlier
    /// place.
    [[nodiscard]] bool admits(std::span<const std::byte> message) {
        return is_event_of_term(message, usual_term_) || admits_unusual(message);
    }

    /// The newest term among the opening and the admitted events. It is 0 while the opening's is unknown.
    [[nodiscard]] std::int64_t term() const { return term_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }

  private:
    [[nodiscard]] bool admits_unusual(std::span<const std::byte> message);
    void await_opening(std::span<const std::byte> event, std::int64_t term);

    const std::uint64_t open_id_;
    const std::uint64_t opened_at_;
    std::int64_t opened_in_;
    std::int64_t term_;
    std::int64_t usual_term_ = kNoTerm;  ///< term_, between the opening and an error
    bool has_read_opening_ = false;
    std::optional<Ending> error_;
};

}  // namespace fulmar::sequencer
