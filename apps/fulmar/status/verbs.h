/// The verbs that say whether a service works.
#pragma once

#include "apps/fulmar/command.h"

namespace fulmar::cli {

Run add_status(CLI::App& app);
Run add_report(CLI::App& app);

}  // namespace fulmar::cli
