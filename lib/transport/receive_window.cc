#include "transport/receive_window.h"

#include <utility>

#include "base/plant.h"

namespace fulmar::transport {
namespace {

/// A round may lose one part in so many. Less than that is taken for a bad link, which a cut would not help.
constexpr std::int64_t kBearableLossShare = 10;
/// A short flight passes that share with one packet. So the last so many packets must have lost this share,
/// too.
constexpr double kPacketsRemembered = 128;
constexpr double kBearableLossRate = 0.07;
constexpr double kCutTo = 0.6;
/// A round adds at most one part in so many, so that many small flights do not overflow a queue at once.
constexpr std::int64_t kGrowthShare = 16;
/// After so many rounds without a cut a flight grows twice as fast, and then with the square of that time.
constexpr std::int64_t kCalmRounds = 8;
constexpr std::int64_t kCalmRoundsMax = 1024;
/// The rate that was once seen fades by one part in so many for each round trip.
constexpr std::int64_t kFadeShare = 8;
/// A deep queue drops nothing, and delays everybody. A flight may take this long to pass a bottleneck.
constexpr Duration kQueueingMax = milliseconds(100);
/// On a short path the machines' own delays hold a stream up. Its window covers this much of them. That is
/// also the most that it adds to a queue.
constexpr Duration kMachineDelay = milliseconds(10);
constexpr Duration kShortPath = milliseconds(5);
constexpr std::int64_t kShortPathWindowMax = 2 << 20;
/// The delay may be another sender's doing, so it leaves so many packets.
constexpr std::int64_t kPacketsDespiteDelay = 8;
constexpr int kDelayCutsMax = 10;
/// A flight of so many packets is small. After so many cuts of it, cuts evidently do not end the losses.
constexpr std::int64_t kSmallFlightPackets = 16;
constexpr int kCutsInVain = 32;

}  // namespace

ReceiveWindow::ReceiveWindow(
    const Options& options, std::int32_t usual, std::int32_t mtu, Instant now, std::int64_t position)
    : options_(options),
      usual_(usual),
      mtu_(mtu),
      first_(options.first > 0 ? std::min(options.first, usual) : usual),
      backlog_(std::max(usual, options.backlog_min)),
      flight_(first_),
      ceiling_(usual),
      arrived_(position),
      round_left_(flight_),
      rated_position_(position),
      rated_at_(now) {}

bool ReceiveWindow::is_congested() const {
    return flight_ < first_ || (is_queued_ && is_slow_) ||
           (doubles_below_ != INT64_MAX && rounds_since_cut_ < 4 * kCalmRounds);
}

bool ReceiveWindow::is_at_maximum() const {
    return options_.flight_max > 0 && flight_ >= options_.flight_max && per_round_trip_ > flight_ * 3 / 4;
}

bool ReceiveWindow::is_cut_in_vain() const {
    return small_cuts_ == kCutsInVain && loss_rate_ > kBearableLossRate;
}

void ReceiveWindow::on_progress(Instant now, std::int64_t arrived, Duration round_trip) {
    const Duration elapsed = now - rated_at_;
    if (round_trip.ns > 0 && elapsed >= round_trip) {
        const double trips = static_cast<double>(elapsed.ns) / static_cast<double>(round_trip.ns);
        const auto seen = static_cast<std::int64_t>(static_cast<double>(arrived - rated_position_) / trips);
        per_round_trip_ = std::max(seen, per_round_trip_ - per_round_trip_ / kFadeShare);
        rated_at_ = now;
        rated_position_ = arrived;
        const std::int64_t delayed =
            round_trip < kShortPath ? per_round_trip_ * (kMachineDelay.ns / round_trip.ns) : 0;
        by_rate_ =
            std::max(usual_, std::min<std::int64_t>({delayed, kShortPathWindowMax, options_.flight_max}));
        is_slow_ = per_round_trip_ * kMachineDelay.ns / round_trip.ns < first_;
        // Twice the path's content lets the rate double. The backlog also holds what passes a gap.
        const std::int64_t queued =
            std::clamp(per_round_trip_ * (kQueueingMax.ns / round_trip.ns), first_, by_rate_);
        ceiling_ = std::max(queued, std::min<std::int64_t>(2 * per_round_trip_, options_.flight_max));
        backlog_ = std::max<std::int64_t>({by_rate_, options_.backlog_min,
            std::min<std::int64_t>(4 * per_round_trip_, options_.backlog_max)});
    }
    count_arrivals(arrived);
}

void ReceiveWindow::account(std::int64_t bytes, double lost_share) {
    round_left_ -= bytes;
    const double packets = static_cast<double>(bytes) / static_cast<double>(mtu_);
    loss_rate_ += (lost_share - loss_rate_) * std::min(packets / kPacketsRemembered, 1.0);
}

void ReceiveWindow::count_arrivals(std::int64_t arrived) {
    FULMAR_SIM_ASSERT(arrived >= arrived_, "what has arrived only grows");
    const std::int64_t bytes = arrived - std::exchange(arrived_, arrived);
    account(bytes, 0);
    if (!is_cut_ && flight_ < doubles_below_) {
        flight_ = std::min(flight_ + bytes, doubles_below_);
    } else if (!is_cut_ && round_left_ <= 0) {
        rounds_since_cut_ = std::min(rounds_since_cut_ + 1, kCalmRoundsMax);
        const std::int64_t haste = 1 + rounds_since_cut_ * rounds_since_cut_ / (kCalmRounds * kCalmRounds);
        flight_ += std::min(haste * mtu_ / 2, flight_ / kGrowthShare);
    }
    flight_ = std::min(flight_, ceiling_);
    FULMAR_SIM_ASSERT(flight_ > 0 && flight_ <= std::max<std::int64_t>(usual_, options_.flight_max),
        "the flight stays open, and within its maximum");
    small_cuts_ = loss_rate_ > kBearableLossRate / 2 ? small_cuts_ : 0;
    if (round_left_ <= 0) {
        begin_round();
    }
}

void ReceiveWindow::begin_round() {
    round_left_ = flight_;
    round_lost_ = 0;
    is_cut_ = false;
}

bool ReceiveWindow::on_queueing(Instant now, Duration delay) {
    is_queued_ = delay > kShortPath;
    if (!options_.shrinks || delay <= kQueueingMax * 2) {
        delay_cuts_ = 0;
    } else if (now >= next_delay_cut_) {
        next_delay_cut_ = now + std::min(delay, seconds(1));
        doubles_below_ = flight_ = std::max(flight_ / 2, std::min(flight_, kPacketsDespiteDelay * mtu_));
        rounds_since_cut_ = 0;
        uncut_.reset();
        delay_cuts_ = (delay_cuts_ + 1) % kDelayCutsMax;
        return delay_cuts_ != 0;
    }
    return true;
}

void ReceiveWindow::on_loss(std::int64_t arrived, std::int64_t bytes) {
    FULMAR_SIM_ASSERT(bytes > 0, "no loss is empty");
    count_arrivals(arrived);
    account(bytes, 1);
    round_lost_ += bytes;
    if (uncut_) {
        uncut_->lost += bytes;
    }
    if (!options_.shrinks || is_cut_ || round_lost_ <= flight_ / kBearableLossShare ||
        loss_rate_ <= kBearableLossRate) {
        return;
    }
    uncut_ = Uncut{flight_, doubles_below_, rounds_since_cut_, round_lost_};
    small_cuts_ = flight_ <= kSmallFlightPackets * mtu_ ? std::min(small_cuts_ + 1, kCutsInVain) : 0;
    const std::int64_t least = std::min(2 * mtu_, usual_);
    round_left_ = flight_ - bytes;
    doubles_below_ = std::max(least, static_cast<std::int64_t>(static_cast<double>(flight_) * kCutTo));
    // The next flight is no longer than what got through.
    flight_ = std::clamp(flight_ - round_lost_, least, doubles_below_);
    rounds_since_cut_ = 0;
    is_cut_ = true;
}

/// The loss may have been counted in an earlier round. The sums may then fall below 0 for a while, and so
/// make up for the packets that are late now.
void ReceiveWindow::on_late(std::int64_t bytes) {
    const double packets = static_cast<double>(bytes) / static_cast<double>(mtu_);
    loss_rate_ = std::max(loss_rate_ - packets / kPacketsRemembered, -kBearableLossRate);
    round_lost_ -= bytes;
    if (!uncut_) {
        return;
    }
    uncut_->lost -= bytes;
    if (uncut_->lost <= uncut_->flight / (2 * kBearableLossShare)) {
        flight_ = std::min(std::max(flight_, uncut_->flight), ceiling_);
        doubles_below_ = uncut_->doubles_below;
        rounds_since_cut_ = uncut_->rounds_since_cut;
        small_cuts_ = 0;
        uncut_.reset();
        begin_round();
    }
}

}  // namespace fulmar::transport
