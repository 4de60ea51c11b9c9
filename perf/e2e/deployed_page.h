/// The page of a deployed cluster's measurement. It has no scripts, and loads nothing.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace fulmar::perf {

/// `results` is what run_deployed() writes into results.json.
[[nodiscard]] std::string deployed_page(const nlohmann::ordered_json& results);

}  // namespace fulmar::perf
