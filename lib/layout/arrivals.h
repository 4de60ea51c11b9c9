/// Tells a reader of thousands of logs which of them have new frames.
///
/// The reader marks a log as resting when it stops polling it. The log's writer clears that mark with its
/// next frame, and posts the log's id in the header of the CnC file. Only the last few posts are kept there,
/// so a reader that has missed one polls all its logs once. Aeron's clients and drivers never post.
/// threads: any may post, and each reader has its own Reader.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "base/bytes.h"

namespace fulmar::layout {

class Arrivals {
  public:
    static constexpr std::size_t kSlots = 4;
    /// The number of posts is followed by the slots, each a word of 8 bytes.
    static constexpr std::size_t kBytes = (1 + kSlots) * sizeof(std::uint64_t);

    /// Posts to it are dropped.
    Arrivals() = default;
    explicit Arrivals(std::byte* words) : words_(words) {}

    [[nodiscard]] bool valid() const { return words_ != nullptr; }

    /// Call this after the frame is in the log.
    void post(std::int64_t log_id) const {
        if (!valid()) {
            return;
        }
        const auto count = base::atomic_at<std::uint64_t>(words_, 0);
        // SYNC(arrivals.count): release; pairs with the acquire in Reader::read, which then sees the frame.
        const std::uint64_t number = count.fetch_add(1, std::memory_order_release) + 1;
        // relaxed: the slot names its post, and the count orders the frame.
        base::store_relaxed(words_, slot_of(number), word_of(number, log_id));
    }

    class Reader {
      public:
        /// `arrivals` must be valid.
        explicit Reader(const Arrivals& arrivals) : words_(arrivals.words_) {}

        /// Calls found(log_id) for each post since the last call. Returns false if it has missed one.
        template <class Found>
        [[nodiscard]] bool read(Found&& found) {
            // SYNC(arrivals.count): acquire; pairs with the release in post().
            const auto count = base::load_acquire<std::uint64_t>(words_, 0);
            bool is_complete = count - seen_ <= kSlots;
            for (seen_ = is_complete ? seen_ : count - kSlots; seen_ != count;) {
                const auto word = base::load_relaxed<std::uint64_t>(words_, slot_of(++seen_));
                const auto log_id = static_cast<std::int64_t>(word & kIdMask);
                if (word == word_of(seen_, log_id)) {
                    found(log_id);
                } else {
                    is_complete = false;  // The slot is not written yet, or holds a later post.
                }
            }
            return is_complete;
        }

      private:
        const std::byte* words_;
        std::uint64_t seen_ = 0;
    };

  private:
    /// A slot holds the low bits of its post's number above the id. A driver counts its ids up from 0.
    static constexpr int kIdBits = 48;
    static constexpr std::uint64_t kIdMask = (std::uint64_t{1} << kIdBits) - 1;

    [[nodiscard]] static std::size_t slot_of(std::uint64_t number) {
        return (1 + number % kSlots) * sizeof(std::uint64_t);
    }
    [[nodiscard]] static std::uint64_t word_of(std::uint64_t number, std::int64_t log_id) {
        return number << kIdBits | (static_cast<std::uint64_t>(log_id) & kIdMask);
    }

    std::byte* words_ = nullptr;
};

}  // namespace fulmar::layout
