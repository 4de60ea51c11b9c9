/// What a fragment handler learns about a fragment besides its bytes.
/// threads: a view, valid during the handler call.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/bytes.h"
#include "wire/frame.h"

namespace fulmar {

/// Describes a fragment. The session, stream and position come from the image. The rest is read from the
/// frame that the publisher has written.
class Header {
  public:
    /// What is equal for all frames of one image.
    struct Stream {
        std::int32_t session_id = 0;       ///< identifies the publisher
        std::int32_t stream_id = 0;        ///< identifies the stream in its channel
        std::int32_t initial_term_id = 0;  ///< the id of the stream's first term
        int position_bits_to_shift = 0;    ///< the binary logarithm of the term length
    };

    /// Views a frame, which has at least a data header. `end_position` is the aligned position after the
    /// frame.
    Header(const std::byte* frame, std::int32_t frame_length, std::int64_t end_position, const Stream& stream)
        : frame_(frame), end_position_(end_position), stream_(&stream), frame_length_(frame_length) {}

    /// Stream position after this fragment (after the whole message, when assembled).
    [[nodiscard]] std::int64_t position() const { return end_position_; }
    /// Identifies the publisher.
    [[nodiscard]] std::int32_t session_id() const { return stream_->session_id; }
    /// Identifies the stream in its channel.
    [[nodiscard]] std::int32_t stream_id() const { return stream_->stream_id; }
    /// The id of the stream's first term.
    [[nodiscard]] std::int32_t initial_term_id() const { return stream_->initial_term_id; }
    /// The binary logarithm of the term length.
    [[nodiscard]] int position_bits_to_shift() const { return stream_->position_bits_to_shift; }

    /// The term that holds the frame.
    [[nodiscard]] std::int32_t term_id() const { return load<std::int32_t>(wire::field::kTermId); }
    /// The frame's offset in its term, in bytes.
    [[nodiscard]] std::int32_t term_offset() const { return load<std::int32_t>(wire::field::kTermOffset); }
    /// The frame's flags, as on the wire.
    [[nodiscard]] std::uint8_t flags() const { return load<std::uint8_t>(wire::field::kFlags); }
    /// The value that the publisher has offered with the message. See RawAddress for raw channels.
    [[nodiscard]] std::int64_t reserved_value() const {
        return load<std::int64_t>(wire::field::kReservedValue);
    }
    /// Header and payload without alignment; of the whole message, when assembled.
    [[nodiscard]] std::int32_t frame_length() const { return frame_length_; }

    /// Whether this is a message's first fragment.
    [[nodiscard]] bool is_begin() const { return (flags() & wire::flag::kBegin) != 0; }
    /// Whether this is a message's last fragment.
    [[nodiscard]] bool is_end() const { return (flags() & wire::flag::kEnd) != 0; }
    /// Whether this is a whole message.
    [[nodiscard]] bool is_unfragmented() const {
        return (flags() & wire::flag::kUnfragmented) == wire::flag::kUnfragmented;
    }

    /// The 32 bytes of the header, for a program that stores whole frames.
    [[nodiscard]] const std::byte* frame() const { return frame_; }
    /// The values that all frames of the image share.
    [[nodiscard]] const Stream& stream() const { return *stream_; }

  private:
    template <class T>
    [[nodiscard]] T load(std::size_t offset) const {
        return base::load_le<T>(frame_, offset);
    }

    const std::byte* frame_;
    std::int64_t end_position_;
    const Stream* stream_;
    std::int32_t frame_length_;
};

}  // namespace fulmar
