/// When the leader refuses an application's answer as too long, a gateway may still be waiting for that
/// answer. A LongAnswer tells the gateway which answer was refused (lib/decisions/0129).
///
/// The leader writes the description as text into the field `awaited` of the Refused event.
/// threads: pure functions.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "fulmar/application.h"
#include "sequencer/order/batch.h"

namespace fulmar::sequencer {

struct LongAnswer {
    std::uint64_t cause = 0;
    SourceId to = kEverybody;
    std::uint32_t length = 0;  ///< in bytes; capped at kMessageLengthMax
    /// True if the application sends nothing further to that recipient for that cause.
    bool is_last = false;

    bool operator==(const LongAnswer&) const = default;
};

/// A flag in the version field of a batch's header that carries LongAnswer::is_last.
inline constexpr std::uint16_t kLastAnswer = 0x4000;
inline void mark_as_last_answer(std::span<std::byte> batch) {
    base::store_le(batch.data(), sbe::offset_of<SequencerSchema::Header, "version">,
        static_cast<std::uint16_t>(SequencerSchema::kVersion | kLastAnswer));
}

/// Describes the first message of a BatchRequest, which may be only a header (see announced_length()).
/// Returns nothing unless that message is an answer.
[[nodiscard]] inline std::optional<LongAnswer> long_answer_of(std::span<const std::byte> batch) {
    if (first_recipient(batch) == kEverybody) {
        return std::nullopt;
    }
    const auto marks =
        base::load_le<std::uint16_t>(batch.data(), sbe::offset_of<SequencerSchema::Header, "version">);
    const auto cause = base::load_le<std::uint64_t>(
        batch.data(), sbe::header_length<BatchRequest> + sbe::offset_of<BatchRequest, "cause">);
    const auto head = base::load_le<std::uint32_t>(batch.data(), kBatchHeader);
    if (cause == 0 || (marks & kOfTimers) != 0) {
        return std::nullopt;
    }
    return LongAnswer{cause, first_recipient(batch), static_cast<std::uint32_t>(head & kMessageLengthMax),
        (marks & kLastAnswer) != 0};
}

[[nodiscard]] inline std::string to_string(const LongAnswer& answer) {
    return "cause=" + std::to_string(answer.cause) + " to=" + std::to_string(answer.to) +
           " length=" + std::to_string(answer.length) + " last=" + (answer.is_last ? "1" : "0");
}

/// The reverse of to_string(). Fields that a later version appends are ignored.
[[nodiscard]] inline std::optional<LongAnswer> parse_long_answer(std::string_view text) {
    const auto read = [&text](std::string_view key, auto& value) {
        if (!text.starts_with(key)) {
            return false;
        }
        const auto [end, error] = std::from_chars(text.data() + key.size(), text.data() + text.size(), value);
        text.remove_prefix(static_cast<std::size_t>(end - text.data()));
        return error == std::errc();
    };
    LongAnswer answer;
    unsigned last = 0;
    if (!read("cause=", answer.cause) || !read(" to=", answer.to) || !read(" length=", answer.length) ||
        !read(" last=", last)) {
        return std::nullopt;
    }
    answer.is_last = last != 0;
    return answer;
}

}  // namespace fulmar::sequencer
