/// Decides how many of a requester's requests get a number, and which are refused because their answers would
/// come too late (lib/decisions/0146). A request with a number cannot be withdrawn.
///
/// The window times one request at a time, until the leader has taken it. While nothing is held, the window
/// is twice what is used. Otherwise it is what the leader takes in two round trips and one round of turns.
/// If a round takes too long even for one request, the gateway rests between its turns.
/// threads: single-threaded. It does no I/O and allocates nothing.
#pragma once

#include <cstdint>
#include <optional>

#include "fulmar/time.h"
#include "sequencer/client/queue_news.h"
#include "sequencer/order/pace.h"

namespace fulmar::sequencer {

class RequestWindow {
  public:
    explicit RequestWindow(Duration round_trip = {}) : round_trip_(round_trip) {}

    /// Call this before the questions below. taken: the last number that the leader of `term` has appended.
    void update(const QueueNews& news, std::int64_t term, std::uint64_t taken, Instant now);
    [[nodiscard]] bool has_room() const { return numbered_ < limit_; }
    /// deadline: by when the request needs its answer, or never().
    void on_numbered(std::uint64_t number, Instant deadline, Instant now);

    /// Whether requests may be refused.
    [[nodiscard]] bool is_held() const { return is_held_; }
    /// Whether a request is to be refused instead of getting the next number.
    [[nodiscard]] bool is_late(Instant deadline, Instant now) const;
    /// Whether a new request is to be refused at once. before: how many wait for their numbers.
    [[nodiscard]] bool is_hopeless(Duration left, std::int64_t before, Instant now) const;
    /// A request was refused or has timed out. Until then each one gets the benefit of the doubt, so that a
    /// burst which can just be answered is answered.
    void on_failure() {
        is_shedding_ = is_held_;
        has_failed_ = true;
    }
    /// No request is open, so the next one is sent however long the last ones have waited.
    void forget_wait() { wait_ = {}; }

  private:
    struct Probe {
        std::uint64_t number = 0;
        std::int64_t ahead = 0;  ///< the requests that the leader had not taken, with this one
        Instant sent_at;
        Instant deadline;
    };

    void on_probe(const QueueNews& news, Instant now);
    /// wait: from the last probe's number to its answer.
    void plan_rest(Duration wait, Duration wanted, Instant now);

    Duration round_trip_;
    std::int64_t size_ = 1;
    Instant halve_at_;
    std::int64_t term_ = -1;
    std::uint64_t numbered_ = 0;
    std::uint64_t taken_ = 0;
    std::uint64_t limit_ = 1;  ///< the last number that may be given
    std::optional<Probe> probe_;
    Pace pace_;      ///< of the last probe
    Duration wait_;  ///< from a request's number to its answer
    bool is_held_ = false;
    bool is_shedding_ = false;
    bool has_failed_ = false;  ///< since the last probe
    Duration rest_;
    Instant rests_until_;
    Duration round_;  ///< the wait that the gateway would have without rests
};

}  // namespace fulmar::sequencer
