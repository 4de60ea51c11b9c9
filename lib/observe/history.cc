#include "observe/history.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <string_view>

#include "base/bytes.h"
#include "layout/history.h"

namespace fulmar::observe {

namespace field = layout::history_field;

History::History(std::span<std::byte> file, base::TakePages take_pages)
    : file_(file), pages_(file, std::move(take_pages)) {
    if (layout::history_capacity(file.size()) == 0 || !pages_.cover(layout::kHistorySlotBytes)) {
        file_ = {};
        return;
    }
    base::store_release(file.data(), field::kMagic, layout::kHistoryMagic);
}

void History::add(std::int32_t type, std::int64_t epoch_ns, std::span<const std::byte> message) {
    if (file_.empty()) {
        return;
    }
    const std::size_t offset = layout::history_offset(file_.size(), newest_ + 1);
    if (!pages_.cover(offset + layout::kHistorySlotBytes)) {
        return;
    }
    std::byte* slot = file_.data() + offset;
    base::store_relaxed(slot, field::kNumber, std::uint64_t{0});
    // SYNC(history.reused): release fence; pairs with the reader's acquire fence.
    std::atomic_thread_fence(std::memory_order_release);
    base::store_relaxed(slot, field::kEpochNs, epoch_ns);
    base::store_relaxed(slot, field::kType, type);
    base::store_relaxed(slot, field::kLength, static_cast<std::int32_t>(message.size()));
    message = message.first(std::min(message.size(), layout::kHistorySlotBytes - field::kMessage));
    std::array<char, layout::kHistorySlotBytes> copy{};
    std::ranges::copy(std::as_bytes(message), std::as_writable_bytes(std::span(copy)).begin());
    // A channel's `gtag` may be a feed's pass, and those who only watch can read this file.
    const std::string_view text(copy.data(), message.size());
    for (std::size_t at = text.find("gtag="); at < text.size(); at = text.find("gtag=", at)) {
        for (at += 5; copy[at] >= '0' && copy[at] <= '9'; ++at) {
            copy[at] = '*';
        }
    }
    for (std::size_t at = 0; at < message.size(); at += sizeof(std::uint64_t)) {
        std::uint64_t word = 0;
        std::memcpy(&word, copy.data() + at, sizeof word);
        base::store_relaxed(slot, field::kMessage + at, word);
    }
    if (newest_ == 0) {
        base::store_relaxed(file_.data(), field::kBegan, epoch_ns);
    }
    // SYNC(history.entry): release; pairs with the reader's acquire.
    base::store_release(slot, field::kNumber, ++newest_);
    // SYNC(history.newest): release; pairs with the reader's acquire.
    base::store_release(file_.data(), field::kNewest, newest_);
}

}  // namespace fulmar::observe
