/// `fulmar init` writes the folder from which a cluster is deployed, and `fulmar site` changes it.
#pragma once

#include "apps/fulmar/command.h"

namespace fulmar::cli {

Run add_init(CLI::App& app);
Run add_site(CLI::App& app);

}  // namespace fulmar::cli
