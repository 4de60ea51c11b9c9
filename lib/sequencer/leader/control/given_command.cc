#include "sequencer/leader/control/given_command.h"

namespace fulmar::sequencer {
namespace {

/// Returns what an operator types after `fulmar sequencer`.
std::string typed_words(const ControlCommand& command) {
    const auto word = [](const std::string& text) {
        return text.empty() ? "" : " " + cluster::record_word(text);
    };
    const std::string name = word(command.name);
    const std::string index = std::to_string(command.index);
    switch (command.verb) {
        case ControlVerb::kHalt: return "halt" + name;
        case ControlVerb::kPromote: return "promote" + name + word(command.replica);
        case ControlVerb::kSnapshot: return "snapshot" + name + word(command.replica);
        case ControlVerb::kContinue: return "continue" + name;
        case ControlVerb::kRetire: return "retire" + name + (command.gives_up_state ? " --give-up" : "");
        case ControlVerb::kDropSnapshot:
            return "snapshot" + name + (command.drops_earlier ? " --free-log" : " --drop " + index);
        case ControlVerb::kSwitch: return "switch" + name + " --to " + std::to_string(command.version);
        case ControlVerb::kCancelSwitch: return "switch" + name + " --cancel";
        case ControlVerb::kSkip: return "skip" + name + " " + index;
        case ControlVerb::kLimit:
            return "limit" + name +
                   (command.rate == kNoLimit ? " --remove" : " --rate " + std::to_string(command.rate)) +
                   (command.application.empty() ? "" : " --to" + word(command.application));
        case ControlVerb::kPlanSwitch:
        case ControlVerb::kPlanChecks: break;  // They append nothing.
    }
    return "";
}

}  // namespace

cluster::CommandRecord GivenCommand::record() const {
    return {author, "sequencer " + typed_words(command), command.name};
}

}  // namespace fulmar::sequencer
