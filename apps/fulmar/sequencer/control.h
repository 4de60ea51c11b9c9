/// Lets other verbs give a command to a sequencer.
#pragma once

#include "apps/fulmar/cluster/member_options.h"
#include "apps/fulmar/cluster/status_source.h"

namespace fulmar::cli {

/// Uses a member's directory unless the operator logs in.  errors: why the command was not carried out.
[[nodiscard]] CallResult<sequencer::ControlOutcome> give_sequencer_command(
    const Common& common, const MemberLogin& login, const sequencer::ControlCommand& command);

}  // namespace fulmar::cli
