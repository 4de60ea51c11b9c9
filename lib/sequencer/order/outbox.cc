#include "sequencer/order/outbox.h"

#include <algorithm>
#include <cstring>
#include <limits>
#include <utility>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/plant.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/output_sum.h"

namespace fulmar::sequencer {
namespace {

/// The offset of the cause in a message's header (batch.h).
constexpr std::size_t kCauseAt = 6;
/// The most messages in a batch, and the largest distance between two of its causes.
constexpr std::uint64_t kRunSpanMax = std::numeric_limits<std::uint16_t>::max();

}  // namespace

std::uint64_t Outbox::add(std::span<const std::byte> bytes, SourceId to, std::uint64_t cause) {
    FULMAR_ASSERT(bytes.size() <= kMessageLengthMax, "the caller has checked the length");
    const std::size_t length = length_in_batch(bytes.size());
    if (stored() == 0 || stored() > mask_ || end_ + length > room_end_) [[unlikely]] {
        make_room(length);
    }
    FULMAR_SIM_ASSERT(stored() < entries_.size(), "there is a free entry");
    FULMAR_SIM_ASSERT(end_ + length <= buffer_.size(), "the message fits in the buffer");
    FULMAR_SIM_ASSERT(stored() == 0 || end_ > entry(oldest_).at || end_ + length < entry(oldest_).at,
        "the message does not reach the oldest one in the ring");
    const std::uint64_t number = next_++;
    added_bytes_ += bytes.size();
    entries_[number & mask_] = {end_, cause, {added_bytes_}};
    // The bytes come last: the compiler has to assume that storing them changes any member.
    std::byte* const place = buffer_.data() + std::exchange(end_, end_ + length);
    base::store_le(place, length - kMessageAlignment, std::uint64_t{0});  // with the padding
    base::store_le(place, 0, bytes.size() | std::uint64_t{to} << kToShift);
    if (!bytes.empty()) {
        base::store_bytes(place + kMessageHeader, bytes.data(), bytes.size());
    }
    return number;
}

void Outbox::mark_as_of_timers(std::uint64_t first) {
    for (std::uint64_t number = std::max(first, first_); number < next_; ++number) {
        entries_[number & mask_].cause |= kTimerBit;
    }
}

bool Outbox::fill(Run& run, std::size_t length_max) {
    std::uint64_t number = run.first + run.count;
    if (number >= next_) {
        return false;
    }
    FULMAR_SIM_ASSERT(run.first >= first_, "no message of the run has been released");
    std::byte* const buffer = buffer_.data();
    const Entry* const entries = entries_.data();
    const std::size_t mask = mask_;
    const std::size_t begin = entry(run.first).at;
    const std::uint64_t cause = entry(run.first).cause;
    const std::uint64_t reach = cause == 0 ? 0 : kRunSpanMax;
    std::size_t run_end = begin + run.length;
    for (const std::uint64_t end = std::min(next_, run.first + kRunSpanMax); number < end; ++number) {
        const Entry& next = entries[number & mask];
        const std::size_t next_end = next.at + length_in_batch(base::load_le<std::uint32_t>(buffer, next.at));
        if (next.at != run_end || next.cause - cause > reach ||
            (next_end - begin > length_max && run_end != begin)) {
            break;
        }
        base::store_le(buffer, run_end + kCauseAt, static_cast<std::uint16_t>(next.cause - cause));
        run_end = next_end;
    }
    FULMAR_SIM_ASSERT(number > run.first, "a run takes at least one message");
    run = {run.first, cause & ~kTimerBit, static_cast<std::uint16_t>(number - run.first), run_end - begin,
        cause >= kTimerBit};
    return number < next_;
}

std::span<const std::byte> Outbox::kept(std::uint64_t first, std::uint16_t count) const {
    if (count == 0 || first < oldest_ || first >= next_ || count > next_ - first) {
        return {};
    }
    const std::size_t begin = entry(first).at;
    const Entry& last = entry(first + count - 1);
    const std::size_t end = last.at + length_in_batch(message_of(last).bytes.size());
    return std::span(buffer_).subspan(begin, end > begin ? end - begin : 0);  // No batch wraps around.
}

bool Outbox::equals(const Run& run, std::span<const std::byte> batch) const {
    if (run.count == 0 || run.first < first_ || run.first >= next_ || run.count > next_ - run.first) {
        return false;
    }
    constexpr int kCauseShift = kCauseAt * 8;
    for (std::uint64_t number = run.first; number < run.first + run.count; ++number) {
        const Entry& own = entry(number);
        const std::byte* const place = buffer_.data() + own.at;
        const std::size_t length = length_in_batch(base::load_le<std::uint32_t>(place, 0));
        if (length > batch.size()) {
            return false;
        }
        // Our header's cause is relative to the batch that this replica formed, which may have other bounds.
        const auto head = base::load_le<std::uint64_t>(batch.data(), 0);
        if ((head ^ base::load_le<std::uint64_t>(place, 0)) << (64 - kCauseShift) != 0 ||
            (own.cause & ~kTimerBit) != (run.cause == 0 ? 0 : run.cause + (head >> kCauseShift)) ||
            std::memcmp(place + kMessageHeader, batch.data() + kMessageHeader, length - kMessageHeader) !=
                0) {
            return false;
        }
        batch = batch.subspan(length);
    }
    return batch.empty();
}

void Outbox::sum_until(std::uint64_t number) const {
    FULMAR_ASSERT(number < next_, "the message has been added");
    std::uint64_t each = std::max(summed_, first_ - 1);
    std::uint32_t total = each < first_ ? released_.sum : entry(each).total.sum;
    while (each < number) {
        const Entry& next = entry(++each);
        const Message message = message_of(next);
        total += output_sum(each, message.bytes, message.to, message.cause);
        next.total.sum = total;
    }
    summed_ = each;
}

void Outbox::restart(std::uint64_t last) {
    oldest_ = first_ = next_ = last + 1;
    summed_ = last;
    released_ = {added_bytes_};
}

void Outbox::renumber(std::uint64_t last) {
    // The entries' places depend on the numbers.
    const Outbox before = *this;
    restart(last);
    for (std::uint64_t number = before.first_; number < before.next_; ++number) {
        const Message message = before.at(number);
        add(message.bytes, message.to, before.entry(number).cause);
    }
}

void Outbox::grow_entries() {
    FULMAR_ASSERT(stored() == entries_.size(), "the entries grow exactly when they are full");
    std::vector<Entry> larger(entries_.size() * 2);
    for (std::uint64_t number = oldest_; number < next_; ++number) {
        larger[number & (larger.size() - 1)] = entry(number);
    }
    entries_ = std::move(larger);
    mask_ = entries_.size() - 1;
}

void Outbox::make_room(std::size_t length) {
    if (stored() > mask_) {
        grow_entries();
    }
    if (stored() == 0) {
        end_ = 0;
    }
    const std::size_t begin = stored() == 0 ? 0 : entry(oldest_).at;
    if (end_ >= begin && buffer_.size() - end_ < length && length < begin) {
        end_ = 0;
    }
    // The ring is never filled completely, so the newest message cannot end where the oldest begins.
    room_end_ = end_ >= begin ? buffer_.size() : begin - 1;
    if (end_ + length > room_end_) {
        grow_buffer(length);
    }
}

void Outbox::grow_buffer(std::size_t length) {
    std::vector<std::byte> larger(std::max((buffer_.size() + length) * 2, std::size_t{4096}));
    end_ = 0;
    for (std::uint64_t number = oldest_; number < next_; ++number) {
        const std::size_t taken = length_in_batch(message_of(entry(number)).bytes.size());
        Entry& moved = entries_[number & mask_];
        std::copy_n(buffer_.data() + moved.at, taken, larger.data() + end_);
        moved.at = std::exchange(end_, end_ + taken);
    }
    buffer_ = std::move(larger);
    room_end_ = buffer_.size();
    FULMAR_ASSERT(end_ + length <= room_end_, "the larger buffer has room for the next message");
}

}  // namespace fulmar::sequencer
