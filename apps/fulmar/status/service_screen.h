/// Makes the text that `fulmar status` shows: the verdict, the cluster, and its members, applications and
/// backups.
/// threads: pure functions.
#pragma once

#include <string>
#include <vector>

#include "apps/fulmar/status/service_watch.h"
#include "apps/fulmar/table.h"

namespace fulmar::cli {

/// Only the screen's width and colours count.
[[nodiscard]] std::vector<std::string> service_lines(const ServiceView& view, const Screen& screen);

}  // namespace fulmar::cli
