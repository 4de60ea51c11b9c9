#include "cluster_log/ring_replay.h"

#include <utility>

#include "base/plant.h"
#include "wire/frame.h"

namespace fulmar::cluster {

RingReplay::RingReplay(archive::StorageHub& hub, const archive::Recording& log,
    const archive::SegmentShape& shape, std::int64_t generation)
    : hub_(hub),
      log_(log),
      shape_(shape),
      reading_(hub, shape, FULMAR_PLANTED(kRingNotReplayed) ? 0 : generation) {}

void RingReplay::poll(Instant now) {
    if (is_done_) {
        return;
    }
    if (writer_ == nullptr) {
        reading_.poll();
        return reading_.is_done() ? begin_writing() : void();
    }
    (void)writer_->poll(now);
    std::int64_t position = writer_->submitted_position();
    while (position < tail_.end() && writer_->room() > 0 && writer_->write(block_at(position), position)) {
        position = writer_->submitted_position();
    }
    if (position == tail_.end() || writer_->error()) {
        writer_->finish();
    }
    is_done_ = writer_->is_finished();
    error_ = writer_->error();
}

void RingReplay::begin_writing() {
    auto tail = reading_.tail_after(log_.stop_position);
    if (tail) {
        tail_ = *std::move(tail);
    } else {
        error_ = tail.error();
    }
    is_done_ = tail_.bytes.empty();
    if (!is_done_) {
        writer_ = std::make_unique<archive::RecordingWriter>(
            hub_, log_.id, shape_, log_.start_position, tail_.begin, archive::WriterOptions{.extends = true});
    }
}

/// The writer takes padding alone, and no block that crosses the end of a term.
std::span<const std::byte> RingReplay::block_at(std::int64_t position) const {
    const std::span<const std::byte> first = tail_.frame_at(position);
    std::int64_t end = position + std::ssize(first);
    while (!wire::is_padding(first.data()) && end < tail_.end() && end % shape_.term_length != 0) {
        const std::span<const std::byte> next = tail_.frame_at(end);
        if (wire::is_padding(next.data()) || end + std::ssize(next) - position > archive::kSidecarSpan) {
            break;
        }
        end += std::ssize(next);
    }
    return {first.data(), static_cast<std::size_t>(end - position)};
}

}  // namespace fulmar::cluster
