/// The step that comes before every advice to empty a member's directory, which may hold the only copy of
/// some messages.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <string>

namespace fulmar::cluster {

/// `branch` is the position up to which another log has the same messages, or 0 if none is known to.
[[nodiscard]] inline std::string export_first(std::int64_t branch = 0) {
    const std::string position = std::to_string(branch);
    return "first export what only the old `dir` may hold, with `fulmar sequencer log --member-dir DIR" +
           (branch > 0 ? " --after-position " + position : "") +
           "` (without a sequencer: `fulmar cluster log DIR --commands --json" +
           (branch > 0 ? " --from " + position : "") + "`); then ";
}

}  // namespace fulmar::cluster
