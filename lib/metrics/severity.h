/// How much attention a stream, a member, a recording or an application needs.
#pragma once

#include <cstdint>

namespace fulmar::metrics {

enum class Severity : std::uint8_t {
    kNone,
    kNotice,    ///< It may be intended, like a server that has no client yet.
    kWarning,   ///< Messages are late, or a setting looks wrong.
    kCritical,  ///< Something stands still or is gone.
};

}  // namespace fulmar::metrics
