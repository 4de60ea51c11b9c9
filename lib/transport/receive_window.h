/// An image's congestion control decides how far its sender may go (lib/decisions/0081). Two lengths bound
/// that. The *flight* protects the network: so much may be under way. The *backlog* protects the subscribers:
/// so much may be unread. The backlog is never below the usual window, because a subscriber may look that far
/// ahead before it moves.
/// threads: the receiver agent.  units: bytes
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "fulmar/time.h"

namespace fulmar::transport {

class ReceiveWindow {
  public:
    /// With these defaults the window is fixed.
    struct Options {
        bool shrinks = false;          ///< at a bottleneck
        std::int32_t first = 0;        ///< the first flight; 0: the usual window
        std::int32_t flight_max = 0;   ///< It grows up to this on a long or fast path.
        std::int32_t backlog_max = 0;  ///< likewise
        std::int32_t backlog_min = 0;  ///< on any path, if that is more than the usual window
    };
    struct Progress {
        std::int64_t consumed = 0;
        std::int64_t arrived = 0;
    };

    ReceiveWindow(
        const Options& options, std::int32_t usual, std::int32_t mtu, Instant now, std::int64_t position);

    /// `arrived` is the image's highest position less what is missing.
    [[nodiscard]] std::int64_t limit(std::int64_t consumed, std::int64_t arrived) const {
        return std::min(consumed + backlog_, arrived + flight_);
    }
    [[nodiscard]] std::int64_t flight() const { return flight_; }
    /// Returns what the image must pass before its limit is worth a further status message. The sender
    /// answers each step with a burst, so steps grow only on a short and fast path.
    [[nodiscard]] Progress step_beyond(std::int64_t invited) const {
        const std::int64_t next = invited + std::min(flight_, by_rate_) / 4;
        return {next - backlog_, next - flight_};
    }
    /// A bottleneck keeps the flight short.
    [[nodiscard]] bool is_congested() const;
    /// The stream would be faster with a larger Options::flight_max.
    [[nodiscard]] bool is_at_maximum() const;
    /// The flight has been small for many cuts, and the losses go on.
    [[nodiscard]] bool is_cut_in_vain() const;
    [[nodiscard]] std::int32_t loss_percent() const { return static_cast<std::int32_t>(loss_rate_ * 100); }

    /// `round_trip` is the path's own, or 0 if that is not known.
    void on_progress(Instant now, std::int64_t arrived, Duration round_trip);
    /// A probe has waited so long in queues. Returns false if cuts do not help, as when the path has got
    /// longer.
    [[nodiscard]] bool on_queueing(Instant now, Duration delay);
    /// New data or a repair was lost.
    void on_loss(std::int64_t arrived, std::int64_t bytes);
    /// So much of what on_loss() was told was only late. This undoes the last cut if it proves needless.
    /// source: RFC 4015.
    void on_late(std::int64_t bytes);

  private:
    /// What held before the last cut.
    struct Uncut {
        std::int64_t flight = 0;
        std::int64_t doubles_below = 0;
        std::int64_t rounds_since_cut = 0;
        std::int64_t lost = 0;  ///< in the cut's round and since, less what was only late
    };

    void account(std::int64_t bytes, double lost_share);
    void count_arrivals(std::int64_t arrived);
    void begin_round();

    const Options options_;
    const std::int64_t usual_;
    const std::int64_t mtu_;
    const std::int64_t first_;
    std::int64_t by_rate_ = usual_;  ///< the usual window, or more on a short and fast path
    std::int64_t backlog_;
    std::int64_t flight_;
    std::int64_t ceiling_;                    ///< A longer flight would only fill queues.
    std::int64_t doubles_below_ = INT64_MAX;  ///< A shorter flight doubles in each round.
    std::int64_t arrived_;
    double loss_rate_ = 0;

    // A round is over when one flight has arrived or is lost.
    std::int64_t round_left_;
    std::int64_t round_lost_ = 0;
    std::int64_t rounds_since_cut_ = 0;
    bool is_cut_ = false;  ///< This round's data was invited before a cut, so its losses are no news.
    std::optional<Uncut> uncut_;
    int small_cuts_ = 0;  ///< cuts of a small flight, in a row

    Instant next_delay_cut_;
    int delay_cuts_ = 0;      ///< in a row
    bool is_queued_ = false;  ///< The last probe has waited in a queue.
    bool is_slow_ = false;    ///< The usual window takes longer to arrive than any delay of the machines.

    std::int64_t per_round_trip_ = 0;  ///< what arrives in one
    std::int64_t rated_position_;
    Instant rated_at_;
};

}  // namespace fulmar::transport
