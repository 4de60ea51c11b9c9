/// The commands that a replica's errors advise. A replica knows no member's directory. It does not advise
/// `--members`, because that needs an admin's login.
/// threads: pure functions.
#pragma once

#include <string>

#include "config/advice.h"

namespace fulmar::sequencer {

[[nodiscard]] inline std::string advise(const config::Remedy& remedy) {
    return config::advised(remedy, config::kSomeDirectory) + " on a member's machine";
}

/// Ends the error of a registered application whose state is lost.
[[nodiscard]] inline std::string advise_retiring(const std::string& name) {
    return "; to let the application begin empty instead, run " + advise({"sequencer retire", {name}});
}

}  // namespace fulmar::sequencer
