/// Runs the processes of `fulmar dev`: a driver, the members, and two replicas of each program. It prints the
/// replicas' output, restarts each process that ends, and serves the members' live pages.
/// threads: the main thread.
#pragma once

#include <memory>
#include <vector>

#include "apps/fulmar/start/dev_folder.h"
#include "apps/fulmar/start/dev_page.h"
#include "apps/fulmar/start/program.h"
#include "fulmar/result.h"

namespace fulmar::cli {

/// Returns after a signal, when it has ended all processes.  errors: the cluster cannot start.
[[nodiscard]] Status run_dev_cluster(std::unique_ptr<DevFolder> folder, const std::vector<Program>& programs,
    const DevPageOptions& page, bool is_json);

}  // namespace fulmar::cli
