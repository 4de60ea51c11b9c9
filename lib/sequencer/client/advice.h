/// The commands that a replica's errors advise. A replica knows the members' addresses, and no directory.
/// threads: pure functions.
#pragma once

#include <string>

#include "config/advice.h"
#include "fulmar/sequencer.h"

namespace fulmar::sequencer {

[[nodiscard]] inline std::string advised(const FollowerOptions& options, config::Remedy remedy) {
    remedy.options.insert(remedy.options.end(), {"--members", options.sequencer.members});
    return config::advised(remedy);
}

/// Ends the error of a registered application whose state is lost.
[[nodiscard]] inline std::string advise_retiring(const FollowerOptions& options, const std::string& name) {
    return "; to let the application begin empty instead, run " +
           advised(options, {"sequencer retire", {name}});
}

}  // namespace fulmar::sequencer
