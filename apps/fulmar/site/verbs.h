/// `fulmar init` writes the folder from which a cluster is deployed, and `fulmar site` and `fulmar secure`
/// change it.
#pragma once

#include "apps/fulmar/command.h"

namespace fulmar::cli {

Run add_init(CLI::App& app);
Run add_site(CLI::App& app);
Run add_secure(CLI::App& app);

}  // namespace fulmar::cli
