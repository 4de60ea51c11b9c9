/// What a measured message carries: sequence, send time, length and checksum, so that the receiver notices a
/// loss, a repeat, a swap or a flipped bit.
/// threads: one owner per object.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <vector>

#include "fulmar/time.h"

namespace fulmar::perf {

/// kFull covers every byte of the body; kHeader covers the 32-byte header and the last bytes, for rates at
/// which hashing whole bodies would be what is measured.
enum class BodyCheck : std::uint8_t { kFull, kHeader };

inline constexpr std::size_t kBodyLengthMin = 32;

struct BodyHeader {
    std::uint64_t sequence = 0;
    std::int64_t sent_ns = 0;  ///< intended send time when a rate is driven
    std::uint32_t length = 0;
    std::uint32_t reserved = 0;
    std::uint64_t checksum = 0;
};
static_assert(sizeof(BodyHeader) == kBodyLengthMin);

/// It is sent in place of a body, as a header with a length of 0.
struct Mark {
    enum Kind : std::uint8_t { kEnd = 1, kStart = 2 };

    Kind kind = kEnd;
    std::uint64_t sent = 0;  ///< the number of bodies before it

    bool operator==(const Mark&) const = default;
};

/// Where a mark may be lost, it is repeated so often.
inline constexpr Duration kMarkInterval = milliseconds(10);
/// A reader that has the whole stream stays this long, so that its end reaches the sender.
inline constexpr Duration kReaderFarewell = milliseconds(450);

[[nodiscard]] inline BodyHeader body_of(Mark mark) {
    return {.sequence = mark.sent, .reserved = mark.kind};
}

[[nodiscard]] inline std::optional<Mark> mark_in(std::span<const std::byte> body) {
    BodyHeader header;
    if (body.size() != sizeof header) {
        return std::nullopt;
    }
    std::memcpy(&header, body.data(), sizeof header);
    if (header.length != 0 || (header.reserved != Mark::kEnd && header.reserved != Mark::kStart)) {
        return std::nullopt;
    }
    return Mark{static_cast<Mark::Kind>(header.reserved), header.sequence};
}

class BodyWriter {
  public:
    BodyWriter(std::size_t length_max, BodyCheck check);
    /// A body of `length` bytes, valid until the next call.
    [[nodiscard]] std::span<const std::byte> write(
        std::uint64_t sequence, std::int64_t sent_ns, std::size_t length);

  private:
    BodyCheck check_;
    std::vector<std::byte> bytes_;
};

/// What a receiver has seen. duplicated: a sequence below the next expected; out_of_order: above it by less
/// than lost would later fill; a stream that promises order sees neither.
struct BodyCounts {
    std::int64_t messages = 0;
    std::int64_t bytes = 0;
    std::int64_t lost = 0;
    std::int64_t duplicated = 0;
    std::int64_t out_of_order = 0;
    std::int64_t corrupted = 0;

    /// Returns whether no message was duplicated, reordered or corrupted.
    [[nodiscard]] bool intact() const { return duplicated == 0 && out_of_order == 0 && corrupted == 0; }
    [[nodiscard]] bool clean() const { return lost == 0 && intact(); }
};

class BodyReader {
  public:
    explicit BodyReader(BodyCheck check) : check_(check) {}
    /// Checks and counts one body; false when it is corrupt, and then `header` says nothing.
    bool read(std::span<const std::byte> body, BodyHeader& header);
    /// The publisher sent this many; what is missing at the end is lost.
    void finish(std::uint64_t sent);
    [[nodiscard]] const BodyCounts& counts() const { return counts_; }
    [[nodiscard]] std::uint64_t next_sequence() const { return next_; }

  private:
    BodyCheck check_;
    std::uint64_t next_ = 0;
    BodyCounts counts_;
};

}  // namespace fulmar::perf
