/// The verbs of a developer's first minutes.
#pragma once

#include "apps/fulmar/command.h"

namespace fulmar::cli {

Run add_new(CLI::App& app);
Run add_dev(CLI::App& app);
Run add_send(CLI::App& app);

}  // namespace fulmar::cli
