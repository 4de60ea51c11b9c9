/// Keeps a writer's outgoing messages, by sequence number, until they are in the order. The messages are
/// stored in batch format (batch.h), so sending needs no copy.
/// threads: single-threaded. The outbox allocates only when it holds more messages or bytes than ever before.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/assert.h"
#include "fulmar/application.h"
#include "sequencer/order/batch.h"

namespace fulmar::sequencer {

class Outbox {
  public:
    struct Message {
        std::span<const std::byte> bytes{};  ///< valid until the next add()
        SourceId to = kEverybody;
        std::uint64_t cause = 0;
    };

    /// Consecutive messages that form a batch.
    struct Run {
        std::uint64_t first = 0;  ///< the first message's sequence number
        std::uint64_t cause = 0;  ///< the first message's cause, which is the lowest
        std::uint16_t count = 0;
        std::size_t length = 0;  ///< in bytes, with headers and padding
        bool is_of_timers = false;
    };

    /// Returns the message's sequence number. The first one after restart(n) is n + 1.
    std::uint64_t add(std::span<const std::byte> bytes, SourceId to, std::uint64_t cause);
    /// Marks the messages from `first` on as sent by timers. Such messages never share a run with other
    /// messages.
    void mark_as_of_timers(std::uint64_t first);
    [[nodiscard]] bool is_of_timer(std::uint64_t number) const {
        return entries_[number & mask_].cause >= kTimerBit;
    }
    /// The oldest sequence number that is kept, and the next one to be assigned. They are equal when the
    /// outbox is empty.
    [[nodiscard]] std::uint64_t first() const { return first_; }
    [[nodiscard]] std::uint64_t next() const { return next_; }
    [[nodiscard]] std::uint64_t size() const { return next_ - first_; }
    [[nodiscard]] std::size_t bytes() const { return added_bytes_ - released_.bytes; }
    /// The message must be in the outbox.
    [[nodiscard]] Message at(std::uint64_t number) const {
        FULMAR_ASSERT(number >= first_ && number < next_, "the message is in the outbox");
        return message_of(entry(number));
    }
    /// Extends the run with the messages after it, and returns true if the run is full. It is full if the
    /// next message would make it longer than `length_max`, is not adjacent in memory, or has a cause too far
    /// from the run's. A message that is longer than `length_max` forms a run of its own.
    [[nodiscard]] bool fill(Run& run, std::size_t length_max);
    /// The run's messages in batch format. They are valid until the next add().
    [[nodiscard]] std::span<const std::byte> messages(const Run& run) const {
        return std::span(buffer_).subspan(run.count == 0 ? 0 : entry(run.first).at, run.length);
    }
    /// True if a batch's messages equal those of the run in bytes, recipients and causes. The batch may be
    /// malformed.
    [[nodiscard]] bool equals(const Run& run, std::span<const std::byte> batch) const;
    /// The running checksum (output_sum.h) up to and including this message. `number` is in the outbox, or is
    /// first() - 1. Only the difference of two sums has a meaning, and only without a release() between them.
    /// The sums are computed lazily, so a replica that sends nothing pays nothing.
    [[nodiscard]] std::uint32_t sum(std::uint64_t number) const {
        if (number > summed_) {
            sum_until(number);
        }
        return number < first_ ? released_.sum : entry(number).total.sum;
    }
    /// Drops the messages up to and including `number`, which are now in the order. kept() still has those
    /// from `keep_from` on.
    void release(std::uint64_t number, std::uint64_t keep_from = UINT64_MAX) {
        const std::uint64_t last = std::min(number, next_ - 1);
        if (last >= first_) {
            released_ = entry(last).total;
            first_ = last + 1;
        }
        oldest_ = std::min(first_, std::max(oldest_, keep_from));
    }
    /// Returns the messages of a batch that was sent, or nothing if one of them is gone. They are valid until
    /// the next add().
    [[nodiscard]] std::span<const std::byte> kept(std::uint64_t first, std::uint16_t count) const;
    /// About how much memory the released messages still take.
    [[nodiscard]] std::size_t kept_bytes() const {
        return oldest_ == first_
                   ? 0
                   : released_.bytes - entry(oldest_).total.bytes + (first_ - oldest_) * sizeof(Entry);
    }
    /// Drops all messages. The next one gets the sequence number `last` + 1.
    void restart(std::uint64_t last);
    /// Renumbers all messages, so that the oldest one gets the sequence number `last` + 1.
    void renumber(std::uint64_t last);

  private:
    /// The bit offset of the recipient in a message's header (batch.h).
    static constexpr int kToShift = 32;

    /// This bit of an entry's cause marks a timer's message. It makes the cause too distant from ordinary
    /// causes to share a run with them.
    static constexpr std::uint64_t kTimerBit = std::uint64_t{1} << 63;

    /// Running totals over all messages up to some point.
    struct Total {
        std::size_t bytes = 0;
        mutable std::uint32_t sum = 0;  // valid up to summed_
    };
    struct Entry {
        std::size_t at = 0;  // the message's offset in buffer_
        std::uint64_t cause = 0;
        Total total;  // the totals up to and including this message
    };
    [[nodiscard]] const Entry& entry(std::uint64_t number) const { return entries_[number & mask_]; }
    [[nodiscard]] Message message_of(const Entry& found) const {
        const auto head = base::load_le<std::uint64_t>(buffer_.data(), found.at);
        return {{buffer_.data() + found.at + kMessageHeader, head & kMessageLengthMax},
            static_cast<SourceId>(head >> kToShift), found.cause & ~kTimerBit};
    }
    [[nodiscard]] std::uint64_t stored() const { return next_ - oldest_; }
    void sum_until(std::uint64_t number) const;
    void grow_entries();
    /// Makes room for one more entry, and for `length` bytes between end_ and room_end_.
    void make_room(std::size_t length);
    void grow_buffer(std::size_t length);

    Total released_;               // the totals of all messages before first_
    std::size_t added_bytes_ = 0;  // the bytes of all messages before next_
    // A ring by sequence number; its size is a power of two.
    std::vector<Entry> entries_ = std::vector<Entry>(64);
    std::vector<std::byte> buffer_;  // a ring; no message wraps around
    std::size_t end_ = 0;            // the end of the newest message
    std::size_t room_end_ = 0;       // the buffer is known to be free from end_ to here
    std::size_t mask_ = entries_.size() - 1;
    std::uint64_t oldest_ = 1;  // the first message whose bytes are there
    std::uint64_t first_ = 1;
    std::uint64_t next_ = 1;
    mutable std::uint64_t summed_ = 0;
};

}  // namespace fulmar::sequencer
