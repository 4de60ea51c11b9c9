#include "archive_server/time_lookups.h"

#include <algorithm>

#include "base/utc_text.h"

namespace fulmar::archive {

ArchiveStatus TimeLookups::check(std::int64_t time_ns) const {
    constexpr Duration kClockSkew = seconds(2);
    if (const std::int64_t now_ns = context_.clock.epoch_ns(); time_ns > now_ns + kClockSkew.ns) {
        return fail(ArchiveErrorCode::kInvalidPosition,
            base::utc_text(time_ns) + " is in the future, since the archive's clock shows " +
                base::utc_text(now_ns) +
                ": give an earlier time, and mind that one without a zone is in UTC");
    }
    return Done{};
}

std::optional<MarkSearch::Subject> TimeLookups::subject_of(std::int64_t recording_id) const {
    const Catalog& catalog = context_.catalog.catalog();
    const std::size_t index = catalog.find(recording_id);
    if (index == catalog.size()) {
        return std::nullopt;
    }
    const Recording recording = context_.recording_at(index);
    const auto shape = SegmentShape::of(recording);
    if (!shape) {
        return std::nullopt;
    }
    MarkSearch::Subject subject{recording_id, *shape, recording.start_position,
        std::max(recording.start_position, recording.stop_position), INT64_MAX};
    if (const auto live = recordings_.progress(recording_id)) {
        // SYNC(recording.position): acquire; the time read after it is no earlier than any message below.
        subject.end_position = live->position.load(std::memory_order_acquire);
        subject.time_ns = live->latest_ns.load(std::memory_order_relaxed);
    } else if (recording.stop_timestamp >= 0 && recording.stop_timestamp < INT64_MAX / 2'000'000) {
        subject.time_ns = (recording.stop_timestamp + 1) * 1'000'000;
    }
    return subject;
}

TimeLookups::Search TimeLookups::finished(const MarkSearch::Subject& subject, Search& search) {
    if (search == nullptr && searches_.size() < kSearchesMax) {
        search = searches_.emplace_back(std::make_shared<MarkSearch>(context_.storage, subject));
        search->poll();
    }
    return search != nullptr && search->is_done() ? std::exchange(search, nullptr) : nullptr;
}

std::optional<TimeLookups::Position> TimeLookups::position_at(
    std::int64_t recording_id, std::int64_t time_ns, Search& search) {
    auto subject = subject_of(recording_id);
    if (!subject || subject->time_ns < time_ns || subject->end_position == subject->start_position) {
        search.reset();
        return Position{subject ? subject->end_position : 0};
    }
    subject->time_ns = time_ns;
    const Search done = finished(*subject, search);
    if (done == nullptr) {
        return std::nullopt;
    }
    return Position{
        done->position().value_or(subject->start_position), !done->position(), done->before().has_value()};
}

std::optional<std::int64_t> TimeLookups::first_ms_from(
    std::int64_t recording_id, std::int64_t position, Search& search) {
    auto subject = subject_of(recording_id);
    if (!subject || position > subject->end_position) {
        search.reset();
        return -1;
    }
    subject->start_position = position;
    subject->time_ns = INT64_MIN;
    const Search done = finished(*subject, search);
    if (done == nullptr) {
        return std::nullopt;
    }
    return done->at_or_after() ? done->at_or_after()->time_ns / 1'000'000 : -1;
}

std::optional<std::int64_t> TimeLookups::last_ms(std::int64_t recording_id, Search& search) {
    auto subject = subject_of(recording_id);
    if (!subject) {
        search.reset();
        return -1;
    }
    subject->time_ns = INT64_MAX;
    const Search done = finished(*subject, search);
    if (done == nullptr) {
        return std::nullopt;
    }
    return done->before() ? done->before()->mark.time_ns / 1'000'000 : -1;
}

std::shared_ptr<const MarkListing> TimeLookups::list(
    const RunFacts& run, std::int64_t from, std::int64_t origin) {
    auto subject = subject_of(run.recording_id);
    if (!subject || listings_.size() == kSearchesMax) {
        return nullptr;
    }
    subject->end_position = origin != 0 ? run.end : run.taken;
    return listings_.emplace_back(std::make_shared<MarkListing>(context_.storage, *subject, from, origin));
}

int TimeLookups::poll() {
    const auto finishes = [](const auto& task) {
        task->poll();
        return task->is_done();
    };
    return static_cast<int>(std::erase_if(searches_, finishes) + std::erase_if(listings_, finishes));
}

}  // namespace fulmar::archive
