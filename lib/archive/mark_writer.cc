#include "archive/mark_writer.h"

#include <algorithm>

#include "wire/frame.h"

namespace fulmar::archive {
namespace {

using Op = port::StorageRequest::Op;
using Code = port::StorageCompletion::Code;

MarkSearch::Subject for_the_last_mark(MarkSearch::Subject subject) {
    subject.time_ns = INT64_MAX;
    return subject;
}

/// Returns where the block's first message begins.
std::optional<std::size_t> first_message_in(std::span<const std::byte> block) {
    for (std::size_t at = 0; at + wire::kDataHeaderLength <= block.size();) {
        const wire::DataHeader header = wire::read_data_header(block.data() + at);
        if (header.type == wire::FrameType::kData && (header.flags & wire::flag::kBegin) != 0) {
            return at;
        }
        at += static_cast<std::size_t>(wire::align_frame(
            std::clamp(header.frame_length, wire::kDataHeaderLength, wire::kTermLengthMax)));
    }
    return std::nullopt;
}

}  // namespace

MarkCut::MarkCut(StorageHub& hub, const MarkSearch::Subject& subject)
    : StorageTask(hub), subject_(subject), search_(hub, for_the_last_mark(subject)) {}

void MarkCut::step() {
    if (state_ == State::kSearch) {
        search_.poll();
        if (!search_.is_done()) {
            return;
        }
        const SegmentShape& shape = subject_.shape;
        base_ = last() ? last()->base + shape.segment_length
                       : segment_base(subject_.start_position, subject_.end_position, shape.term_length,
                             shape.segment_length);
        state_ = last() ? State::kOpen : State::kRemove;
    }
    switch (state_) {
        case State::kSearch:
        case State::kOpen:
            return ask({.op = Op::kOpen, .name = marks_name(subject_.recording_id, last()->base)});
        case State::kResize:
            return ask({.op = Op::kResize, .file = file_, .length = (last()->slot + 1) * sizeof(MarkBytes)});
        case State::kSync: return ask({.op = Op::kSync, .file = file_});
        case State::kClose: return ask({.op = Op::kClose, .file = file_});
        case State::kRemove:
            return ask({.op = Op::kRemove, .name = marks_name(subject_.recording_id, base_)});
        case State::kSyncDirectory: return ask({.op = Op::kSyncDirectory});
    }
}

void MarkCut::on_answer(port::StorageCompletion& completion) {
    switch (state_) {
        case State::kSearch:
        case State::kOpen:
            file_ = completion.file;
            state_ = completion.ok() ? State::kResize : State::kRemove;
            return;
        case State::kResize: state_ = State::kSync; return;
        case State::kSync: state_ = State::kClose; return;
        case State::kClose: state_ = State::kRemove; return;
        case State::kRemove:
            state_ =
                completion.ok() || base_ <= subject_.end_position ? State::kRemove : State::kSyncDirectory;
            base_ += subject_.shape.segment_length;
            return;
        case State::kSyncDirectory: return finish();
    }
}

MarkWriter::MarkWriter(StorageHub& hub, const MarkSearch::Subject& recorded, bool extends)
    : StorageTask(hub), recorded_(recorded) {
    if (extends) {
        cut_.emplace(hub, recorded);
    }
}

void MarkWriter::note(std::span<const std::byte> block, std::int64_t position, std::int64_t time_ns) {
    latest_ns_ = std::max(latest_ns_, time_ns);
    const SegmentShape& shape = recorded_.shape;
    // Each segment begins with a mark, so that retention knows its age and never separates the two.
    if (marked_base_ && position - *marked_base_ < shape.segment_length &&
        time_ns - marked_ns_ < kMarkInterval.ns) {
        return;
    }
    if (const auto offset = first_message_in(block)) {
        add(position + static_cast<std::int64_t>(*offset),
            segment_base(recorded_.start_position, position, shape.term_length, shape.segment_length));
    }
}

void MarkWriter::add(std::int64_t position, std::int64_t base) {
    marked_ns_ = latest_ns_;
    marked_base_ = base;
    const TimeMark mark{latest_ns_, position, next_number_++};
    if (waiting_.size() < kWaitingMax) {
        waiting_.push_back({mark, base});
    }
}

void MarkWriter::close(std::int64_t position) {
    note_silence(position);
    is_closing_ = true;
}

void MarkWriter::step() {
    if (cut_) {
        cut_->poll();
        if (!cut_->is_done()) {
            return;
        }
        if (const auto& last = cut_->last()) {
            latest_ns_ = last->mark.time_ns;
            next_number_ = last->mark.number + 2;  // A power cut may have taken later marks.
            file_base_ = last->base;
            slot_ = last->slot + 1;
        }
        cut_.reset();
    }
    if (file_ != port::FileHandle::kNone &&
        (waiting_.empty() ? is_closing_ : waiting_.front().base != file_base_)) {
        return ask({.op = Op::kClose, .file = file_});
    }
    if (waiting_.empty()) {
        return is_closing_ ? finish() : void();
    }
    const auto& [mark, base] = waiting_.front();
    if (std::exchange(file_base_, base) != base) {
        slot_ = 0;
    }
    if (file_ == port::FileHandle::kNone) {
        return ask(
            {.op = slot_ > 0 ? Op::kOpen : Op::kCreate, .name = marks_name(recorded_.recording_id, base)});
    }
    // The mark after a silence takes the slot and the number of the one that has closed it.
    if (const auto last = decode_mark(bytes_, base, slot_ - 1); last && last->position == mark.position) {
        --slot_;
        --next_number_;
        std::ranges::for_each(waiting_, [](Waiting& each) { --each.mark.number; });
    }
    bytes_ = encode(mark, base, slot_);
    ask({.op = Op::kWrite, .file = file_, .offset = slot_ * bytes_.size(), .data = bytes_});
}

void MarkWriter::on_answer(port::StorageCompletion& completion) {
    if (completion.op == Op::kClose) {
        file_ = port::FileHandle::kNone;
    } else if (completion.code == Code::kExists) {
        ask({.op = Op::kRemove, .name = marks_name(recorded_.recording_id, file_base_)});
    } else if (!completion.ok() || completion.op == Op::kWrite) {
        slot_ += completion.ok() ? 1U : 0U;
        waiting_.pop_front();
    } else if (completion.op != Op::kRemove) {
        file_ = completion.file;
    }
}

}  // namespace fulmar::archive
