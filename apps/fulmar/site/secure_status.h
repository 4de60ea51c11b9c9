/// `fulmar secure status`: what the secure-dirs in a folder say, as their drivers would read them.
/// threads: one; blocks on files.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/site/outcome.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::cli {

/// Returns the exit status, which is a failure if a driver that is not denied could not start, or if a denial
/// is missing from some folders.
int show_secure_status(
    const FolderOptions& options, const site::Keyring& keyring, std::optional<layout::LinkMode> round);

/// Returns a line for each certificate that is due for renewal: the tool's own, and all of the site whose
/// cluster file this is. The file may be null.
[[nodiscard]] std::vector<std::string> expiry_warnings(const drivers::ClusterFile* file);

}  // namespace fulmar::cli
