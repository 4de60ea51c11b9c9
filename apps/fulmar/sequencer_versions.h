/// Shows an application's versions and skips in `fulmar sequencer status`.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>

#include "apps/fulmar/sequencer_view.h"

namespace fulmar::cli {

[[nodiscard]] nlohmann::ordered_json versions_json(const VersionStatus& versions);
void print_versions(const VersionStatus& versions);
/// Adds what is wrong and what helps. `command` words a verb for the application, with a last argument.
void advise_on_versions(const std::string& name, const VersionStatus& versions,
    const std::function<std::string(std::string_view verb, std::string_view last)>& command,
    std::vector<std::string>& lines);

}  // namespace fulmar::cli
