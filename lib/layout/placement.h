/// Says how fast a party can be: its way to the network, its core, and whether it spins. Each party shows
/// that in a counter on its driver, and tells its leader the same number.
/// threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace fulmar::layout {

namespace counter_type {
/// Its value is Placement::encoded(). Its label is kPlacementLabel, then a word such as `member`, a space and
/// a name.
inline constexpr std::int32_t kPlacement = 7570;
}  // namespace counter_type
inline constexpr std::string_view kPlacementLabel = "Placement: ";

struct Placement {
    /// The slowest comes first.
    enum class Network : std::uint8_t {
        kSockets,
        kThroughKernel,  ///< a DPDK port that the kernel serves: af_packet or tap
        kBypass,
    };

    Network network = Network::kSockets;
    bool spins = false;
    bool shares_core = false;
    std::int32_t cpu = -1;  ///< -1: it is not pinned

    [[nodiscard]] constexpr std::int32_t encoded() const {
        return kKnown | static_cast<std::int32_t>(network) | (spins ? kSpins : 0) |
               (shares_core ? kSharesCore : 0) | (cpu + 1) << kCpuShift;
    }
    /// Returns nothing for 0, which is what an older party leaves, and for a value that no party writes.
    [[nodiscard]] static constexpr std::optional<Placement> decode(std::int64_t value) {
        const auto way = static_cast<Network>(value & kNetworkBits);
        if (value < 0 || value > INT32_MAX || (value & kKnown) == 0 || way > Network::kBypass) {
            return std::nullopt;
        }
        return Placement{way, (value & kSpins) != 0, (value & kSharesCore) != 0,
            static_cast<std::int32_t>(value >> kCpuShift) - 1};
    }

  private:
    static constexpr std::int32_t kNetworkBits = 0x03;
    static constexpr std::int32_t kSpins = 0x04;
    static constexpr std::int32_t kSharesCore = 0x08;
    static constexpr std::int32_t kKnown = 0x80;
    static constexpr int kCpuShift = 8;
};

}  // namespace fulmar::layout
