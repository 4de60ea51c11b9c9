/// Asks the members whether the cluster's log still contains everything that a reader has read, or that a
/// snapshot was built from. A recovery or a restore may have cut that log off.
///
/// A Trace (trace.h) says how far the reader has come. If it names no history and no term, and lies beyond a
/// cut, it passes only at the position of a logged snapshot.
///
/// The check repeats its request until a member can answer. The caller decides when to give up.
/// threads: single-threaded.
/// errors: error() is permanent. Its reason is EndReason::kOtherHistory if the log lacks what was read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster_client/visitor.h"
#include "fulmar/time.h"
#include "sequencer/application/ending.h"
#include "sequencer/client/question.h"
#include "sequencer/client/trace.h"

namespace fulmar::sequencer {

class HistoryCheck {
  public:
    /// A member's answer for a trace that has passed.
    struct Passed {
        cluster::HistoryId history{};  ///< the log's history at the trace's position
        std::int64_t newest_term = 0;  ///< the term up to which the member has applied the log
    };

    /// The visitor outlives the check.
    HistoryCheck(cluster_client::Visitor& visitor, const Trace& trace);

    /// Advances the check, and polls the visitor. Returns true once the trace has passed, or error() is set.
    bool poll(Instant now);

    /// Valid once poll() has returned true without an error.
    [[nodiscard]] const Passed& passed() const { return passed_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// Explains why there is no result yet. It is empty if the reason is unknown.
    [[nodiscard]] std::string why_waiting() const { return question_.why_waiting(); }

  private:
    Question question_;
    Passed passed_;
    std::optional<Ending> error_;
};

}  // namespace fulmar::sequencer
