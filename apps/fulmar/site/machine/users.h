/// This machine's users and groups.
/// threads: one; blocks.  errors: kGeneric, one line.
#pragma once

#include <string>
#include <sys/types.h>

#include "apps/fulmar/site/machine/program_run.h"
#include "fulmar/result.h"

namespace fulmar::site {

[[nodiscard]] Result<Account> find_account(const std::string& user);
[[nodiscard]] Result<gid_t> find_group(const std::string& name);
/// These return an empty text for an unknown id.
[[nodiscard]] std::string name_of_user(uid_t id);
[[nodiscard]] std::string name_of_group(gid_t id);
/// Adds whichever is missing of the user and the group of that name.
[[nodiscard]] Status add_system_user(const std::string& name);

}  // namespace fulmar::site
