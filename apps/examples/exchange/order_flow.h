/// Orders and cancels at random from a seed, at prices so near to each other that many trade.
/// threads: one. The same seed and the same accepted orders give the same flow.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "base/prng.h"
#include "fulmar/sbe/encoder.h"
#include "messages.h"

namespace exchange {

class OrderFlow {
  public:
    explicit OrderFlow(std::uint64_t seed) : random_(seed) {}

    /// A NewOrder or a CancelOrder, good until the next call.
    [[nodiscard]] std::span<const std::byte> next();
    /// A NewOrder at a price that no order of this flow trades with.
    [[nodiscard]] std::span<const std::byte> next_resting();
    [[nodiscard]] std::span<const std::byte> cancel(std::uint64_t order);
    /// One that may be cancelled from now on.
    void accepted(std::uint64_t order) { recent_[accepted_++ % recent_.size()] = order; }

  private:
    [[nodiscard]] std::uint32_t between(std::uint32_t low, std::uint32_t high) {
        return static_cast<std::uint32_t>(random_.between(low, high));
    }

    fulmar::base::Prng random_;
    std::array<std::uint64_t, 256> recent_{};
    std::uint64_t accepted_ = 0;
    std::array<std::byte, sbe::encoded_length<NewOrder>> buffer_;
};

}  // namespace exchange
