#include "transport/raw_image.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/plant.h"

namespace fulmar::transport {

/// Calls append(limit). Returns false if the ring is full.
template <class Append>
inline bool RawImage::write(Append&& append) {
    std::int64_t end = term::kAdminAction;
    while (end == term::kAdminAction) {
        if (position() >= read_ + log_.term_length()) {
            // The reader's counter may hold anything.
            read_ = std::clamp(counters_.reader_position.get_acquire(), read_, position());
        }
        end = append(FULMAR_PLANTED(kRawOverwrites) ? INT64_MAX : read_ + log_.term_length());
    }
    counters_.receiver_hwm.set_relaxed(position());
    counters_.receiver_position.set_relaxed(position());
    return end >= 0;
}

void RawImage::on_datagram(std::span<const std::byte> datagram, std::int64_t reserved_value) {
    if (FULMAR_PLANTED(kRawCut) && std::cmp_greater(datagram.size(), datagram_max_)) {
        datagram = datagram.first(static_cast<std::size_t>(datagram_max_));
    }
    if (std::cmp_greater(datagram.size(), datagram_max_)) [[unlikely]] {
        return on_loss(wire::Loss::kTooLong, 1);
    }
    if (owes_mark() && !FULMAR_PLANTED(kRawMarkLate)) [[unlikely]] {
        mark_overrun();
    }
    if ((owes_mark() && !FULMAR_PLANTED(kRawMarkLate)) || !write([&](std::int64_t limit) {
            return appender_.append(limit, datagram, reserved_value);
        })) [[unlikely]] {
        on_loss(wire::Loss::kRing, 1);
    }
}

void RawImage::on_loss(wire::Loss loss, std::int64_t datagrams) {
    using enum wire::Loss;
    (loss == kRing         ? counters_.overruns
        : loss == kTooLong ? counters_.too_long
                           : counters_.missed)
        .increment_relaxed(datagrams);
    // NOLINTNEXTLINE(bugprone-branch-clone): only the simulator has plants
    if (loss == kRing ? FULMAR_PLANTED(kRawOverrunUntold) : FULMAR_PLANTED(kRawMissedUntold)) {
        return;
    }
    const unsigned bit = 1U << std::to_underlying(loss);
    base::count(gaps_, (owed_ & bit) == 0 ? 1 : 0);
    owed_ |= bit;
    unmarked_[std::to_underlying(loss)] += datagrams;
}

void RawImage::mark_overrun() {
    term::ClaimedFrame mark;
    for (; owed_ != 0 && write([&](std::int64_t limit) { return appender_.claim(limit, 0, mark); });
         owed_ &= owed_ - 1) {
        const auto loss = static_cast<std::uint8_t>(std::countr_zero(owed_));
        const std::int64_t count = std::exchange(unmarked_[loss], 0);
        base::store_le<std::uint8_t>(
            mark.frame, wire::field::kFlags, wire::flag::kUnfragmented | wire::flag::kOverrun | loss);
        base::store_le<std::int64_t>(
            mark.frame, wire::field::kReservedValue, FULMAR_PLANTED(kRawMarkCountsOne) ? 1 : count);
        term::abort(mark);  // It becomes padding.
    }
}

}  // namespace fulmar::transport
