#include "archive/time_marks.h"

#include "archive/checksum.h"
#include "base/bytes.h"
#include "base/plant.h"

namespace fulmar::archive {
namespace {

using Op = port::StorageRequest::Op;

constexpr std::string_view kMarksSuffix = ".time";

std::int64_t base_within(const MarkSearch::Subject& subject, std::int64_t position) {
    return segment_base(
        subject.start_position, position, subject.shape.term_length, subject.shape.segment_length);
}

}  // namespace

std::string marks_name(std::int64_t recording_id, std::int64_t base) {
    return std::to_string(recording_id) + "-" + std::to_string(base) + std::string(kMarksSuffix);
}

std::optional<SegmentName> parse_marks_name(std::string_view name) {
    if (!name.ends_with(kMarksSuffix)) {
        return std::nullopt;
    }
    name.remove_suffix(kMarksSuffix.size());
    return parse_segment_name(std::string(name) + std::string(kSegmentSuffix));
}

MarkBytes encode(const TimeMark& mark, std::int64_t base, std::uint64_t slot) {
    constexpr std::size_t kChecked = 20;
    std::array<std::byte, 16> place{};
    base::store_le(place.data(), 0, base);
    base::store_le(place.data(), 8, slot);
    MarkBytes bytes{};
    base::store_le(bytes.data(), 0, mark.time_ns);
    base::store_le(bytes.data(), 8, mark.position);
    base::store_le(bytes.data(), 16, mark.number);
    base::store_le(bytes.data(), kChecked, crc32c(std::span(bytes).first(kChecked), crc32c(place)));
    return bytes;
}

std::optional<TimeMark> decode_mark(const MarkBytes& bytes, std::int64_t base, std::uint64_t slot) {
    const TimeMark mark{base::load_le<std::int64_t>(bytes.data(), 0),
        base::load_le<std::int64_t>(bytes.data(), 8), base::load_le<std::uint32_t>(bytes.data(), 16)};
    return encode(mark, base, slot) == bytes ? std::optional(mark) : std::nullopt;
}

MarkSearch::MarkSearch(StorageHub& hub, const Subject& subject)
    : StorageTask(hub),
      subject_(subject),
      first_base_(base_within(subject, subject.start_position)),
      high_(static_cast<std::uint64_t>(
          (base_within(subject, subject.end_position) - first_base_) / subject.shape.segment_length + 1)) {}

void MarkSearch::step() {
    if (file_ != port::FileHandle::kNone) {
        if (among_ == Among::kSegments ? is_read_ : low_ >= high_) {
            return ask({.op = Op::kClose, .file = file_});
        }
        return ask({.op = Op::kRead, .file = file_, .offset = slot() * bytes_.size(), .into = bytes_});
    }
    if (among_ == Among::kSegments && low_ < high_) {
        base_ = first_base_ + static_cast<std::int64_t>(middle()) * subject_.shape.segment_length;
    } else if (among_ == Among::kSegments && before_) {
        among_ = Among::kSlots;
        base_ = before_->base;
    } else {
        return finish();
    }
    ask({.op = Op::kOpen, .name = marks_name(subject_.recording_id, base_)});
}

void MarkSearch::on_answer(port::StorageCompletion& completion) {
    if (completion.op == Op::kRead) {
        const bool is_whole = completion.ok() && completion.value == bytes_.size();
        narrow(is_whole ? decode_mark(bytes_, base_, slot()) : std::nullopt);
        is_read_ = true;
    } else if (completion.op == Op::kClose) {
        file_ = port::FileHandle::kNone;
    } else if (completion.ok()) {
        file_ = completion.file;
        is_read_ = false;
        if (among_ == Among::kSlots) {
            low_ = 1;
            high_ = completion.value / bytes_.size();
        }
    } else if (among_ == Among::kSegments) {
        narrow(std::nullopt);
    }
}

void MarkSearch::narrow(const std::optional<TimeMark>& mark) {
    const bool counts =
        mark && mark->position >= subject_.start_position && mark->position <= subject_.end_position;
    if (counts && mark->time_ns < subject_.time_ns) {
        before_ = {*mark, base_, slot()};
        low_ = middle() + 1;
    } else {
        after_ = counts ? mark : after_;
        high_ = middle();
    }
}

std::optional<std::int64_t> MarkSearch::position() const {
    if (!before_) {
        return after_ ? std::optional(subject_.start_position) : std::nullopt;
    }
    const TimeMark& mark = before_->mark;
    const bool is_old =
        subject_.time_ns - mark.time_ns >= kMarkInterval.ns || FULMAR_PLANTED(kTimeSkipsAhead);
    return is_old && after_ && after_->number == mark.number + 1 ? after_->position : mark.position;
}

}  // namespace fulmar::archive
