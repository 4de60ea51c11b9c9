#include "archive/segment_removal.h"

#include <algorithm>
#include <utility>

#include "archive/segment.h"
#include "archive/sidecar.h"
#include "archive/time_marks.h"

namespace fulmar::archive {
namespace {

using Op = port::StorageRequest::Op;
using Code = port::StorageCompletion::Code;

}  // namespace

SegmentRemoval::SegmentRemoval(
    StorageHub& hub, const Range& range, const std::optional<Candidates>& candidates)
    : StorageTask(hub),
      range_(range),
      untried_(candidates.value_or(Candidates{})),
      state_(candidates ? State::kTryingSegment : State::kListing) {}

void SegmentRemoval::step() {
    switch (state_) {
        case State::kListing: ask({.op = Op::kList}); return;
        case State::kTryingSegment:
            if (untried_.first < range_.to) {
                ask({.op = Op::kOpen, .name = segment_name(range_.recording_id, untried_.first)});
            } else {
                state_ = State::kWaiting;
            }
            return;
        case State::kTryingSidecar:
            ask({.op = Op::kOpen, .name = sidecar_name(range_.recording_id, untried_.first)});
            return;
        case State::kWaiting:
            if (!is_allowed_) {
                return;
            }
            state_ = State::kRemoving;
            [[fallthrough]];
        case State::kRemoving:
            if (!names_.empty()) {
                ask({.op = Op::kRemove, .name = names_.back()});
                return;
            }
            state_ = State::kSyncing;
            [[fallthrough]];
        case State::kSyncing:
        case State::kSyncingSidecars: ask({.op = Op::kSyncDirectory}); return;
        case State::kRemovingSidecars:
            if (!sidecars_.empty()) {
                ask({.op = Op::kRemove, .name = sidecars_.back()});
                return;
            }
            state_ = State::kSyncingSidecars;
            ask({.op = Op::kSyncDirectory});
            return;
    }
}

void SegmentRemoval::on_answer(port::StorageCompletion& completion) {
    if (state_ == State::kTryingSegment || state_ == State::kTryingSidecar) {
        on_tried(completion);
        return;
    }
    const bool is_gone = completion.op == Op::kRemove && completion.code == Code::kNotFound;
    if (!completion.ok() && !is_gone) {
        fail(storage_error(
            completion, "cannot delete segments of recording " + std::to_string(range_.recording_id)));
        return;
    }
    switch (state_) {
        case State::kListing: sort_in(completion.entries); return;
        case State::kRemoving: names_.pop_back(); return;
        case State::kSyncing: state_ = State::kRemovingSidecars; return;
        case State::kRemovingSidecars: sidecars_.pop_back(); return;
        case State::kSyncingSidecars: finish(); return;
        case State::kTryingSegment:
        case State::kTryingSidecar:
        case State::kWaiting: return;
    }
}

void SegmentRemoval::on_tried(const port::StorageCompletion& completion) {
    if (completion.op == Op::kOpen && completion.ok()) {
        ask({.op = Op::kClose, .file = completion.file});
        return;
    }
    const bool exists = completion.op == Op::kClose;
    if (!exists && completion.code != Code::kNotFound) {
        // A file that cannot be opened may still be listed and removed.
        bases_.clear();
        names_.clear();
        sidecars_.clear();
        state_ = State::kListing;
        return;
    }
    const std::int64_t base = untried_.first;
    if (state_ == State::kTryingSegment) {
        if (exists) {
            bases_.push_back(base);
            names_.push_back(segment_name(range_.recording_id, base));
            sidecars_.push_back(marks_name(range_.recording_id, base));
        }
        state_ = State::kTryingSidecar;
        return;
    }
    if (exists) {
        sidecars_.push_back(sidecar_name(range_.recording_id, base));
    }
    const bool has_files = exists || (!bases_.empty() && bases_.back() == base);
    untried_.first += untried_.step;
    state_ = has_files || base <= untried_.last ? State::kTryingSegment : State::kWaiting;
}

void SegmentRemoval::sort_in(const std::vector<port::DirectoryEntry>& entries) {
    struct Found {
        std::int64_t base;
        std::string name;
    };
    std::vector<Found> segments;
    const auto is_in_range = [&](const SegmentName& file) {
        return file.recording_id == range_.recording_id && file.base >= range_.from && file.base < range_.to;
    };
    for (const port::DirectoryEntry& entry : entries) {
        std::string_view name = entry.name;
        if (name.ends_with(kDeletedSuffix)) {
            name.remove_suffix(kDeletedSuffix.size());
        }
        if (const auto segment = parse_segment_name(name); segment && is_in_range(*segment)) {
            segments.push_back({segment->base, entry.name});
        } else if (const auto beside =
                       name.ends_with(".time") ? parse_marks_name(name) : parse_sidecar_name(name);
                   beside && is_in_range(*beside)) {
            sidecars_.push_back(entry.name);
        }
    }
    // The last goes first, so that a recording which was half removed has no holes.
    std::sort(
        segments.begin(), segments.end(), [](const Found& a, const Found& b) { return a.base < b.base; });
    for (Found& segment : segments) {
        bases_.push_back(segment.base);
        names_.push_back(std::move(segment.name));
    }
    state_ = State::kWaiting;
}

}  // namespace fulmar::archive
