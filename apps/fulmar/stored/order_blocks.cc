#include "apps/fulmar/stored/order_blocks.h"

#include <algorithm>
#include <iterator>
#include <type_traits>
#include <utility>

#include "apps/fulmar/stored/order_events.h"

namespace fulmar::cli {

namespace {

StoredEvent stored_copy_of(const OrderEvent& event) {
    StoredEvent copy{.index = event.index, .time_ns = event.time_ns, .kind = event.kind};
    if (event.bytes) {
        copy.is_message = true;
        copy.from = event.from;
        copy.to = event.to;
        copy.cause = event.is_of_timer ? 0 : event.cause;
        copy.length = event.bytes->size();
        copy.bytes.assign(reinterpret_cast<const char*>(event.bytes->data()),
            std::min(copy.length, StoredEvent::kBytesMax));
    }
    return copy;
}

}  // namespace

OrderBlocks::OrderBlocks(DirectoryLog& log, const BlockLimits& limits)
    : log_(log),
      limits_(limits),
      first_number_(log.recording.start_position / limits.block_length),
      end_number_(log.tail.end() > log.recording.start_position
                      ? (log.tail.end() - 1) / limits.block_length + 1
                      : first_number_) {
    renew();
}

void OrderBlocks::renew() {
    bytes_left_ = limits_.bytes;
    deadline_ = std::chrono::steady_clock::now() + limits_.time;
    is_spent_ = false;
}

template <class Key>
const StoredEvent* OrderBlocks::lower_bound(Key StoredEvent::*key, Key value) {
    const auto is_before = [&](const StoredEvent& event) { return event.*key < value; };
    for (std::int64_t step = 1; !error_; step = std::min(2 * step, end_number_)) {
        const auto next = std::ranges::partition_point(blocks_,
            [&](const Block& block) { return !block.events.empty() && is_before(block.events.back()); });
        const Block* const before = next == blocks_.begin() ? nullptr : &*std::prev(next);
        const StoredEvent* const after =
            next == blocks_.end() || next->events.empty() ? nullptr : &next->events.front();
        // The blocks from `low` up to `high` lie between those two, and have not been read.
        const std::int64_t low = before == nullptr ? first_number_ : before->number + 1;
        const std::int64_t high = next == blocks_.end() ? end_number_ : next->number;
        if (low == high || (after != nullptr && after->*key <= value)) {
            return after == nullptr ? nullptr : &*std::ranges::partition_point(next->events, is_before);
        }
        // A search that walks, and one for the end, find their block beside a known one.
        std::int64_t number = low + (high - low) / 2;
        if constexpr (std::is_same_v<Key, std::uint64_t>) {
            if (value == UINT64_MAX || (after != nullptr && after->index - value <= next->events.size())) {
                number = std::max(number, high - step);
            } else if (before != nullptr && value - before->events.back().index <= before->events.size()) {
                number = std::min(number, low + step - 1);
            }
        }
        read(number);
    }
    return nullptr;
}

const StoredEvent* OrderBlocks::newest() {
    (void)lower_bound<std::uint64_t>(&StoredEvent::index, UINT64_MAX);
    const auto end =
        std::ranges::partition_point(blocks_, [](const Block& block) { return !block.events.empty(); });
    return end == blocks_.begin() ? nullptr : &std::prev(end)->events.back();
}

const StoredEvent* OrderBlocks::at(std::uint64_t index) {
    const StoredEvent* const event = lower_bound(&StoredEvent::index, index);
    return event != nullptr && event->index == index ? event : nullptr;
}

const StoredEvent* OrderBlocks::first_since(std::int64_t time_ns) {
    return lower_bound(&StoredEvent::time_ns, time_ns);
}

void OrderBlocks::read(std::int64_t number) {
    const std::int64_t begin = std::max(number * limits_.block_length, log_.recording.start_position);
    const std::int64_t end = (number + 1) * limits_.block_length;
    const std::int64_t from = log_.frame_before(begin);
    Block block{.number = number};
    OrderEvents events;
    const OrderEvents::Taker keep = [&block](const OrderEvent& event) {
        block.events.push_back(stored_copy_of(event));
    };
    std::int64_t reached = from;
    bool is_whole = false;
    const auto take = [&](std::span<const std::byte> entry, std::int64_t position) {
        reached = position + std::ssize(entry);
        is_whole = position >= end && !block.events.empty();
        if (position >= begin && !is_whole) {
            if (const Status taken = events.take(entry, keep); !taken) {
                error_ = taken.error();
            }
        }
    };
    const Status done = log_.read(
        from, {.take = take, .wants_more = [&] { return !is_whole && !error_; }}, limits_.block_length);
    if (!done) {
        error_ = done.error();
    }
    bytes_left_ -= reached - from + std::ssize(block.events) * static_cast<std::int64_t>(sizeof(StoredEvent));
    is_spent_ = bytes_left_ < 0 || std::chrono::steady_clock::now() > deadline_;
    const auto place = std::ranges::lower_bound(blocks_, number, {}, &Block::number);
    blocks_.insert(place, std::move(block));
}

}  // namespace fulmar::cli
