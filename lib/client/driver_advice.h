/// Says how to start a driver that is missing.
/// threads: any.
#pragma once

#include <string>
#include <string_view>

#include "port/memory_map.h"

namespace fulmar::client {

/// A member leaves this file in its driver's directory.
inline constexpr std::string_view kMembersFileName = "member-errors.dat";

/// A fulmard in the directory of a member's or an archive's own driver would keep that program from starting.
[[nodiscard]] inline std::string how_to_start_driver(port::MemoryMap& memory, const std::string& dir) {
    if (memory.exists(dir + "/" + std::string(kMembersFileName))) {
        return "start the fulmar-node that has this driver-dir";
    }
    return "start the fulmar-node or fulmar-archive that runs it, or if there is none: fulmard --dir " + dir;
}

}  // namespace fulmar::client
