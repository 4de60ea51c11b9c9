/// Writes the output of `fulmar status` as JSON.
/// threads: pure functions.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "apps/fulmar/status/service_watch.h"

namespace fulmar::cli {

/// Returns the keys `verdict`, `cluster`, `members`, `applications` and `backups`. What is not known is null.
[[nodiscard]] nlohmann::ordered_json service_json(const ServiceView& view);

}  // namespace fulmar::cli
