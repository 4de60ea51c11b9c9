/// Writes a service's view as JSON, for `fulmar status`, `fulmar top` and `/api/service`.
/// threads: pure functions.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "apps/watch/service/service_view.h"

namespace fulmar::watch {

/// What is not known is null. A row does not repeat a trouble's text, but points to it by its key `problem`.
[[nodiscard]] nlohmann::ordered_json service_json(const ServiceView& view);

}  // namespace fulmar::watch
