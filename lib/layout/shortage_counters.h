/// These counters show what a driver has lacked in the last seconds, and are 0 otherwise. A driver makes them
/// at its start, because a full file system has no room for a further counter.
#pragma once

#include <cstdint>
#include <string_view>

namespace fulmar::layout {

namespace counter_type {
/// The length of a log buffer that could not be made, or got no more pages.  units: bytes
inline constexpr std::int32_t kSpaceLacking = 7195;
/// 1 while another driver lacks space, to which this one sends. The label names it, and quotes it.
inline constexpr std::int32_t kPeerLacksSpace = 7196;
/// The port of a control address that has refused a receiver, because it has too many.
inline constexpr std::int32_t kFullControlPort = 7197;
/// The share of recent periods in which a processor quota has paused the driver's process. Only a driver with
/// a thread for its resource agent has it.  units: percent
inline constexpr std::int32_t kThrottled = 7198;
}  // namespace counter_type

/// In the label of kSpaceLacking, the directory of the log buffers follows this.
inline constexpr std::string_view kSpaceLackingLabel = "Length of a buffer that has no space in ";
inline constexpr std::string_view kSpaceRemedy =
    "enlarge that file system (a container's --shm-size) or the memory limit, or free some space";

/// Returns nothing for any other label.
[[nodiscard]] constexpr std::string_view directory_in_label(std::string_view label) {
    return label.starts_with(kSpaceLackingLabel) ? label.substr(kSpaceLackingLabel.size()) : "";
}

}  // namespace fulmar::layout
