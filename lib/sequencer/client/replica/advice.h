/// The commands that a replica's errors advise. A replica knows no member's directory. On a member's
/// machine the tool finds it by `--members`, and needs no login then.
/// threads: pure functions.
#pragma once

#include <string>

#include "config/advice.h"

namespace fulmar::sequencer {

/// Only the `sequencer` verbs take `members`.
[[nodiscard]] inline std::string advise(config::Remedy remedy, const std::string& members = {}) {
    if (!members.empty()) {
        remedy.options.insert(remedy.options.end(), {"--members", members});
    }
    return config::advised(remedy, config::kSomeDirectory) + " on a member's machine";
}

/// Ends the error of a registered application whose state is lost.
[[nodiscard]] inline std::string advise_retiring(const std::string& name, const std::string& members) {
    return "; to let the application begin empty instead, run " +
           advise({"sequencer retire", {name}}, members);
}

}  // namespace fulmar::sequencer
