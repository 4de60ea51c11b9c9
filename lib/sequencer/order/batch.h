/// The messages of a batch, which stand behind its block one after another:
///
///     length u24 | flags u8 | to u16 | cause u16 | bytes | padding to 8
///
/// `to` is the source that a message is for, 0 for everybody. `cause` counts from the batch's cause on.
/// threads: one owner.  errors: a fault, by which the leader refuses a batch and readers skip it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/predicted.h"
#include "fulmar/sbe/encoder.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

inline constexpr std::size_t kMessageHeader = 8;
inline constexpr std::size_t kMessageAlignment = 8;
inline constexpr std::size_t kMessageLengthMax = (std::size_t{1} << 24) - 1;
inline constexpr std::size_t kBatchHeader = sbe::encoded_length<Batch>;

// The leader stamps a request's header and appends it as a Batch, so the fields that it keeps must not move.
static_assert(sbe::encoded_length<BatchRequest> == kBatchHeader);
static_assert(sbe::offset_of<BatchRequest, "sequence"> == sbe::offset_of<Batch, "sequence">);
static_assert(sbe::offset_of<BatchRequest, "cause"> == sbe::offset_of<Batch, "cause">);
static_assert(sbe::offset_of<BatchRequest, "source"> == sbe::offset_of<Batch, "source">);
static_assert(sbe::offset_of<BatchRequest, "count"> == sbe::offset_of<Batch, "count">);
static_assert(sbe::offset_of<BatchRequest, "epoch"> == sbe::offset_of<Batch, "epoch">);

/// What a message takes in a batch.  units: bytes
[[nodiscard]] constexpr std::size_t length_in_batch(std::size_t length) {
    return base::align_up(kMessageHeader + length, kMessageAlignment);
}

/// The longest message that a log with such terms takes. A stream takes an eighth of its term, up to 16 MiB.
/// units: bytes
[[nodiscard]] constexpr std::size_t max_length_in_log(std::int32_t term_length) {
    return std::min(static_cast<std::size_t>(term_length) / 8, kMessageLengthMax + 1) - kBatchHeader -
           kMessageHeader;
}

/// A writer sends only the header of a message that the log cannot take, so that the leader refuses it in its
/// place. Returns the length that the whole batch would have, if `messages` is such a header, and else 0.
[[nodiscard]] inline std::size_t announced_length(std::span<const std::byte> messages) {
    return messages.size() == kMessageHeader
               ? kBatchHeader +
                     length_in_batch(base::load_le<std::uint32_t>(messages.data(), 0) & kMessageLengthMax)
               : 0;
}

struct BatchMessage {
    std::span<const std::byte> bytes;
    std::uint16_t to = 0;
    std::uint16_t cause = 0;  ///< behind the batch's
};

/// Walks the messages of a batch that was checked.
class BatchReader {
  public:
    explicit BatchReader(std::span<const std::byte> messages) : rest_(messages) {}
    /// Nothing: that was the last.
    [[nodiscard]] std::optional<BatchMessage> next() {
        if (rest_.size() < kMessageHeader) {
            return std::nullopt;
        }
        const auto head = base::load_le<std::uint64_t>(rest_.data(), 0);
        const BatchMessage message{rest_.subspan(kMessageHeader, head & kMessageLengthMax),
            static_cast<std::uint16_t>(head >> 32), static_cast<std::uint16_t>(head >> 48)};
        rest_ = rest_.subspan(base::predicted(length_in_batch(message.bytes.size()), length_));
        return message;
    }
    /// What was not read yet.
    [[nodiscard]] std::span<const std::byte> rest() const { return rest_; }

  private:
    std::span<const std::byte> rest_;
    std::size_t length_ = 0;  // of the last message, as the next one's is likely to be
};

/// The last message's cause, behind the batch's. Nothing: `messages` are not `count` whole ones, of which the
/// last ends where they do.
[[nodiscard]] std::optional<std::uint16_t> last_cause(
    std::span<const std::byte> messages, std::uint16_t count);

[[nodiscard]] inline bool is_sound(std::span<const std::byte> messages, std::uint16_t count) {
    return last_cause(messages, count).has_value();
}

/// Gathers messages until they fill a frame.
class BatchBuilder {
  public:
    /// units: bytes that a message of the log may have, block and all, without being split
    explicit BatchBuilder(std::size_t length_max) : length_max_(length_max), bytes_(length_max) {}

    /// `cause`: an index, or 0. False: it does not fit behind what is here; take that first. A message that
    /// is longer than a frame fits alone.
    [[nodiscard]] bool add(std::span<const std::byte> message, std::uint16_t to, std::uint64_t cause);
    [[nodiscard]] std::uint16_t count() const { return count_; }
    [[nodiscard]] std::uint64_t cause() const { return cause_; }
    [[nodiscard]] std::span<const std::byte> messages() const { return std::span(bytes_).first(end_); }
    void clear() {
        end_ = 0;
        count_ = 0;
        cause_ = 0;
    }

  private:
    const std::size_t length_max_;
    std::vector<std::byte> bytes_;  // longer than a frame once a message was
    std::size_t end_ = 0;           // behind the last message
    std::uint16_t count_ = 0;
    std::uint64_t cause_ = 0;
};

}  // namespace fulmar::sequencer
