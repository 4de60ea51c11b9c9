#include "sequencer/order/leader_order.h"

#include "base/assert.h"
#include "base/plant.h"

namespace fulmar::sequencer {

LeaderOrder::LeaderOrder(const OrderState& applied)
    : index_(applied.index()), time_ns_(applied.time_ns()), cursors_(1) {
    for (const SourceState& source : applied.sources()) {
        cursors_.push_back({.epoch = source.is_gone ? 0 : source.epoch, .next = source.sequence + 1});
        FULMAR_ASSERT(cursors_.size() == source.id + std::size_t{1}, "source ids count from 1 without a gap");
    }
}

LeaderOrder::Judged LeaderOrder::judge(
    SourceId source, std::uint32_t epoch, std::uint64_t sequence, std::uint16_t count) const {
    const Cursor at = cursor(source);
    if (at.epoch == 0 || epoch != at.epoch || sequence == 0) {
        return {at.openings == 0 ? Verdict::kClosed : Verdict::kWait, 0};
    }
    if (at.openings > 0) [[unlikely]] {
        return {Verdict::kWait, 0};
    }
    if (sequence == at.next) [[likely]] {
        return {Verdict::kTake, 0};
    }
    if (sequence > at.next) {
        return {Verdict::kAhead, 0};
    }
    const std::uint64_t known = at.next - sequence;
    return known >= count ? Judged{Verdict::kKnown, count}
                          : Judged{Verdict::kTake, static_cast<std::uint16_t>(known)};
}

void LeaderOrder::on_opening(std::string_view name, const SourceState* source, std::uint64_t open_id) {
    Pending& pending = openings_[std::string(name)];
    pending = {pending.count + 1, open_id};
    if (source != nullptr) {
        FULMAR_ASSERT(source->id < cursors_.size(), "every applied source has a cursor");
        ++cursors_[source->id].openings;
        FULMAR_SIM_ASSERT(
            cursors_[source->id].openings == pending.count, "name and source count the same openings");
    }
}

void LeaderOrder::on_opened(const SourceState& source) {
    if (source.id >= cursors_.size()) {
        cursors_.resize(source.id + std::size_t{1});
    }
    Cursor& cursor = cursors_[source.id];
    if (const auto opening = openings_.find(source.name); opening != openings_.end()) {
        cursor.openings = --opening->second.count;
        if (cursor.openings == 0) {
            openings_.erase(opening);
        }
    }
    // An opening that keeps the epoch must not move the cursor, which may be ahead of the applied state.
    if (cursor.epoch != source.epoch) {
        cursor.epoch = source.epoch;
        cursor.next = source.sequence + 1;
    }
    FULMAR_SIM_ASSERT(cursor.next > source.sequence, "the leader has appended every message that is applied");
}

void LeaderOrder::on_gone(SourceId source) {
    FULMAR_ASSERT(source < cursors_.size(), "every applied source has a cursor");
    cursors_[source].epoch = 0;
}

}  // namespace fulmar::sequencer
