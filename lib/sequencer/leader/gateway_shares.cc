#include "sequencer/leader/gateway_shares.h"

#include <algorithm>
#include <utility>

namespace fulmar::sequencer {
namespace {

constexpr std::uint32_t kRoundsBetweenTrials = 32;
/// How much longer than a trial's a share's messages may take, and how fast the share follows, as ratios.
constexpr double kLongerMax = 1.25;
constexpr double kShrinkMax = 0.75;
constexpr double kGrowMax = 1.25;

}  // namespace

bool GatewayShares::next_round(
    Instant now, const SourceState& gateway, std::uint64_t taken, std::uint64_t handled) {
    if (gateway.id >= shares_.size()) {
        shares_.resize(gateway.id + std::size_t{1});
    }
    Share& share = shares_[gateway.id];
    if (share.epoch != gateway.epoch) {
        share = {.epoch = gateway.epoch, .rounds = kRoundsBetweenTrials - 1};
        begin_round(share, now, taken);
        return true;
    }
    if (share.before_index == 0 && gateway.sequence >= share.before) {
        share.before_index = gateway.index;
    }
    if (taken < share.until) {
        return true;
    }
    const bool is_trial_due = share.rounds >= kRoundsBetweenTrials;
    const bool is_done = share.is_trial || is_trial_due
                             ? gateway.sequence == taken && handled >= gateway.index
                             : share.before_index != 0 && handled + share.size / 8 >= share.before_index;
    if (!is_done) {
        share.has_waited = true;
        return false;
    }
    if (share.is_trial) {
        if (share.has_waited) {
            on_trial(share, now - share.began);
        }
        share.is_trial = false;
        share.rounds = 0;
    } else if (is_trial_due) {
        share.is_trial = true;
    } else if (share.has_waited && share.trial.ns != 0) {
        on_round(share, now - share.began_before);
    }
    begin_round(share, now, taken);
    return true;
}

void GatewayShares::begin_round(Share& share, Instant now, std::uint64_t taken) {
    ++share.rounds;
    share.has_waited = false;
    share.before = taken;
    share.before_index = 0;
    share.until = taken + (share.is_trial ? kMin : share.size);
    share.began_before = std::exchange(share.began, now);
}

/// The usual time is the median, which single long ones do not move far.
void GatewayShares::on_trial(Share& share, Duration took) {
    const std::int64_t step = share.trial.ns / 8;
    share.trial.ns =
        share.trial.ns == 0 ? took.ns : share.trial.ns + std::clamp(took.ns - share.trial.ns, -step, step);
}

/// took: until what was written in the round before was handled.
void GatewayShares::on_round(Share& share, Duration took) {
    const double may = kLongerMax * static_cast<double>(share.trial.ns);
    const double change = std::clamp(may / static_cast<double>(took.ns), kShrinkMax, kGrowMax);
    share.size = std::clamp(static_cast<std::uint64_t>(static_cast<double>(share.size) * change), kMin, kMax);
}

}  // namespace fulmar::sequencer
