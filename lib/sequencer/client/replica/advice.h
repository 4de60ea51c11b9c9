/// Formats the `fulmar` commands that a replica's error messages recommend to the operator. The commands name
/// the cluster with `--members`, because a replica knows no member's directory. On a member's machine the
/// tool uses that option to find the member's directory, and then needs no login.
/// threads: pure functions.
#pragma once

#include <string>

#include "config/advice.h"
#include "sequencer/application/ending.h"

namespace fulmar::sequencer {

/// Returns the command as text. Pass `members` only for the `sequencer` verbs, since no others take that
/// option.
[[nodiscard]] inline std::string advise(config::Remedy remedy, const std::string& members = {}) {
    if (!members.empty()) {
        remedy.options.insert(remedy.options.end(), {"--members", members});
    }
    return config::advised(remedy, config::kSomeDirectory) + " on a member's machine";
}

/// A new application would begin in the middle of the order. The members have the log after `oldest`.
[[nodiscard]] inline Ending without_first_index(const std::string& name, std::uint64_t oldest) {
    return {EndReason::kLogPurged,
        "'" + name + "' is new, and would miss the messages up to index " + std::to_string(oldest) +
            ", which the members have removed: begin with `--start now` or `--start oldest`, or set "
            "FollowerOptions::start; see \"New applications\" in CHANGELOG.md"};
}

/// Returns the advice to append to the error of a registered application whose state is lost.
[[nodiscard]] inline std::string advise_retiring(const std::string& name, const std::string& members) {
    return "; to let the application begin empty instead, run " +
           advise({"sequencer retire", {name}}, members);
}

}  // namespace fulmar::sequencer
