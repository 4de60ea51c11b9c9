/// How an Access is kept in a file's owner, mode and access list.
/// threads: one; blocks.  errors: kGeneric, one line.
#pragma once

#include <string>
#include <sys/stat.h>

#include "apps/fulmar/site/deploy/service.h"

namespace fulmar::site {

struct Permissions {
    uid_t user = 0;
    gid_t group = 0;
    mode_t mode = 0;
    std::string list{};  ///< the POSIX access list in the kernel's format, if there is one

    bool operator==(const Permissions&) const = default;
};

/// Returns those for a file in the folder. One user reads through an access list, or else as the owner where
/// the file system has no such lists.
[[nodiscard]] Result<Permissions> permissions_for(const Access& access, const std::string& folder);
[[nodiscard]] Permissions permissions_of(const std::string& path, const struct stat& facts);
/// Is the inverse of permissions_for().
[[nodiscard]] Access access_of(const std::string& path, const struct stat& facts);
/// Drops an inherited access list too. Sets errno if it fails.
[[nodiscard]] bool set_permissions(int file, const Permissions& permissions);

}  // namespace fulmar::site
