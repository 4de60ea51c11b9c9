#include "archive/mark_listing.h"

#include <algorithm>

namespace fulmar::archive {
namespace {

constexpr std::size_t kMarksListed = 4096;

}  // namespace

MarkListing::MarkListing(
    StorageHub& hub, const MarkSearch::Subject& subject, std::int64_t from, std::int64_t origin)
    : StorageTask(hub),
      recording_id_(subject.recording_id),
      from_(from),
      base_(segment_base(
          subject.start_position, from, subject.shape.term_length, subject.shape.segment_length)),
      end_(std::min(base_ + subject.shape.segment_length, subject.end_position)),
      origin_(origin),
      sidecar_(hub, subject.recording_id, subject.shape.segment_length),
      search_(hub, {subject.recording_id, subject.shape, base_, from, INT64_MAX}) {
    if (origin != 0) {
        state_ = State::kTurns;
        sidecar_.open(base_);
    }
}

bool MarkListing::take_turns() {
    for (std::int64_t at = slices_.empty() ? from_ : slices_.back().until;
         at < end_ && slices_.size() < slices_max(0);) {
        const SidecarReader::Next next = sidecar_.next(at, end_);
        if (next != SidecarReader::Next::kEntry || sidecar_.entry().turn == 0) {
            return next != SidecarReader::Next::kWait || (sidecar_.error() && !sidecar_.is_busy());
        }
        const std::int64_t turn = origin_ + sidecar_.entry().turn;
        if (slices_.empty() || slices_.back().rank != turn) {
            slices_.push_back({.rank = turn});
        }
        slices_.back().until = at = std::min(sidecar_.entry().end(), end_);
    }
    return true;
}

void MarkListing::step() {
    using enum port::StorageRequest::Op;
    sidecar_.poll();
    if (state_ == State::kTurns && take_turns()) {
        sidecar_.close();
        state_ = State::kTurnsRead;
    }
    if (state_ == State::kTurns || sidecar_.is_busy()) {
        return;
    }
    if (state_ == State::kTurnsRead && (!slices_.empty() || has_failed())) {
        return finish();
    }
    if (state_ <= State::kSearch) {
        search_.poll();
        if (!search_.is_done()) {
            return;
        }
        first_slot_ = search_.before() ? search_.before()->slot : 0;
        state_ = State::kOpen;
    }
    if (state_ == State::kOpen) {
        return ask({.op = kOpen, .name = marks_name(recording_id_, base_)});
    }
    if (state_ == State::kClose) {
        return ask({.op = kClose, .file = file_});
    }
    marks_.resize(kMarksListed);
    ask({.op = kRead,
        .file = file_,
        .offset = first_slot_ * sizeof(MarkBytes),
        .into = std::as_writable_bytes(std::span(marks_))});
}

void MarkListing::on_answer(port::StorageCompletion& completion) {
    if (state_ == State::kOpen && completion.ok()) {
        file_ = completion.file;
        state_ = State::kRead;
    } else if (state_ == State::kRead) {
        take_marks(completion.ok() ? completion.value / sizeof(MarkBytes) : 0);
        state_ = State::kClose;
    } else {
        finish();
    }
}

void MarkListing::take_marks(std::size_t count) {
    std::int64_t reached = from_;
    for (std::size_t i = 0; i < count; ++i) {
        const std::optional<TimeMark> mark = decode_mark(marks_[i], base_, first_slot_ + i);
        if (!mark || mark->position >= end_) {
            continue;
        }
        const std::int64_t time_ms = mark->time_ns / 1'000'000;
        if (slices_.empty() || mark->position <= from_) {
            slices_.assign(1, {end_, time_ms});
        } else if (mark->position > reached && time_ms - slices_.back().rank >= kSliceMs) {
            slices_.back().until = mark->position;
            slices_.push_back({end_, time_ms});
        }
        reached = std::max(reached, mark->position);
    }
    if (count == kMarksListed && reached > from_) {
        slices_.back().until = reached;
    }
}

}  // namespace fulmar::archive
