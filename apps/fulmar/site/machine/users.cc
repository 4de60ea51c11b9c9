#include "apps/fulmar/site/machine/users.h"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>

#include "apps/fulmar/site/deploy/service.h"

namespace fulmar::site {

// NOLINTBEGIN(concurrency-mt-unsafe): no other thread looks users up

Result<Account> find_account(const std::string& user) {
    if (const passwd* const entry = ::getpwnam(user.c_str())) {
        return Account{entry->pw_uid, entry->pw_gid};
    }
    return fail(ErrorCode::kGeneric, "this machine has no user " + user + ": deploy again, which adds it");
}

Result<gid_t> find_group(const std::string& name) {
    if (const group* const entry = ::getgrnam(name.c_str())) {
        return entry->gr_gid;
    }
    return fail(ErrorCode::kGeneric, "this machine has no group " + name + ": deploy again, which adds it");
}

std::string name_of_user(uid_t id) {
    const passwd* const entry = ::getpwuid(id);
    return entry != nullptr ? entry->pw_name : "";
}

std::string name_of_group(gid_t id) {
    const group* const entry = ::getgrgid(id);
    return entry != nullptr ? entry->gr_name : "";
}

// NOLINTEND(concurrency-mt-unsafe)

Status add_system_user(const std::string& name) {
    const bool has_user = find_account(name).has_value();
    const bool has_group = find_group(name).has_value();
    if (has_user && has_group) {
        return Done{};
    }
    const ProgramEnd end =
        run_program({has_user ? Words{"groupadd", "--system", "--", name}
                              : Words{"useradd", "--system", has_group ? "--gid=" + name : "--user-group",
                                    "--no-create-home", "--home-dir",
                                    name == kPackageUser ? "/var/lib/fulmar" : "/nonexistent", "--shell",
                                    "/usr/sbin/nologin", "--", name}});
    // Another cluster's deploy may have added it meanwhile.
    if (end.status == 0 || (find_account(name) && find_group(name))) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        fmt::format(
            "cannot add the user {}: {}; add it and a group of that name by hand", name, end.reason()));
}

}  // namespace fulmar::site
