/// The counters of raw channels.
#pragma once

#include <cstdint>

namespace fulmar::layout::counter_type {

// These three have the key of a stream.
inline constexpr std::int32_t kRawOverruns = 7700;  ///< datagrams that found a subscription's ring full
/// Datagrams that were too long for a subscription, or messages that a publication could not send.
inline constexpr std::int32_t kRawDropped = 7701;
/// Packets that a subscription's socket or port has dropped. A NIC counts those of all its addresses.
inline constexpr std::int32_t kRawMissed = 7705;

// A driver has one of each of these. It holds a UDP port for some seconds after the event, and else 0.
inline constexpr std::int32_t kRawOverrunPort = 7702;
inline constexpr std::int32_t kRawDroppedPort = 7703;
inline constexpr std::int32_t kRawMissedPort = 7706;
inline constexpr std::int32_t kRawDamagedPort = 7707;
/// A subscription without `raw` gets datagrams there, and none has been a frame.
inline constexpr std::int32_t kForeignPort = 7704;

}  // namespace fulmar::layout::counter_type
