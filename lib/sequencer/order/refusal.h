/// The text that tells a writer why its messages were refused.
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>

#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

/// Returns the text for the field `awaited` of a RefusalReason::kAway. Readers of every release append " is
/// away" to that field, so all of them show the reason. `why` is empty, or a predicate such as "is halted".
[[nodiscard]] inline std::string awaited_with_reason(const std::string& name, const std::string& why) {
    return why.empty() ? name : name + ", which " + why + ",";
}

/// `awaited` names the application that is away, or that needs a snapshot.
[[nodiscard]] inline std::string explain(RefusalReason reason, std::string_view awaited = {}) {
    switch (reason) {
        case RefusalReason::kMalformed: return "its batch is malformed";
        case RefusalReason::kTooLong: return "it is longer than the log takes";
        case RefusalReason::kAway: return std::string(awaited) + " is away";
        case RefusalReason::kLogFull:
            return "the log is full until " + std::string(awaited) + " has a new snapshot";
        case RefusalReason::kShutOut:
            return "an operator has shut this gateway out with `fulmar sequencer limit`";
    }
    return "for a reason that this program does not know";
}

}  // namespace fulmar::sequencer
