/// Defines the wildcard that a gateway gives in place of an application's name, to write to all applications.
#pragma once

#include <string_view>

namespace fulmar::sequencer {

/// If an OpenFor names this application, the leader answers with the recipient kEverybody.
inline constexpr std::string_view kEveryApplication = "*";

}  // namespace fulmar::sequencer
