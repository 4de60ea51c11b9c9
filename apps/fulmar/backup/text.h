/// How the verbs of `fulmar backup` show places, sizes and lacks.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "backup/catalog.h"

namespace fulmar::cli {

/// Returns `index 7 (TIME)`, or for a plain cluster `position 4096 (TIME)`.
[[nodiscard]] std::string backup_place_text(const backup::Catalog& catalog, const backup::Place& place);
[[nodiscard]] nlohmann::ordered_json backup_place_json(const backup::Place& place);

/// A restore to the backup's end may lack a snapshot, although all files are sound.
struct EndLacks {
    std::vector<std::string> applications;
    std::vector<std::string> errors;  ///< one for each lack that stops a restore
};
[[nodiscard]] EndLacks lacks_at_end(const backup::Catalog& catalog);

}  // namespace fulmar::cli
