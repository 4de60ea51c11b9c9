// fulmar sequencer: the one order of messages, as its members publish it.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "apps/fulmar/command.h"
#include "apps/fulmar/sequencer/verbs.h"

namespace fulmar::cli {

Run add_sequencer(CLI::App& app) {
    auto* sequencer = app.add_subcommand(
        "sequencer", "read a sequencer's order, show its status, and control its applications");
    sequencer->require_subcommand(1);
    const std::vector<std::pair<std::string, Run>> verbs{{"log", add_sequencer_log(*sequencer)},
        {"status", add_sequencer_status(*sequencer)}, {"continue", add_sequencer_continue(*sequencer)},
        {"halt", add_sequencer_halt(*sequencer)}, {"limit", add_sequencer_limit(*sequencer)},
        {"promote", add_sequencer_promote(*sequencer)}, {"retire", add_sequencer_retire(*sequencer)},
        {"snapshot", add_sequencer_snapshot(*sequencer)}, {"skip", add_sequencer_skip(*sequencer)},
        {"switch", add_sequencer_switch(*sequencer)}, {"tape", add_sequencer_tape(*sequencer)}};
    return [sequencer, verbs] {
        const auto chosen = std::ranges::find_if(
            verbs, [&](const auto& verb) { return sequencer->got_subcommand(verb.first); });
        return chosen->second();
    };
}

}  // namespace fulmar::cli
