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
[[nodiscard]] std::string backup_size_text(std::uint64_t length);

/// What a restore to the backup's end would lack. Sound files are not enough, since a snapshot that is needed
/// may not be among them.
struct EndLacks {
    std::vector<std::string> applications;
    std::vector<std::string> errors;  ///< one for each lack that stops a restore
};
[[nodiscard]] EndLacks lacks_at_end(const backup::Catalog& catalog);

}  // namespace fulmar::cli
