/// Follows lone requests through members that one thread polls. It counts their hops, and adds up the turns
/// that carry them on. That estimates a round trip with a core for each party, and no wire.
/// threads: the measuring thread.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>

#include "base/histogram.h"
#include "perf/e2e/inside_members.h"

namespace fulmar::perf {

class PathTrace {
  public:
    /// The gateway sends a request.
    void on_sent(Instant now);
    void on_turn(const InsideMembers::Turn& turn);
    /// The application has read the request, and sends its answer.
    void on_handled();
    /// The gateway has read the answer.
    void on_answered(Instant now);

    /// Returns the medians of all requests.
    [[nodiscard]] nlohmann::ordered_json medians() const;

  private:
    /// The next step on the message's path.
    enum class Stage : std::uint8_t { kClientsTurn, kAppend, kFollower, kLeadersCommit, kReader };

    void pass(Duration turn, Stage next);

    Stage stage_ = Stage::kReader;
    Instant clients_turn_;      // when it began
    std::int64_t log_end_ = 0;  // of the leader, which includes the message after Stage::kAppend
    Duration leaders_turn_;     // how long the last one took
    int hops_ = 0;
    Duration time_;
    base::Histogram all_hops_;
    base::Histogram all_times_;
};

}  // namespace fulmar::perf
