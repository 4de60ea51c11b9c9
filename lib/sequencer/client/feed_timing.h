/// All timeouts of a feed reader. They follow from three constants and one measurement.
///
/// The measurement is the round trip from a replay request to the replay's image. It includes the time that
/// both drivers need to set up a stream, so it grows with distance and with load. It is also the price of a
/// new replay, and giving up sooner than that gains nothing.
/// threads: one. It reads no clock.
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
    /// A request may be lost, so it is repeated before it can time out. A member ignores duplicates.
    static constexpr Duration kResendInterval = kRoundTripMin * 2 / 3;
    /// A live feed that has missed two ticks is dead.
    static constexpr Duration kSilenceMax = kTick * 5 / 2;
    /// A live feed that has lasted this long resets the back-off of gap().
    static constexpr Duration kStableAfter = kSilenceMax * 2;

    /// A replay's image has arrived this long after its request was first sent.
    void on_replay_started(Duration elapsed) {
        const Duration sample = std::clamp(elapsed, kRoundTripMin, kRoundTripMax);
        round_trip_ = (round_trip_.value_or(sample) + sample) / 2;
    }
    /// The reader has joined a live feed, which ends its start even if it needed no replay.
    void on_joined() { round_trip_ = round_trip(); }

    [[nodiscard]] Duration round_trip() const { return round_trip_.value_or(kRoundTripMin); }

    /// The wait for a live image, which may make a replay unnecessary.
    [[nodiscard]] Duration live_image() const { return kRoundTripMin * 6 + round_trip(); }
    /// The wait for the repair of a gap in the live feed. failures: the live feeds abandoned in a row.
    [[nodiscard]] Duration gap(std::size_t failures) const {
        return base::Backoff(round_trip(), kTick).wait_after(failures);
    }
    /// The silence after which a reader whose driver has dropped packets asks whether there is more. Most
    /// leader changes take less.
    [[nodiscard]] Duration probe() const { return kRoundTripMin * 4 + round_trip(); }

    /// The wait for a replay to start. attempts: the requests since the reader last made progress.
    ///
    /// A running reader gives up early, because a dead member looks connected for seconds. A reader that is
    /// starting assumes the largest round trip. Its members have only just accepted a connection, and many
    /// readers often start together, so a slow answer is likelier than a dead member.
    [[nodiscard]] Duration answer(std::size_t attempts) const {
        return base::Backoff(round_trip_.value_or(kRoundTripMax), kTick * 4).wait_after(attempts);
    }
    /// The wait for the next frame of a running replay. has_more: the live feed shows that the log is longer.
    /// Otherwise the replay may be at the end of a quiet log, and the next frame is a tick.
    [[nodiscard]] Duration stall(bool has_more, std::size_t attempts) const {
        const Duration first = (has_more ? Duration{} : kTick) + kRoundTripMin * 2 + round_trip();
        return base::Backoff(first, has_more ? kTick * 2 : kTick * 8).wait_after(attempts);
    }

  private:
    std::optional<Duration> round_trip_;  ///< empty while the reader is starting
};

}  // namespace fulmar::sequencer
