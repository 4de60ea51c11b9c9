#include "sequencer/leader/gateway_shares.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"

namespace fulmar::sequencer {
namespace {

constexpr std::uint32_t kRoundsBetweenProbes = 32;
/// A share's messages may take this many times as long as a probe's.
constexpr double kLongerMax = 1.25;
/// One round changes a share by at most these factors.
constexpr double kShrinkMax = 0.75;
constexpr double kGrowMax = 1.25;

}  // namespace

bool GatewayShares::next_round(
    Instant now, const SourceState& gateway, std::uint64_t taken, std::uint64_t handled) {
    FULMAR_SIM_ASSERT(taken >= gateway.sequence, "the log has every message that is applied");
    if (gateway.id >= shares_.size()) {
        shares_.resize(gateway.id + std::size_t{1});
    }
    Share& share = shares_[gateway.id];
    if (share.epoch != gateway.epoch) {
        share = {.epoch = gateway.epoch, .rounds = kRoundsBetweenProbes - 1};
        begin_round(share, now, taken);
        return true;
    }
    if (share.before_index == 0 && gateway.sequence >= share.before) {
        share.before_index = gateway.index;
    }
    if (taken < share.until) {
        return true;
    }
    const bool is_probe_due = share.rounds >= kRoundsBetweenProbes;
    const bool is_done = share.is_probe || is_probe_due
                             ? gateway.sequence == taken && handled >= gateway.index
                             : share.before_index != 0 && handled + share.size / 8 >= share.before_index;
    if (!is_done) {
        share.has_waited = true;
        return false;
    }
    if (share.is_probe) {
        if (share.has_waited) {
            on_probe(share, now - share.began);
        }
        share.is_probe = false;
        share.rounds = 0;
    } else if (is_probe_due) {
        share.is_probe = true;
    } else if (share.has_waited && share.probe_time.ns != 0) {
        on_round(share, now - share.previous_began);
    }
    begin_round(share, now, taken);
    return true;
}

void GatewayShares::begin_round(Share& share, Instant now, std::uint64_t taken) {
    FULMAR_ASSERT(share.size >= kMin && share.size <= kMax, "a share stays within its bounds");
    ++share.rounds;
    share.has_waited = false;
    share.before = taken;
    share.before_index = 0;
    share.until = taken + (share.is_probe ? kMin : share.size);
    share.previous_began = std::exchange(share.began, now);
}

/// Tracks the median, so that one slow probe has little effect.
void GatewayShares::on_probe(Share& share, Duration took) {
    const std::int64_t step = share.probe_time.ns / 8;
    share.probe_time.ns = share.probe_time.ns == 0
                              ? took.ns
                              : share.probe_time.ns + std::clamp(took.ns - share.probe_time.ns, -step, step);
}

/// took: from the start of the previous round until its messages were handled.
void GatewayShares::on_round(Share& share, Duration took) {
    FULMAR_ASSERT(!share.is_probe && share.probe_time.ns != 0, "an ordinary round is compared with a probe");
    const double target = kLongerMax * static_cast<double>(share.probe_time.ns);
    const double change = std::clamp(target / static_cast<double>(took.ns), kShrinkMax, kGrowMax);
    share.size = std::clamp(static_cast<std::uint64_t>(static_cast<double>(share.size) * change), kMin, kMax);
}

}  // namespace fulmar::sequencer
