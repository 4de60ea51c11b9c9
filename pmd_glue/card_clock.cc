#include "pmd_glue/card_clock.h"

#include <chrono>
#include <cmath>
#include <rte_mbuf.h>
#include <rte_mbuf_dyn.h>

#include "pmd_glue/experimental.h"

namespace fulmar::pmd_glue {
namespace {

/// The quickest of them counts, since the thread may be interrupted in one.
constexpr int kClockReadings = 5;
/// A stamp that is further from the last reading is of another clock, or the clock was set.
constexpr double kStampDistanceMax_ns = 5e9;

template <class Clock>
std::int64_t clock_ns() {
    return std::chrono::nanoseconds(Clock::now().time_since_epoch()).count();
}

}  // namespace

std::unique_ptr<CardClock> CardClock::open(std::uint16_t port_id, bool is_wall_clock) {
    std::unique_ptr<CardClock> clock(new CardClock(port_id, is_wall_clock));
    if ((!is_wall_clock && !clock->read()) ||
        ::rte_mbuf_dyn_rx_timestamp_register(&clock->field_, &clock->flag_) != 0) {
        return nullptr;
    }
    return clock;
}

std::optional<CardClock::Reading> CardClock::read() const {
    Reading best;
    std::int64_t shortest = INT64_MAX;
    for (int i = 0; i < kClockReadings; ++i) {
        const std::int64_t before = clock_ns<std::chrono::steady_clock>();
        const std::int64_t wall = clock_ns<std::chrono::system_clock>();
        std::uint64_t ticks = 0;
        if (!read_card_clock(port_id_, ticks)) {
            return std::nullopt;
        }
        if (const std::int64_t took = clock_ns<std::chrono::steady_clock>() - before; took < shortest) {
            shortest = took;
            best = {ticks, wall + took / 2, before + took / 2};
        }
    }
    return best;
}

void CardClock::compare() {
    const auto reading = is_wall_clock_ ? std::nullopt : read();
    Scale& next = scales_[(version_ + 1) % scales_.size()];
    next.ns_per_tick = 0;
    if (reading && last_ && reading->ticks > last_->ticks) {
        next.ticks = reading->ticks;
        next.wall_ns = reading->wall_ns;
        next.ns_per_tick = static_cast<double>(reading->steady_ns - last_->steady_ns) /
                           static_cast<double>(reading->ticks - last_->ticks);
    }
    ++version_;
    last_ = reading;
}

std::int64_t CardClock::received_at(const rte_mbuf& buffer) const {
    if ((buffer.ol_flags & flag_) == 0) {
        return 0;
    }
    const std::uint64_t stamp = *RTE_MBUF_DYNFIELD(&buffer, field_, const rte_mbuf_timestamp_t*);
    if (is_wall_clock_) {
        return static_cast<std::int64_t>(stamp);
    }
    const std::size_t version = version_;
    const Scale& scale = scales_[version % scales_.size()];
    const double ns_per_tick = scale.ns_per_tick;
    const double since = static_cast<double>(static_cast<std::int64_t>(stamp - scale.ticks)) * ns_per_tick;
    const std::int64_t wall_ns = scale.wall_ns;
    const bool is_known = ns_per_tick > 0 && std::abs(since) < kStampDistanceMax_ns && version == version_;
    return is_known ? wall_ns + static_cast<std::int64_t>(since) : 0;
}

}  // namespace fulmar::pmd_glue
