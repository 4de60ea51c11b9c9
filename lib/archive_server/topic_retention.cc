#include "archive_server/topic_retention.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::archive {
namespace {

/// A reader whose cursor is at the end of such a run gets no false gap.
constexpr std::size_t kDeletedRunsKept = 1024;

}  // namespace

void refresh(TopicRun& run, const TopicParts& parts, bool has_stopped) {
    const Catalog& catalog = parts.context.catalog.catalog();
    const std::size_t index = catalog.find(run.recording_id);
    const Recording recording = index != catalog.size() ? parts.context.recording_at(index) : Recording{};
    run.ended_by = run.is_open() ? Instant::never() : earlier(run.ended_by, parts.context.now);
    run.is_deleted =
        index == catalog.size() || recording.start_timestamp != run.began_ms || !SegmentShape::of(recording);
    if (run.is_deleted) {
        run.start = run.taken = run.end;
        return;
    }
    run.term_length = recording.term_buffer_length;
    run.segment_length = recording.segment_file_length;
    if (const auto found = parts.context.last_damage.find(run.recording_id);
        found != parts.context.last_damage.end()) {
        run.damage_from = found->second.begin;
        run.damage_to = found->second.end;
    }
    if (const auto live = parts.recordings.progress(run.recording_id);
        live != nullptr && (run.is_open() || has_stopped)) {
        // SYNC(recording.position): acquire; the other two are no older.
        run.end = live->position.load(std::memory_order_acquire);
        run.taken = run.is_open() ? live->taken.load(std::memory_order_relaxed) : run.end;
        run.end = FULMAR_PLANTED(kFlushedEarly) ? run.taken : run.end;
        run.gaps = live->gaps.load(std::memory_order_relaxed);
        run.last_gap = live->last_gap.load(std::memory_order_relaxed);
        run.newest_ms = run.latest_ms = live->latest_ns.load(std::memory_order_relaxed) / 1'000'000;
    } else if (recording.stop_position != kNullValue) {
        if (recording.stop_position < run.end && run.state == RunState::kWhole) {
            run.state = RunState::kBrokenOff;
        }
        run.end = run.taken =
            has_stopped ? recording.stop_position : std::min(run.end, recording.stop_position);
        if (has_stopped) {
            // A recording that recovery has found damaged has no stop time.
            const std::int64_t stop_ms =
                recording.stop_timestamp >= 0 ? recording.stop_timestamp : parts.context.clock.epoch_ms();
            run.latest_ms = std::max(stop_ms, run.latest_ms);
        }
    }
    const std::int64_t start = std::clamp(recording.start_position, run.join, std::max(run.join, run.end));
    if (std::exchange(run.start, start) != start) {
        run.first_ms = run.head_ms = -1;
    }
}

TopicRetention::Survey TopicRetention::survey(std::int64_t shown) {
    Survey found;
    bool is_first = true;
    std::int64_t oldest_ms = INT64_MAX;
    std::int64_t newest_ms = -1;
    std::optional<std::int64_t> newest;  // the run that may have the newest message
    for (auto& [number, run] : note_.runs) {
        if (run.is_open()) {
            refresh(run, parts_);
        }
        if (run.is_deleted || number >= shown) {
            continue;
        }
        const std::int64_t reserved = run.is_open() ? run.bytes() - (run.end - run.base_of(run.start)) : 0;
        found.bytes += run.bytes() - reserved;
        found.reserved += reserved;
        const std::int64_t second = run.base_of(run.start) + run.segment_length;
        if (run.end <= second) {
            run.head_ms = run.is_open() ? -1 : run.latest_ms;
        } else if (run.head_ms < 0) {
            lookup_ = {number, second, &TopicRun::head_ms};
        }
        if (run.end > run.start && (std::exchange(is_first, false) || run.start > run.join) &&
            run.first_ms < 0 && !lookup_) {
            lookup_ = {number, run.start, &TopicRun::first_ms};
        }
        if (const std::int64_t head_ms = run.at_most_its_end(run.head_ms, parts_.context);
            run.head_ms >= 0 && head_ms < oldest_ms) {
            oldest_ms = head_ms;
            found.oldest = number;
        }
        if (const std::int64_t last_ms = run.newest_ms >= 0 ? run.newest_ms : run.latest_ms;
            run.end > run.start && last_ms >= newest_ms) {
            newest_ms = last_ms;
            newest = number;
        }
        found.has_open = found.has_open || run.is_open();
    }
    if (newest && !lookup_ && note_.runs.at(*newest).newest_ms < 0) {
        lookup_ = {*newest, 0, &TopicRun::newest_ms};
    }
    return found;
}

