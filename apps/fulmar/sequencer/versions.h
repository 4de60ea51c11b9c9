/// Shows an application's versions and skips in `fulmar sequencer status`.
#pragma once

#include <nlohmann/json.hpp>

#include "apps/fulmar/sequencer/view.h"

namespace fulmar::cli {

[[nodiscard]] nlohmann::ordered_json versions_json(const VersionStatus& versions);
void print_versions(const VersionStatus& versions);

}  // namespace fulmar::cli
