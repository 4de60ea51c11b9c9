/// Reads a folder of the release 725b6284, which has no description, back into one.
/// threads: one.  errors: kGeneric, one line. Nothing changes before Folder::commit.
#pragma once

#include "apps/fulmar/site/description.h"
#include "apps/fulmar/site/folder.h"

namespace fulmar::site {

/// It also gathers the secrets and the builds, and begins the generations. Whatever the result does not
/// render is a hand edit.
[[nodiscard]] Result<Description> describe_released(Folder& folder);

}  // namespace fulmar::site
