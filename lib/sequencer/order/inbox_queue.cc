#include "sequencer/order/inbox_queue.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::sequencer {

/// The leader cannot hold back what is in the log but not committed, nor the answers to that.
std::size_t InboxQueue::backlog_max(std::int32_t log_term_length) {
    return std::max(std::size_t{4} << 20, 2 * static_cast<std::size_t>(log_term_length));
}

std::byte* InboxQueue::extend(std::size_t length) {
    FULMAR_SIM_WORK(length);
    if (begin_ == end_) {
        begin_ = end_ = 0;
    }
    if (end_ + length > buffer_.size()) [[unlikely]] {
        // Half of the buffer is free afterwards, so each byte is moved about once.
        std::shift_left(buffer_.data(), buffer_.data() + end_, static_cast<std::ptrdiff_t>(begin_));
        end_ = size();
        begin_ = 0;
        buffer_.resize(std::max(buffer_.size(), 2 * end_ + length));
    }
    end_ += length;
    return buffer_.data() + end_ - length;
}

void InboxQueue::add_event(std::span<const std::byte> head, std::span<const std::byte> rest) {
    const std::size_t length = head.size() + rest.size();
    std::byte* const record = extend(record_length(length));
    base::store_le(record, record_length(length) - kRecordHeader, std::uint64_t{0});  // zeroes the padding
    base::store_le(record, 0, std::uint64_t{length});
    std::copy(rest.begin(), rest.end(), std::copy(head.begin(), head.end(), record + kRecordHeader));
}

void InboxQueue::add_bytes(std::span<const std::byte> bytes) {
    std::copy(bytes.begin(), bytes.end(), extend(bytes.size()));
}

void InboxQueue::shrink() {
    constexpr std::size_t kKeptMax = std::size_t{64} * 1024;
    if (size() == 0 && buffer_.size() > kKeptMax) {
        *this = {};
    }
}

}  // namespace fulmar::sequencer
