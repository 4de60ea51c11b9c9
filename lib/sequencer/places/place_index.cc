#include "sequencer/places/place_index.h"

#include <algorithm>
#include <iterator>

namespace fulmar::sequencer {
namespace {

/// Whether a reader that starts at `place` gets what is wanted.
bool is_before(const Place& place, LocateBy by, std::int64_t value) {
    if (place.index == 0 && by != LocateBy::kPosition) {
        return true;  // Nothing precedes the beginning of the order.
    }
    switch (by) {
        case LocateBy::kIndex: return place.index < static_cast<std::uint64_t>(value);
        case LocateBy::kTime: return place.time_ns < value;
        case LocateBy::kPosition: return place.position <= value;
        case LocateBy::kOldest:
        case LocateBy::kEnd: break;
    }
    return true;
}

}  // namespace

PlaceIndex::Stretch* PlaceIndex::stretch(std::int64_t begin) {
    const auto found = stretches_.find(begin);
    return found == stretches_.end() ? nullptr : &found->second;
}

std::int64_t PlaceIndex::mark(const OrderState& order, std::int64_t position, std::int64_t term) {
    if (!live_from_) {
        live_from_ = position;
        stretches_.insert_or_assign(position, Stretch{CheckpointRun(spacing_, true), INT64_MAX});
    } else if (term != live_term_) {
        note_term_end(live_term_, {position, order.index()});
    }
    live_term_ = term;
    CheckpointRun& run = stretch(*live_from_)->run;
    if (position >= run.due_at()) {
        run.add(order, position, term);
    }
    return run.due_at();
}

void PlaceIndex::add_anchor(const OrderState& order, std::int64_t position, std::int64_t term) {
    if (const Stretch* known = stretch(position); known != nullptr && known->run.has_details()) {
        return;
    }
    Stretch anchored{CheckpointRun(spacing_, true), position};
    anchored.run.add(order, position, term);
    stretches_.insert_or_assign(position, std::move(anchored));
}

void PlaceIndex::add_bare(std::int64_t position) {
    stretches_.try_emplace(position, Stretch{CheckpointRun(spacing_, false), position});
}

std::optional<std::int64_t> PlaceIndex::unscanned_until(std::int64_t stretch) const {
    const auto found = stretches_.find(stretch);
    if (found == stretches_.end() || !live_from_ || stretch >= *live_from_) {
        return std::nullopt;
    }
    const std::int64_t next = std::next(found)->first;
    return found->second.scanned_until < next ? std::optional(next) : std::nullopt;
}

void PlaceIndex::trim(std::int64_t position) {
    if (position <= log_begin_) {
        return;
    }
    log_begin_ = position;
    for (auto each = stretches_.begin(); each != stretches_.end() && each->first < position;) {
        CheckpointRun& run = each->second.run;
        run.trim(position);
        const bool is_purged =
            run.checkpoints().empty() || run.checkpoints().back().place.position < position;
        each = is_purged && each->first != live_from_ ? stretches_.erase(each) : std::next(each);
    }
    terms_.erase(terms_.begin(), terms_.lower_bound(position));
    const auto is_gone = [position](const auto& each) { return each.second.position < position; };
    std::erase_if(term_ends_, is_gone);
    std::erase_if(epoch_ends_, is_gone);
}

const Checkpoint* PlaceIndex::find_in(const CheckpointRun& run, LocateBy by, std::int64_t value) const {
    const auto& all = run.checkpoints();
    // The live run keeps its last checkpoint through a purge.
    const auto first = std::ranges::partition_point(
        all, [this](const Checkpoint& each) { return each.place.position < log_begin_; });
    if (by == LocateBy::kOldest) {
        return first == all.end() ? nullptr : &*first;
    }
    const auto after = std::partition_point(
        first, all.end(), [=](const Checkpoint& each) { return is_before(each.place, by, value); });
    return after == first ? nullptr : &*std::prev(after);
}

std::optional<PlaceIndex::Hit> PlaceIndex::find(LocateBy by, std::int64_t value, bool needs_details) const {
    std::optional<Hit> best;
    for (const auto& [begin, stretch] : stretches_) {
        const Checkpoint* found =
            needs_details && !stretch.run.has_details() ? nullptr : find_in(stretch.run, by, value);
        if (found == nullptr) {
            continue;
        }
        const std::int64_t position = found->place.position;
        if (!best || (by == LocateBy::kOldest ? position < best->checkpoint->place.position
                                              : position >= best->checkpoint->place.position)) {
            best = Hit{.stretch = begin, .run = &stretch.run, .checkpoint = found};
        }
    }
    if (best && by != LocateBy::kOldest && best->checkpoint == &best->run->checkpoints().back()) {
        best->unscanned_until = unscanned_until(best->stretch);
    }
    return best;
}

PlaceIndex::TermRange PlaceIndex::terms_before(std::int64_t position) const {
    TermRange range;
    bool is_scanned = false;
    for (const auto& [begin, stretch] : stretches_) {
        const auto& all = stretch.run.checkpoints();
        const auto after = std::ranges::partition_point(
            all, [position](const Checkpoint& each) { return each.place.position < position; });
        if (after != all.end()) {
            range.highest = std::min(range.highest, after->term);
            range.lowest = after->place.position == position ? after->term : range.lowest;
        }
        if (after != all.begin()) {
            range.lowest = std::max(range.lowest, std::prev(after)->term);
            is_scanned = is_scanned || (begin != live_from_ && position <= stretch.scanned_until);
        }
    }
    if (const auto after = terms_.lower_bound(position); after != terms_.begin()) {
        range.lowest = std::max(range.lowest, std::prev(after)->second);
    }
    range.highest = is_scanned ? range.lowest : range.highest;
    return range;
}

std::optional<PlaceIndex::TermEnd> PlaceIndex::term_end(std::int64_t term) const {
    const auto found = term_ends_.find(term);
    return found == term_ends_.end() ? std::nullopt : std::optional(found->second);
}

void PlaceIndex::note_opening(
    const OrderState& order, const sbe::Decoder<Opened>& event, std::int64_t position) {
    const SourceState* source = order.find(event.data<"name">());
    const std::uint64_t open_id = event.get<"openId">();
    if (source != nullptr && source->kind == SourceKind::kGateway && !source->has_writer(open_id) &&
        !source->is_fenced(open_id)) {
        epoch_ends_[{source->id, source->epoch}] = {position, source->sequence};
    } else if (source == nullptr && order.sources().size() < OrderState::kSourcesMax) {
        epoch_ends_[{static_cast<SourceId>(order.sources().size() + 1), 0}] = {position, 0};
    }
}

std::optional<std::uint64_t> PlaceIndex::last_sequence(SourceId gateway, std::uint32_t epoch) const {
    const auto found = epoch_ends_.find({gateway, epoch});
    return found == epoch_ends_.end() ? std::nullopt : std::optional(found->second.sequence);
}

std::optional<std::int64_t> PlaceIndex::epoch_begin(SourceId gateway, std::uint32_t epoch) const {
    const auto found = epoch_ends_.find({gateway, epoch - 1});
    return found == epoch_ends_.end() ? std::nullopt : std::optional(found->second.position);
}

}  // namespace fulmar::sequencer
