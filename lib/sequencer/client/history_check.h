/// Asks the members whether the cluster's log still is what a reader, or a snapshot, has read.
///
/// A trace without history and term passes if the cluster was never recovered or restored to an earlier
/// position. Members of an older version cannot check, so every trace passes. The check asks again for as
/// long as no member can answer. Its owner decides when to give up.
/// threads: one.  errors: error() is permanent: kOtherHistory, kAuthenticationRejected, kInvalidOptions, or
/// kOther.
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
    /// What a member says about a trace that has passed.
    struct Passed {
        cluster::HistoryId history{};  ///< the one that the log has at the trace's position
        std::int64_t newest_term = 0;  ///< the term up to which the member has applied the log
        bool is_unchecked = false;     ///< The members are of an older version, and have said nothing.
    };

    /// The visitor outlives the check.
    HistoryCheck(cluster_client::Visitor& visitor, const Trace& trace);

    /// Polls the visitor too. Returns true once the trace has passed, or there is an error.
    bool poll(Instant now);

    /// It is valid once poll() has returned true without an error.
    [[nodiscard]] const Passed& passed() const { return passed_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// Says why there is no result yet. It is empty if nothing is known.
    [[nodiscard]] std::string why_waiting() const { return question_.why_waiting(); }

  private:
    Question question_;
    Passed passed_;
    std::optional<Ending> error_;
};

}  // namespace fulmar::sequencer
