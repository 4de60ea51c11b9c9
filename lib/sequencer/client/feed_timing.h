/// Computes all timeouts of a feed reader, and adapts them to the measured round trip.
///
/// The round trip is the time from a request for a replay to the arrival of the replay's image. It includes
/// the time that both drivers need to set up a stream, so it grows with distance and with load. After a
/// timeout the reader asks for a new replay, so a timeout below one round trip would gain nothing.
/// threads: single-threaded. The class reads no clock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>

#include "base/backoff.h"
#include "fulmar/time.h"

namespace fulmar::sequencer {

class FeedTiming {
  public:
    /// The smallest round trip that is assumed. It covers a pause of a thread on a busy machine.
    static constexpr Duration kRoundTripMin = milliseconds(30);
    /// The largest round trip that is assumed, so that one slow answer does not delay a later fail-over for
    /// long. The back-offs cover slower answers.
    static constexpr Duration kRoundTripMax = milliseconds(250);
    /// A leader writes a tick when its log has been quiet for this long.
    static constexpr Duration kTick = seconds(1);

    /// How often a live reader checks its timeouts and its replay streams.
    static constexpr Duration kCheckInterval = kRoundTripMin / 30;
    /// How often a replay request is repeated in case it was lost. That is before it can time out, and a
    /// member ignores duplicates.
    static constexpr Duration kResendInterval = kRoundTripMin * 2 / 3;
    /// A live feed that has missed two ticks is dead.
    static constexpr Duration kSilenceMax = kTick * 5 / 2;
    /// A live feed that has lasted this long resets the back-off of gap().
    static constexpr Duration kStableAfter = kSilenceMax * 2;

    /// Takes a sample of the round trip: the time from first sending a request to the arrival of the replay's
    /// image.
    void on_replay_started(Duration elapsed) {
        const Duration sample = std::clamp(elapsed, kRoundTripMin, kRoundTripMax);
        round_trip_ = (round_trip_.value_or(sample) + sample) / 2;
    }
    /// Call this when the reader has joined a live feed. The reader then counts as running for answer(), even
    /// if it has measured no round trip.
    void on_joined() { round_trip_ = round_trip(); }

    [[nodiscard]] Duration round_trip() const { return round_trip_.value_or(kRoundTripMin); }

    /// How long to wait for a live image before requesting a replay.
    [[nodiscard]] Duration live_image() const { return kRoundTripMin * 6 + round_trip(); }
    /// How long to wait for the repair of a gap in the live feed. `failures` counts the live feeds abandoned
    /// in a row.
    [[nodiscard]] Duration gap(std::size_t failures) const {
        return base::Backoff(round_trip(), kTick).wait_after(failures);
    }
    /// How long the live feed may be silent before a reader whose driver has dropped packets requests a
    /// replay, to find out whether it has missed anything. Most changes of leader take less time.
    [[nodiscard]] Duration probe() const { return kRoundTripMin * 4 + round_trip(); }

    /// How long to wait for a replay to start. `attempts` counts the requests since the reader last made
    /// progress.
    ///
    /// A running reader gives up early, because a dead member looks connected for seconds. A reader that is
    /// starting assumes the largest round trip. Its members have only just accepted a connection, and many
    /// readers often start together, so a slow answer is likelier than a dead member.
    [[nodiscard]] Duration answer(std::size_t attempts) const {
        return base::Backoff(round_trip_.value_or(kRoundTripMax), kTick * 4).wait_after(attempts);
    }
    /// How long to wait for the next frame of a running replay. `has_more` says that the log is known to be
    /// longer. Otherwise the replay may be at the end of a quiet log, and the next frame is a tick.
    [[nodiscard]] Duration stall(bool has_more, std::size_t attempts) const {
        const Duration first = (has_more ? Duration{} : kTick) + kRoundTripMin * 2 + round_trip();
        return base::Backoff(first, has_more ? kTick * 2 : kTick * 8).wait_after(attempts);
    }

  private:
    std::optional<Duration> round_trip_;  ///< empty while the reader is starting
};

}  // namespace fulmar::sequencer
