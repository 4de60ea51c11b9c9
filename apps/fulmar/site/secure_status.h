/// `fulmar secure status`: what the secure-dirs in a folder say, as their drivers would read them.
/// threads: one; blocks on files.
#pragma once

#include <optional>

#include "apps/fulmar/site/outcome.h"

namespace fulmar::cli {

/// Returns the exit status, which is a failure if a driver that is not denied could not start.
int show_secure_status(
    const FolderOptions& options, const site::Keyring& keyring, std::optional<layout::LinkMode> round);

}  // namespace fulmar::cli
