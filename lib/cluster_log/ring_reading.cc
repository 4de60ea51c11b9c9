#include "cluster_log/ring_reading.h"

#include <algorithm>
#include <string>

#include "base/plant.h"
#include "wire/frame.h"

namespace fulmar::cluster {

std::span<const std::byte> RingTail::frame_at(std::int64_t position) const {
    const auto rest = std::span(bytes).subspan(static_cast<std::size_t>(position - begin));
    return rest.first(
        static_cast<std::size_t>(wire::align_frame(wire::read_frame_header(rest.data()).frame_length)));
}

RingReading::RingReading(
    archive::StorageHub& hub, const archive::SegmentShape& shape, std::int64_t generation)
    : StorageTask(hub), shape_(shape), generation_(generation) {
    if (generation == 0) {
        finish();
    }
}

void RingReading::step() {
    using enum port::StorageRequest::Op;
    switch (state_) {
        case State::kOpen: return open_from_disk(std::string(kRingFileName));
        case State::kRead: return ask({.op = kRead, .file = file_, .into = content_});
        case State::kClose: return ask({.op = kClose, .file = file_});
    }
}

void RingReading::on_answer(port::StorageCompletion& completion) {
    if (state_ == State::kClose) {
        // A file of zeros is an operator's word to go on without the ring.
        if (records_.empty() &&
            std::ranges::any_of(content_, [](std::byte byte) { return byte != std::byte{0}; })) {
            return fail(
                {ErrorCode::kGeneric, std::string(kRingFileName) +
                                          " was overwritten, or is of another member or an earlier start"});
        }
        std::ranges::sort(records_, {}, [](const Record& record) { return record.header.position; });
        return finish();
    }
    if (!completion.ok()) {
        if (state_ == State::kOpen || ++read_errors_ == archive::kReadAttempts) {
            fail(archive::storage_error(completion, "cannot read " + std::string(kRingFileName)));
        }
    } else if (state_ == State::kOpen) {
        on_opened(completion);
    } else if (take_records() || ++attempts_ == archive::kReadAttempts) {
        // A last record that the disk has only misread would pass for a torn one.
        state_ = State::kClose;
    }
}

void RingReading::on_opened(const port::StorageCompletion& completion) {
    const std::size_t length = ring_length(shape_.segment_length);
    if (completion.value != length) {
        return fail(
            {ErrorCode::kGeneric, std::string(kRingFileName) + " has " + std::to_string(completion.value) +
                                      " bytes, not " + std::to_string(length)});
    }
    file_ = completion.file;
    content_.resize(length);
    is_known_.resize(length / kRingRecordLength);
    state_ = State::kRead;
}

bool RingReading::take_records() {
    for (std::size_t i = 0; i < is_known_.size(); ++i) {
        if (is_known_[i]) {
            continue;
        }
        const auto record =
            std::span<const std::byte>(content_).subspan(i * kRingRecordLength).first<kRingRecordLength>();
        const std::optional<RingHeader> header = read_ring_record(record);
        if (header && header->generation == generation_) {
            const auto bytes = record.subspan(kRingHeaderLength, header->length);
            records_.push_back({*header, {bytes.begin(), bytes.end()}});
        }
        is_known_[i] = header || std::ranges::all_of(record.first<kRingHeaderLength>(),
                                     [](std::byte byte) { return byte == std::byte{0}; });
    }
    return std::find(is_known_.begin(), is_known_.end(), false) == is_known_.end();
}

Result<RingTail> RingReading::tail_after(std::int64_t position) const {
    if (error()) {
        return Unexpected{*error()};
    }
    RingTail tail{.begin = position};
    std::int64_t durable = 0;
    for (const Record& record : records_) {
        durable = std::max(durable, record.header.durable);
        if (record.header.position <= tail.end() && record.header.end() > tail.end()) {
            tail.bytes.insert(tail.bytes.end(), record.bytes.begin() + (tail.end() - record.header.position),
                record.bytes.end());
        }
    }
    FULMAR_TRY_VOID(keep_whole_frames(tail));
    if (tail.end() < durable && !FULMAR_PLANTED(kRingDamageCut)) {
        return fulmar::fail(ErrorCode::kGeneric,
            std::string(kRingFileName) + " says that the log was durable up to " + std::to_string(durable) +
                ", but neither it nor the segments have the bytes at " + std::to_string(tail.end()));
    }
    return tail;
}

/// The records of a torn commit may end within a frame.
Status RingReading::keep_whole_frames(RingTail& tail) const {
    std::size_t at = 0;
    while (tail.bytes.size() - at >= wire::kDataHeaderLength) {
        const std::int64_t position = tail.begin + static_cast<std::int64_t>(at);
        const wire::DataHeader header = wire::read_data_header(tail.bytes.data() + at);
        if (header.frame_length < wire::kDataHeaderLength ||
            archive::frame_fault(shape_, position, header) != archive::FrameFault::kNone) {
            return fulmar::fail(ErrorCode::kGeneric,
                std::string(kRingFileName) + " has no frame of this log at " + std::to_string(position));
        }
        const auto length = static_cast<std::size_t>(wire::align_frame(header.frame_length));
        if (length > tail.bytes.size() - at) {
            break;
        }
        at += length;
    }
    tail.bytes.resize(at);
    return Done{};
}

}  // namespace fulmar::cluster
