/// Counters of ports: our own types, one counter per port and statistic, labelled `port <device>
/// <statistic>`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace fulmar::layout::counter_type {

inline constexpr std::int32_t kPortDeviceRxPackets = 7100;  ///< as the device counts them
inline constexpr std::int32_t kPortDeviceTxPackets = 7101;
inline constexpr std::int32_t kPortRxPackets = 7102;   ///< delivered to channel endpoints
inline constexpr std::int32_t kPortTxPackets = 7103;   ///< taken from them
inline constexpr std::int32_t kPortRxDropped = 7104;   ///< malformed, bad checksum, or for nobody
inline constexpr std::int32_t kPortTxRejected = 7105;  ///< offered while the device had no room
inline constexpr std::int32_t kPortRxMissed =
    7106;  ///< lost in the device for want of descriptors or buffers
inline constexpr std::int32_t kPortNeighbourMisses = 7107;
inline constexpr std::int32_t kPortFaultsRx = 7108;  ///< injected on purpose
inline constexpr std::int32_t kPortFaultsTx = 7109;
/// 1 while faults are injected; labelled `port <device> fault <spec>`.
inline constexpr std::int32_t kPortFault = 7110;
/// Of ports with a queue each for sender and receiver: packets that one handed to the other.
inline constexpr std::int32_t kPortHandedOver = 7111;
inline constexpr std::int32_t kPortHandOverDropped = 7112;  ///< the other did not take them in time
/// 1 while the device has a link; labelled `port <device> link`.
inline constexpr std::int32_t kPortLink = 7113;
inline constexpr std::int32_t kPortResets = 7114;  ///< that the device has asked for
/// 1 while the device does not let all multicast groups of the port in.
inline constexpr std::int32_t kPortGroupsRefused = 7115;
/// 1 while another machine claims the port's address, and 2 if that one had it first.
inline constexpr std::int32_t kPortAddressConflict = 7116;
/// 1 while the port asks for neighbours, and none but its router has ever answered. 2: that is silent.
inline constexpr std::int32_t kPortArpUnanswered = 7117;
inline constexpr std::int32_t kPortCaptureDropped = 7118;  ///< frames that its capture lacks
/// 1 while a card of the port is removed, or its interface deleted.
inline constexpr std::int32_t kPortDeviceGone = 7120;
inline constexpr std::int32_t kPortLinksUsable = 7121;  ///< of a bond
inline constexpr std::int32_t kPortLinksLost = 7122;
inline constexpr std::int32_t kPortTxErrors = 7130;  ///< packets that the kernel has refused
/// The errno while the kernel keeps refusing a destination's packets, else 0.
inline constexpr std::int32_t kPortSendErrno = 7131;
inline constexpr std::int32_t kPortExceededMtu = 7132;  ///< the path's MTU while that is EMSGSIZE, else 0

}  // namespace fulmar::layout::counter_type

namespace fulmar::layout {

/// Returns the device in a label of the form `port DEVICE STATISTIC`.
[[nodiscard]] inline std::string_view port_of(std::string_view label) {
    const std::size_t begin = label.find(' ');
    const std::size_t end = label.rfind(' ');
    return begin == std::string_view::npos || begin == end ? "" : label.substr(begin + 1, end - begin - 1);
}

}  // namespace fulmar::layout
