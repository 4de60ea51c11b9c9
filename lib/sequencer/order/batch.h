/// The layout of a batch's messages. They follow the batch's SBE block, one after another:
///
///     length u24 | flags u8 | to u16 | cause u16 | bytes | padding to 8
///
/// `to` is the recipient's id, or 0 for everybody. `cause` is the message's cause minus the batch's cause.
/// threads: single-threaded.
/// errors: the leader refuses a malformed batch, and readers skip it.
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

/// A flag in the version field of a batch's header: timers have sent the batch's messages. Their cause is
/// then only the index at which the timers were due. Earlier builds preserve the flag and ignore it
/// (lib/decisions/0100).
inline constexpr std::uint16_t kOfTimers = 0x8000;
inline void mark_as_of_timers(std::span<std::byte> batch) {
    base::store_le(batch.data(), sbe::offset_of<SequencerSchema::Header, "version">,
        static_cast<std::uint16_t>(SequencerSchema::kVersion | kOfTimers));
}

/// The room that a message of this length takes in a batch.  units: bytes
[[nodiscard]] constexpr std::size_t length_in_batch(std::size_t length) {
    return base::align_up(kMessageHeader + length, kMessageAlignment);
}

/// The longest message that fits into a log with this term length. A stream allows an eighth of a term, and
/// at most 16 MiB.
/// units: bytes
[[nodiscard]] constexpr std::size_t max_length_in_log(std::int32_t term_length) {
    return std::min(static_cast<std::size_t>(term_length) / 8, kMessageLengthMax + 1) - kBatchHeader -
           kMessageHeader;
}

/// If a message is too long for the log, its writer sends only the message's header, and the leader logs a
/// refusal in its place. Returns the length of the full batch if `messages` is such a header, and otherwise
/// 0.
[[nodiscard]] inline std::size_t announced_length(std::span<const std::byte> messages) {
    return messages.size() == kMessageHeader
               ? kBatchHeader +
                     length_in_batch(base::load_le<std::uint32_t>(messages.data(), 0) & kMessageLengthMax)
               : 0;
}

/// Returns the `to` of a batch's first message, or 0 if it has none.
[[nodiscard]] inline std::uint16_t first_recipient(std::span<const std::byte> batch) {
    return batch.size() < kBatchHeader + kMessageHeader
               ? std::uint16_t{0}
               : base::load_le<std::uint16_t>(batch.data(), kBatchHeader + sizeof(std::uint32_t));
}

struct BatchMessage {
    std::span<const std::byte> bytes;
    std::uint16_t to = 0;
    std::uint16_t cause = 0;  ///< an offset from the batch's cause
};

/// Iterates over the messages of a batch that has passed is_sound().
class BatchReader {
  public:
    explicit BatchReader(std::span<const std::byte> messages) : rest_(messages) {}
    /// Returns nothing after the last message.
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
    /// The messages that have not been read yet.
    [[nodiscard]] std::span<const std::byte> rest() const { return rest_; }

  private:
    std::span<const std::byte> rest_;
    std::size_t length_ = 0;  // the previous message's length, which predicts the next one's
};

/// Returns the last message's cause, as an offset from the batch's cause. Returns nothing unless `messages`
/// consists of exactly `count` complete messages.
[[nodiscard]] std::optional<std::uint16_t> last_cause(
    std::span<const std::byte> messages, std::uint16_t count);

[[nodiscard]] inline bool is_sound(std::span<const std::byte> messages, std::uint16_t count) {
    return last_cause(messages, count).has_value();
}

/// Gathers messages until they fill a frame.
class BatchBuilder {
  public:
    /// length_max: the longest batch, including its header, that fits into one frame.  units: bytes
    explicit BatchBuilder(std::size_t length_max) : length_max_(length_max), bytes_(length_max) {}

    /// Returns false if the message does not fit into this batch: send the batch and clear() it first. An
    /// empty batch accepts any message, even one that is longer than a frame.
    /// cause: an index, or 0.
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
    std::vector<std::byte> bytes_;  // grows if a message is longer than a frame
    std::size_t end_ = 0;           // the end of the last message
    std::uint16_t count_ = 0;
    std::uint64_t cause_ = 0;
};

}  // namespace fulmar::sequencer
