/// What a writer has to bring into the order: its messages by their numbers, kept until the order has them.
/// They lie in memory as a batch has them (batch.h), so that sending some takes no copy.
/// threads: one owner. Takes no memory for a message once it has held as many bytes before.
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
        std::span<const std::byte> bytes{};  ///< good until the next add()
        SourceId to = kEverybody;
        std::uint64_t cause = 0;
    };

    /// Messages that follow each other and make a batch.
    struct Run {
        std::uint64_t first = 0;  ///< number
        std::uint64_t cause = 0;  ///< of the first one, and so the lowest
        std::uint16_t count = 0;
        std::size_t length = 0;  ///< as they lie in memory.  units: bytes
    };

    /// sums: whether it adds its messages up, as replicas need it.
    explicit Outbox(bool sums = true) : sums_(sums) {}

    /// Returns its number: the first after restart(n) is n + 1.
    std::uint64_t add(std::span<const std::byte> bytes, SourceId to, std::uint64_t cause);
    /// The oldest that is kept, and the number that the next one gets: equal when there are none.
    [[nodiscard]] std::uint64_t first() const { return first_; }
    [[nodiscard]] std::uint64_t next() const { return next_; }
    [[nodiscard]] std::uint64_t size() const { return next_ - first_; }
    [[nodiscard]] std::size_t bytes() const { return added_.bytes - released_.bytes; }
    /// One that is kept.
    [[nodiscard]] Message at(std::uint64_t number) const {
        FULMAR_ASSERT(number >= first_ && number < next_, "a message that is kept");
        const Entry& found = entry(number);
        const auto head = base::load_le<std::uint64_t>(buffer_.data(), found.at);
        return {{buffer_.data() + found.at + kMessageHeader, head & kMessageLengthMax},
            static_cast<SourceId>(head >> kToShift), found.cause};
    }
    /// Takes the messages behind the run into it. True: it is full, as the next one would make it longer than
    /// this, or lies elsewhere, or has a cause that is too far from the first one's. A message that is longer
    /// than that makes a run alone.
    [[nodiscard]] bool fill(Run& run, std::size_t length_max);
    /// As a batch has them. Good until the next add().
    [[nodiscard]] std::span<const std::byte> messages(const Run& run) const {
        return std::span(buffer_).subspan(run.count == 0 ? 0 : entry(run.first).at, run.length);
    }
    /// Whether a batch's messages are exactly those of the run: bytes, recipients and causes. The batch need
    /// not have been checked.
    [[nodiscard]] bool equals(const Run& run, std::span<const std::byte> batch) const;
    /// What all messages up to this one add up to (output_sum.h); one that is kept, or the one before those.
    /// Only differences mean anything.
    [[nodiscard]] std::uint32_t sum(std::uint64_t number) const {
        return number < first_ ? released_.sum : entry(number).total.sum;
    }
    /// The order has all up to this number.
    void release(std::uint64_t number) {
        const std::uint64_t last = std::min(number, next_ - 1);
        if (last >= first_) {
            released_ = entry(last).total;
            first_ = last + 1;
        }
    }
    /// Forgets everything; `last` is the last number that was used.
    void restart(std::uint64_t last);

  private:
    /// A message's header has its recipient this many bits up (batch.h).
    static constexpr int kToShift = 32;

    /// What all messages up to some point add up to.
    struct Total {
        std::size_t bytes = 0;
        std::uint32_t sum = 0;
    };
    struct Entry {
        std::size_t at = 0;  // in buffer_
        std::uint64_t cause = 0;
        Total total;  // with this one
    };
    [[nodiscard]] const Entry& entry(std::uint64_t number) const { return entries_[number & mask_]; }
    void grow_entries();
    /// Makes room for one more entry, and for so many bytes between end_ and room_end_.
    void make_room(std::size_t length);
    void grow_buffer(std::size_t length);

    bool sums_;
    Total released_;                                       // before first_
    Total added_;                                          // before next_
    std::vector<Entry> entries_ = std::vector<Entry>(64);  // by number; a power of two
    std::vector<std::byte> buffer_;                        // a ring of whole messages
    std::size_t end_ = 0;                                  // behind the newest
    std::size_t room_end_ = 0;                             // the buffer is known to be free from end_ to here
    std::size_t mask_ = entries_.size() - 1;
    std::uint64_t first_ = 1;
    std::uint64_t next_ = 1;
};

}  // namespace fulmar::sequencer
