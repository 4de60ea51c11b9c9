/// Tells an image's late packets from its lost ones, and learns how long a gap is worth waiting for
/// (lib/decisions/0126).
/// threads: the receiver agent.  bounds: kRepairsMax repairs are remembered.
/// source: RFC 8985 for the wait, RFC 3708 for the proof by a second copy.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "fulmar/time.h"

namespace fulmar::transport {

class Reordering {
  public:
    static constexpr std::size_t kRepairsMax = 64;

    /// How long a new gap waits for its first NAK. It is 0 on a path that keeps the order.
    [[nodiscard]] Duration gap_timeout() const { return gap_timeout_; }
    /// The gap timeout stays below `longest` from now on.
    void limit_to(Duration longest);

    /// A packet that cannot be a repair has filled a gap of that age.
    void on_late(Duration age);
    /// [begin, end) has filled a gap of that age, after one NAK. A second copy would show that nothing was
    /// lost.
    void on_repair(std::int64_t begin, std::int64_t end, Duration age);
    /// [begin, end) has arrived again. Returns how many bytes of it were taken for lost.
    [[nodiscard]] std::int64_t on_duplicate(std::int64_t begin, std::int64_t end);

  private:
    struct Repair {
        std::int64_t begin = 0;
        std::int64_t end = 0;
        Duration age;
    };

    void fade();

    Duration gap_timeout_;
    Duration longest_;
    std::size_t next_ = 0;
    std::array<Repair, kRepairsMax> repairs_{};
};

}  // namespace fulmar::transport
