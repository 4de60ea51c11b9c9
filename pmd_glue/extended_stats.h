/// What a device counts besides the usual totals, as far as it tells of something that went wrong.
/// threads: made and read() by the one that makes the device's control calls; values may be read by any.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace fulmar::pmd_glue {

/// Of all that a device counts: `rx_length_errors` and the like. Some have hundreds of counts.
[[nodiscard]] bool tells_of_trouble(std::string_view name);

class ExtendedStats {
  public:
    static constexpr std::size_t kMax = 16;

    explicit ExtendedStats(std::uint16_t port_id);

    /// Asks the device.
    void read();

    [[nodiscard]] std::size_t size() const { return chosen_.size(); }
    [[nodiscard]] std::string_view name(std::size_t index) const { return chosen_[index].name; }
    /// As of the last read().
    [[nodiscard]] std::uint64_t value(std::size_t index) const {
        return values_[index].load(std::memory_order_relaxed);  // relaxed: a statistic
    }

  private:
    struct Count {
        std::uint64_t id = 0;  ///< the device's
        std::string name;
    };

    [[nodiscard]] static std::vector<Count> choose(std::uint16_t port_id);

    const std::uint16_t port_id_;
    const std::vector<Count> chosen_;
    std::array<std::atomic<std::uint64_t>, kMax> values_{};
};

}  // namespace fulmar::pmd_glue
