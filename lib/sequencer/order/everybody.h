/// How a gateway that outlasts its epochs asks to write to everybody.
#pragma once

#include <string_view>

namespace fulmar::sequencer {

/// As the application of an OpenFor, the leader answers it with kEverybody.
inline constexpr std::string_view kEveryApplication = "*";

}  // namespace fulmar::sequencer
