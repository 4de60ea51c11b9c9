#include "sequencer/order/batch.h"

#include <limits>

#include "base/assert.h"

namespace fulmar::sequencer {

std::optional<std::uint16_t> last_cause(std::span<const std::byte> messages, std::uint16_t count) {
    if (count == 0 || messages.size() < kMessageHeader) {
        return std::nullopt;
    }
    const std::size_t last_header = messages.size() - kMessageHeader;
    // Most messages are as long as the one before, so the next address need not wait for a load.
    std::uint32_t described = 0;
    std::size_t length = length_in_batch(0);
    std::size_t at = 0;
    for (std::size_t left = count; left > 0; --left, at += length) {
        if (at > last_header) {
            return std::nullopt;
        }
        if (const auto next = base::load_le<std::uint32_t>(messages.data(), at); next != described)
            [[unlikely]] {
            if (next > kMessageLengthMax) {
                return std::nullopt;  // an unknown flag
            }
            described = next;
            length = length_in_batch(next);
        }
    }
    if (at != messages.size()) {
        return std::nullopt;
    }
    return static_cast<std::uint16_t>(base::load_le<std::uint64_t>(messages.data(), at - length) >> 48);
}

bool BatchBuilder::add(std::span<const std::byte> message, std::uint16_t to, std::uint64_t cause) {
    constexpr std::uint64_t kReach = std::numeric_limits<std::uint16_t>::max();
    FULMAR_ASSERT(message.size() <= kMessageLengthMax, "the caller has checked the message's length");
    const std::size_t length = length_in_batch(message.size());
    if (count_ > 0) {
        const bool has_room = kBatchHeader + end_ + length <= length_max_ && count_ < kReach;
        // Causes never decrease, so the first one is the lowest.
        const bool reaches = cause_ == 0 ? cause == 0 : cause >= cause_ && cause - cause_ <= kReach;
        if (!has_room || !reaches) {
            return false;
        }
    } else {
        cause_ = cause;
    }
    const std::size_t at = end_;
    end_ = at + length;
    if (end_ > bytes_.size()) [[unlikely]] {
        bytes_.resize(end_);
    }
    base::store_le(bytes_.data(), at, message.size() | std::uint64_t{to} << 32 | (cause - cause_) << 48);
    if (!message.empty()) {
        base::store_le(bytes_.data(), end_ - kMessageAlignment, std::uint64_t{0});  // zeroes the padding
        base::store_bytes(bytes_.data() + at + kMessageHeader, message.data(), message.size());
    }
    ++count_;
    return true;
}

}  // namespace fulmar::sequencer
