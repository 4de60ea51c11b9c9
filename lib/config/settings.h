/// Words that the settings of several programs share: who runs agents, and what a thread without work does.
/// threads: values.
#pragma once

#include <cstdint>

namespace fulmar::config {

/// kAuto: dedicated where there are cores to spare, else shared. kInvoker: no thread, the owner polls.
enum class ThreadingMode : std::uint8_t { kAuto, kDedicated, kSharedNetwork, kShared, kInvoker };

enum class IdleStrategy : std::uint8_t {
    kBackoff,  ///< spin, then yield, then sleep ever longer
    kYield,
    kSpin,  ///< with a pause instruction
    kNoOp,
    kSleep,
    kWake,  ///< sleep until there is work
    kAuto,  ///< of a driver's thread: spin on a core of its own, else wake
};

}  // namespace fulmar::config
