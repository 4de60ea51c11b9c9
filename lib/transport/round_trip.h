/// An image measures the round trip to its sender with the protocol's RTT frames. An answer also shows that
/// everything which the sender sent before it has arrived or is lost (lib/decisions/0081).
/// threads: the receiver agent.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "fulmar/time.h"

namespace fulmar::transport {

class RoundTrip {
  public:
    /// Answers to probes from before `since` do not count.
    explicit RoundTrip(Instant since) : probed_(since - nanoseconds(1)), answered_(probed_) {}

    void on_probe(Instant now) {
        probed_ = now;
        unanswered_ = std::min(unanswered_ + 1, kUnansweredMax);
    }
    /// `sent` comes from the network. Returns false for an answer that is old, repeated or impossible.
    bool on_answer(Instant now, Instant sent) {
        if (sent <= answered_ || sent > probed_) {
            return false;
        }
        const Duration sample = std::max(now - sent, nanoseconds(1));
        if (!is_known()) {
            least_ = latest_ = sample;
        }
        least_ = std::min(least_, sample);
        recent_ = std::min(std::exchange(latest_, sample), sample);
        answered_ = sent;
        unanswered_ = 0;
        return true;
    }
    void on_longer_path() { least_ = recent_; }

    [[nodiscard]] bool is_known() const { return least_.ns > 0; }
    /// Returns the path's own round trip, without its queues. It is 0 until it is known.
    [[nodiscard]] Duration least() const { return least_; }
    /// Returns the shorter of the last two, so that one stall of either side does not count.
    [[nodiscard]] Duration recent() const { return recent_; }
    [[nodiscard]] Instant last_probe() const { return probed_; }
    [[nodiscard]] std::int32_t unanswered() const { return unanswered_; }
    /// Says whether a probe that left at `time` or later has come back.
    [[nodiscard]] bool is_answered_since(Instant time) const { return is_known() && answered_ >= time; }

  private:
    static constexpr std::int32_t kUnansweredMax = 1024;

    Instant probed_;
    Instant answered_;  ///< when the last probe that came back had left
    Duration least_{};
    Duration latest_{};
    Duration recent_{};
    std::int32_t unanswered_ = 0;
};

}  // namespace fulmar::transport
