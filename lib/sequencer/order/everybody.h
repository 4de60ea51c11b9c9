/// The application name with which a LastingGateway asks to write to everybody.
#pragma once

#include <string_view>

namespace fulmar::sequencer {

/// If an OpenFor names this application, the leader answers with the recipient kEverybody.
inline constexpr std::string_view kEveryApplication = "*";

}  // namespace fulmar::sequencer
