#include "cluster_log/frame_reader.h"

#include <algorithm>
#include <string>

#include "base/assert.h"
#include "wire/frame.h"

namespace fulmar::cluster {

int FrameReader::poll(Instant now, const Range& range) {
    const int work = reader_.poll(now, range);
    if (const auto& failure = reader_.failure(); failure && !error_) {
        error_ = Error{ErrorCode::kGeneric, "the log cannot be read: " + failure->why};
    }
    return work;
}

FrameReader::Frame FrameReader::peek(std::int64_t limit) {
    while (!error_ && reader_.front().is_ready()) {
        Piece& piece = reader_.front();
        // Padding reaches over pieces: what it covers is not there to be read.
        const std::int64_t skip = position_ - piece.position;
        FULMAR_ASSERT(skip >= 0, "a piece begins at or before the position");
        if (static_cast<std::size_t>(skip) >= piece.end - piece.begin) {
            reader_.pop();
            continue;
        }
        piece.begin += static_cast<std::size_t>(skip);
        piece.position = position_;
        const Frame frame = frame_in(piece, limit);
        if (!is_cut_ || !carry_over()) {
            return frame;
        }
    }
    return {};
}

FrameReader::Frame FrameReader::frame_in(const Piece& piece, std::int64_t limit) {
    const auto bytes = std::span<const std::byte>(piece.memory).subspan(piece.begin, piece.end - piece.begin);
    is_cut_ = std::ssize(bytes) < wire::kDataHeaderLength;
    if (is_cut_) {
        return {};
    }
    const wire::DataHeader header = wire::read_data_header(bytes.data());
    const std::int64_t offset = position_ % subject_.shape.term_length;
    const bool is_padding = header.type == wire::FrameType::kPad;
    if (header.frame_length < wire::kDataHeaderLength || header.term_offset != offset ||
        header.frame_length > subject_.shape.term_length - offset ||
        header.stream_id != subject_.shape.stream_id ||
        (!is_padding && header.type != wire::FrameType::kData)) {
        if (position_ == subject_.position && piece.is_covered()) {
            error_ = Error{ErrorCode::kGeneric,
                "no message of the log begins at position " + std::to_string(position_) +
                    ", although its checksum matches: the position is wrong, or belongs to another history"};
        } else {
            fail_damaged("there is no frame at that position");
        }
        return {};
    }
    const std::int64_t length = wire::align_frame(header.frame_length);
    if (position_ + length > limit) {
        return {};
    }
    is_cut_ = !is_padding && length > std::ssize(bytes);
    if (is_cut_) {
        return {};
    }
    const auto held = static_cast<std::size_t>(is_padding ? wire::kDataHeaderLength : length);
    return {.bytes = bytes.first(held), .length = length, .is_padding = is_padding};
}

/// False: the next piece is not there yet, or does not go on where this one ends.
bool FrameReader::carry_over() {
    if (!reader_.back().is_ready()) {
        return false;
    }
    if (!reader_.carry_over()) {
        fail_damaged("a frame begins there and does not end");
    }
    return !error_;
}

void FrameReader::fail_damaged(const char* why) {
    error_ = Error{ErrorCode::kGeneric, "the log cannot be read at position " + std::to_string(position_) +
                                            ": " + why + "; see `fulmar archive verify`"};
}

}  // namespace fulmar::cluster
