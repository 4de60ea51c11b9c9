/// Phrases that several messages about retention share.
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/printable.h"
#include "config/advice.h"

namespace fulmar::sequencer {

/// Quotes a name and makes it printable, because clients choose names, and messages are shown on terminals.
[[nodiscard]] inline std::string quote(std::string_view name) {
    return "'" + base::printable(name) + "'";
}

[[nodiscard]] inline std::string why_halted(std::string_view name) {
    return "an operator has halted this build of " + quote(name) + ": deploy another one, or run " +
           config::advised({"sequencer continue", {std::string(name)}});
}

[[nodiscard]] inline std::string dispute_advice(std::string_view name) {
    return "decide with " + config::advised({"sequencer continue", {std::string(name)}}) + " or " +
           config::advised({"sequencer halt", {std::string(name)}});
}

}  // namespace fulmar::sequencer
