/// The names under which monitoring systems know the counters of drivers, archives, clusters and sequencers.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace fulmar::metrics {

/// Samples that measure the same thing, and are told apart by their labels.
struct Family {
    enum class Kind : std::uint8_t { kCounter, kGauge };
    /// Which labels tell the samples of a family apart.
    enum class By : std::uint8_t {
        kNothing,
        kStream,
        kPort,
        kArchive,
        kRecording,
        kCluster,
        kMember,
        kProcess,
        kClient,
        kChannel,
        kCounter,  ///< type, id and text of a counter that has no family of its own
    };

    std::string_view name;
    std::string_view help;
    Kind kind = Kind::kGauge;
    By by = By::kNothing;
    double unit = 1;           ///< what a value is multiplied by
    std::string_view agent{};  ///< label `agent`, which the same samples of other agents have, too
};

/// key: of the counter, which tells the counters of type 0 apart.
[[nodiscard]] const Family& family_of(std::int32_t type_id, std::span<const std::byte> key);

}  // namespace fulmar::metrics
