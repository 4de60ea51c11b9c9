/// The live page of a member of `fulmar dev`. It has the routes of a member's own page, and `/api/messages`.
/// Only this tool has that route, because it shows what users have sent (lib/decisions/0145).
/// threads: call these on the main thread. The messages are read on a thread of the server.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/fulmar/start/dev_folder.h"
#include "drivers/status_server/status_server.h"
#include "fulmar/result.h"

namespace fulmar::cli {

struct DevPageOptions {
    std::vector<std::string> schemas{};  ///< paths, which are read again for each request
    std::string token{};                 ///< empty until the folder gives its own
};

/// The token comes from the variable that a member's own page obeys.
/// errors: a schema or the token's file cannot be read.
[[nodiscard]] Result<DevPageOptions> read_page_options(const std::vector<std::string>& schemas);

/// The member runs.  errors: as watch::serve_pages().
[[nodiscard]] Result<std::unique_ptr<drivers::StatusServer>> serve_dev_page(
    const DevFolder& folder, int member, const DevPageOptions& options);

}  // namespace fulmar::cli
