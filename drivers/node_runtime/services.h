/// Services by the names that a configuration has for them.
/// threads: start-up's.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "fulmar/cluster_service.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

/// `echo`, `kv`, or the path of a shared object, with settings behind a `?`. An object stays loaded.
/// errors: kGeneric, one line: no such service, or why it cannot be made.
[[nodiscard]] Result<std::unique_ptr<ClusterService>> make_service(const std::string& name);

/// Refuses an unknown name and a missing shared object. It runs no code of the object.
[[nodiscard]] Status check_service(const std::string& name);

/// Returns the names that members compare. An object's folder and its settings may differ between them.
[[nodiscard]] std::vector<std::string> names_of(const std::vector<std::string>& services);

/// Returns false for a built-in service.
[[nodiscard]] bool is_shared_object(const std::string& name);

}  // namespace fulmar::drivers
