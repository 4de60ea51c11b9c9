/// How the frames of LACP are addressed. They have no VLAN tag, and no switch passes them on.
/// threads: constants.
#pragma once

#include <cstdint>

#include "wire/ethernet.h"

namespace fulmar::wire {

inline constexpr std::uint16_t kEtherTypeSlow = 0x8809;
inline constexpr MacAddress kSlowProtocolsMac{{0x01, 0x80, 0xC2, 0x00, 0x00, 0x02}};

}  // namespace fulmar::wire
