/// Tries a service's settings or build on this machine before they are installed.
/// threads: one; blocks.  errors: kGeneric, one line that names the files by their installed paths.
#pragma once

#include "apps/fulmar/site/deploy/service.h"

namespace fulmar::site::local {

/// Works on copies, and leaves nothing behind.
[[nodiscard]] Status try_out(const Service& service);

}  // namespace fulmar::site::local
