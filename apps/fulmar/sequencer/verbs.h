/// The verbs of `fulmar sequencer` that have a file of their own.
#pragma once

#include "apps/fulmar/command.h"

namespace fulmar::cli {

Run add_sequencer_continue(CLI::App& sequencer);
Run add_sequencer_halt(CLI::App& sequencer);
Run add_sequencer_limit(CLI::App& sequencer);
Run add_sequencer_log(CLI::App& sequencer);
Run add_sequencer_promote(CLI::App& sequencer);
Run add_sequencer_retire(CLI::App& sequencer);
Run add_sequencer_skip(CLI::App& sequencer);
Run add_sequencer_snapshot(CLI::App& sequencer);
Run add_sequencer_status(CLI::App& sequencer);
Run add_sequencer_switch(CLI::App& sequencer);
Run add_sequencer_tape(CLI::App& sequencer);

}  // namespace fulmar::cli
