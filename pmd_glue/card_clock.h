/// Turns the stamps that a card puts on received frames into the wall clock's time. DPDK says neither their
/// unit nor their origin, so both are measured.
/// threads: compare() by the one that makes the device's control calls; received_at() by any, without waiting.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

struct rte_mbuf;

namespace fulmar::pmd_glue {

class CardClock {
  public:
    /// Returns null if the card's clock cannot be read. `is_wall_clock`: the stamps need no conversion.
    [[nodiscard]] static std::unique_ptr<CardClock> open(std::uint16_t port_id, bool is_wall_clock);

    /// Returns which clock stamps the frames.
    [[nodiscard]] std::string_view name() const { return is_wall_clock_ ? "kernel" : "card"; }
    /// Reads the card's clock beside the machine's. Times are known from the second call on.
    void compare();
    /// 0: it is not known.  units: ns since 1970
    [[nodiscard]] std::int64_t received_at(const rte_mbuf& buffer) const;

  private:
    struct Reading {
        std::uint64_t ticks = 0;
        std::int64_t wall_ns = 0;
        std::int64_t steady_ns = 0;  ///< for the rate, which a step of the wall clock must not change
    };
    struct Scale {
        std::atomic<std::uint64_t> ticks{0};
        std::atomic<std::int64_t> wall_ns{0};
        std::atomic<double> ns_per_tick{0};
    };

    CardClock(std::uint16_t port_id, bool is_wall_clock) : port_id_(port_id), is_wall_clock_(is_wall_clock) {}
    [[nodiscard]] std::optional<Reading> read() const;

    const std::uint16_t port_id_;
    const bool is_wall_clock_;
    int field_ = 0;
    std::uint64_t flag_ = 0;
    std::optional<Reading> last_;
    std::array<Scale, 2> scales_;  ///< Readers have one while the other is written.
    std::atomic<std::size_t> version_{0};
};

}  // namespace fulmar::pmd_glue
