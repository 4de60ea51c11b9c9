/// Remembers which of a key's last 65,536 counters have been opened.
/// threads: one owner.  source: the ring of words is that of RFC 6479.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

namespace fulmar::secure {

class ReplayWindow {
  public:
    static constexpr std::uint32_t kLength = 65'536;

    /// Returns false for a counter that was seen, or is too old to tell.
    [[nodiscard]] bool is_fresh(std::uint32_t counter) const {
        return counter > highest_ ||
               (highest_ - counter < kLength && (words_[counter / kBits % kWords] & bit_of(counter)) == 0);
    }

    [[nodiscard]] std::uint32_t highest() const { return highest_; }

    /// Call this only for a fresh counter whose tag was right.
    void add(std::uint32_t counter) {
        if (const std::uint32_t last = highest_ / kBits; counter / kBits > last) {
            const std::uint32_t steps = std::min(counter / kBits - last, kWords);
            for (std::uint32_t step = 1; step <= steps; ++step) {
                words_[(last + step) % kWords] = 0;
            }
        }
        highest_ = std::max(highest_, counter);
        words_[counter / kBits % kWords] |= bit_of(counter);
    }

  private:
    static constexpr std::uint32_t kBits = 64;
    static constexpr std::uint32_t kWords = kLength / kBits + 1;

    [[nodiscard]] static std::uint64_t bit_of(std::uint32_t counter) {
        return std::uint64_t{1} << counter % kBits;
    }

    std::uint32_t highest_ = 0;
    std::array<std::uint64_t, kWords> words_{};
};

}  // namespace fulmar::secure