void TopicRetention::choose(const TopicSettings& settings, const Survey& found) {
    const TopicRun& run = note_.runs.at(*found.oldest);
    // Many idle publishers must not push out all messages.
    const std::int64_t limit = settings.keep_bytes.value_or(INT64_MAX);
    const std::int64_t excess =
        FULMAR_PLANTED(kBytesUnbounded) ? 0 : found.bytes + std::min(found.reserved, limit / 2) - limit;
    const auto is_old = [&](std::int64_t time_ms) {
        const std::int64_t age_ms =
            parts_.context.clock.epoch_ms() - run.at_most_its_end(time_ms, parts_.context);
        return settings.keep && age_ms > settings.keep->ns / 1'000'000 + 1;
    };
    if (excess <= 0 && !is_old(FULMAR_PLANTED(kYoungPurged) ? run.began_ms : run.head_ms)) {
        return;
    }
    const std::int64_t first = run.base_of(run.start);
    if (!run.is_open() && (run.end <= first + run.segment_length || is_old(run.latest_ms))) {
        deletion_ = {*found.oldest, kWholeRun};
    } else {
        // Several segments go together if the publisher is faster than one deletion after another.
        const std::int64_t count = std::clamp<std::int64_t>(excess / run.segment_length, 1, 16);
        deletion_ = {*found.oldest, std::min(first + count * run.segment_length, run.base_of(run.end - 1))};
    }
}

int TopicRetention::poll_lookup() {
    TopicRun& run = note_.runs.at(lookup_->number);
    const auto time_ms =
        lookup_->result == &TopicRun::newest_ms
            ? parts_.times.last_ms(run.recording_id, lookup_->search)
            : parts_.times.first_ms_from(run.recording_id, lookup_->position, lookup_->search);
    if (!time_ms) {
        return 0;
    }
    const std::int64_t without_marks = lookup_->result == &TopicRun::first_ms ? run.began_ms : run.latest_ms;
    run.*lookup_->result = std::max<std::int64_t>(*time_ms >= 0 ? *time_ms : without_marks, 0);
    lookup_.reset();
    return 1;
}

int TopicRetention::poll_deletion() {
    TopicRun& run = note_.runs.at(deletion_->number);
    const std::int64_t id = run.recording_id;
    const Obstacle obstacle = parts_.segments.obstacle(id, RecordingUse::kChange);
    if (obstacle == Obstacle::kPassing) {
        return 0;
    }
    refresh(run, parts_);
    const std::int64_t start_before = run.start;
    if (deletion_->is_begun || run.is_deleted) {
        deletion_.reset();
        return 1;
    }
    parts_.replays.stop_before(id, deletion_->until);
    if (parts_.replays.lowest_position(id) < deletion_->until) {
        return 0;
    }
    if (deletion_->until == kWholeRun) {
        parts_.segments.purge_recording({}, id);
    } else {
        parts_.segments.purge_first_segments(id, deletion_->until);
    }
    deletion_->is_begun = true;
    refresh(run, parts_);
    if (!run.is_deleted && run.start == start_before) {
        next_survey_ = parts_.context.now + seconds(1);  // An operator's request is in the way.
    }
    return 1;
}

/// Looks at a few runs in turn, and forgets old ones. The first turn finishes deletions that a crash has cut
/// short.
void TopicRetention::tidy(bool may_delete, std::int64_t shown) {
    auto next = note_.runs.lower_bound(next_tidied_);
    for (int i = 0; i < 16 && next != note_.runs.end(); ++i, ++next) {
        TopicRun& run = next->second;
        refresh(run, parts_);
        if (may_delete && !has_tidied_all_ && !run.is_deleted && run.start > run.join) {
            parts_.segments.delete_detached({}, run.recording_id);
        }
    }
    next_tidied_ = next != note_.runs.end() ? next->first : 0;
    if (next == note_.runs.end()) {
        has_tidied_all_ = true;
        const auto is_gone = [shown](const auto& entry) {
            return entry.second.is_deleted && entry.first < shown;
        };
        auto gone = static_cast<std::size_t>(std::ranges::count_if(note_.runs, is_gone));
        std::erase_if(note_.runs,
            [&](const auto& entry) { return is_gone(entry) && gone > kDeletedRunsKept && gone-- > 0; });
    }
}

int TopicRetention::poll(const TopicSettings* settings, std::int64_t shown) {
    if (lookup_ || deletion_) {
        return lookup_ ? poll_lookup() : poll_deletion();
    }
    if (parts_.context.now < next_survey_) {
        return 0;
    }
    const bool may_delete = settings != nullptr && (settings->keep || settings->keep_bytes);
    tidy(may_delete, shown);
    const Survey found = survey(shown);
    if (may_delete && !lookup_ && found.oldest) {
        choose(*settings, found);
    }
    if (lookup_ || deletion_) {
        return 1;
    }
    const Duration pause =
        may_delete && settings->keep_bytes && found.has_open ? milliseconds(5) : milliseconds(100);
    next_survey_ = parts_.context.now + pause + microseconds(20) * std::ssize(note_.runs);
    return 0;
}

}  // namespace fulmar::archive
