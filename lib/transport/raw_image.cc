#include "transport/raw_image.h"

#include <algorithm>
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
        counters_.too_long.increment_relaxed();
        return;
    }
    if (owes_mark() && !FULMAR_PLANTED(kRawMarkLate)) [[unlikely]] {
        mark_overrun();
    }
    if ((owes_mark() && !FULMAR_PLANTED(kRawMarkLate)) || !write([&](std::int64_t limit) {
            return appender_.append(limit, datagram, reserved_value);
        })) [[unlikely]] {
        unmarked_ += FULMAR_PLANTED(kRawOverrunUntold) ? 0 : 1;
        counters_.overruns.increment_relaxed();
    }
}

void RawImage::mark_overrun() {
    term::ClaimedFrame mark;
    if (write([&](std::int64_t limit) { return appender_.claim(limit, 0, mark); })) {
        base::store_le<std::uint8_t>(
            mark.frame, wire::field::kFlags, wire::flag::kUnfragmented | wire::flag::kOverrun);
        unmarked_ = FULMAR_PLANTED(kRawMarkCountsOne) ? 1 : unmarked_;
        base::store_le(mark.frame, wire::field::kReservedValue, std::exchange(unmarked_, 0));
        term::abort(mark);  // It becomes padding.
    }
}

}  // namespace fulmar::transport
