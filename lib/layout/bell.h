/// How our own clients tell the driver's sender that they write to a log which it does not look at any more:
/// one bit for the log, in a word of the CnC file's header. A stock client rings none, and a stock driver
/// hears none.
/// threads: any may ring, the sender answers.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace fulmar::layout {

class Bell {
  public:
    /// Logs whose registration ids are equal modulo kBits share a bit.
    static constexpr std::size_t kBits = 64;
    [[nodiscard]] static constexpr std::size_t bit_of(std::int64_t registration_id) {
        return static_cast<std::uint64_t>(registration_id) % kBits;
    }

    /// A bell that nobody answers.
    Bell() : word_(&sink()) {}
    explicit Bell(std::byte* word) : word_(reinterpret_cast<std::uint64_t*>(word)) {}

    /// After the log's tail was moved.
    void ring(std::int64_t registration_id) const {
        // SYNC(bell.word): release; who answers finds the tail moved.
        std::atomic_ref(*word_).fetch_or(
            std::uint64_t{1} << bit_of(registration_id), std::memory_order_release);
    }
    /// relaxed: answer() orders what follows.
    [[nodiscard]] bool is_rung() const {
        return std::atomic_ref(*word_).load(std::memory_order_relaxed) != 0;
    }
    /// The bits that were rung since the last answer.
    [[nodiscard]] std::uint64_t answer() const {
        const std::atomic_ref word(*word_);
        // SYNC(bell.word): acquire; pairs with ring(). relaxed: an empty word says nothing.
        return word.load(std::memory_order_relaxed) == 0 ? 0 : word.exchange(0, std::memory_order_acquire);
    }

  private:
    static std::uint64_t& sink() {
        static std::uint64_t word = 0;  // every store is atomic; nobody reads it
        return word;
    }

    std::uint64_t* word_;
};

}  // namespace fulmar::layout
