#include "drivers/driver_runtime/privileges.h"

#include <array>
#include <cerrno>
#include <grp.h>
#include <optional>
#include <pwd.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

#include "config/text.h"

namespace fulmar::drivers {
namespace {

constexpr std::size_t kEntryMax = 64 * 1024;

struct User {
    uid_t id = 0;
    std::optional<gid_t> group;  ///< nothing: a number that no entry has
    std::string name;
};

Unexpected<Error> unknown(std::string_view what, const std::string& name) {
    return fail(ErrorCode::kGeneric, std::string(what) + "=" + config::quoted(name) +
                                         ": this machine has none; see getent " +
                                         (what == "user" ? "passwd" : "group"));
}

std::optional<std::uint32_t> number(const std::string& text) {
    const auto id = config::parse_int32(text);
    return id && *id >= 0 ? std::optional(static_cast<std::uint32_t>(*id)) : std::nullopt;
}

Result<User> find_user(const std::string& name) {
    std::array<char, kEntryMax> buffer{};
    passwd entry{};
    passwd* found = nullptr;
    const auto id = number(name);
    const int error = id ? ::getpwuid_r(*id, &entry, buffer.data(), buffer.size(), &found)
                         : ::getpwnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found);
    if (error == 0 && found != nullptr) {
        return User{found->pw_uid, found->pw_gid, found->pw_name};
    }
    if (id) {
        return User{*id, std::nullopt, {}};
    }
    return unknown("user", name);
}

Result<gid_t> find_group(const std::string& name) {
    if (const auto id = number(name)) {
        return *id;
    }
    std::array<char, kEntryMax> buffer{};
    group entry{};
    group* found = nullptr;
    const int error = ::getgrnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found);
    if (error != 0 || found == nullptr) {
        return unknown("group", name);
    }
    return found->gr_gid;
}

Unexpected<Error> refuse(const std::string& setting) {
    return fail(ErrorCode::kGeneric, setting + ": " + std::generic_category().message(errno) +
                                         "; start as root, or as that user without this setting");
}

}  // namespace

Status become(const Identity& identity) {
    User user{::geteuid(), std::nullopt, {}};
    if (!identity.user.empty()) {
        FULMAR_TRY(found, find_user(identity.user));
        user = std::move(found);
    }
    std::optional<gid_t> group = user.group;
    if (!identity.group.empty()) {
        FULMAR_TRY(found, find_group(identity.group));
        group = found;
    }
    const std::string setting = identity.user.empty() ? "group=" + config::quoted(identity.group)
                                                      : "user=" + config::quoted(identity.user);
    const bool is_other = user.id != ::geteuid() || (group && *group != ::getegid());
    if (is_other) {
        const bool holds_keys = ::prctl(PR_GET_DUMPABLE) == 0;
        // The user's other groups, as devices and directories may be theirs; without an entry there are none.
        const int groups = user.name.empty() ? ::setgroups(0, nullptr)
                                             : ::initgroups(user.name.c_str(), group.value_or(::getegid()));
        const bool changed = groups == 0 && (!group || ::setgid(*group) == 0) &&
                             (user.id == ::geteuid() || ::setuid(user.id) == 0);
        if (!changed) {
            return refuse(setting);
        }
        if (holds_keys) {
            (void)::prctl(PR_SET_DUMPABLE, 0UL);  // A change of user sets it to fs.suid_dumpable.
        }
        if (user.id != 0 && ::setuid(0) == 0) {
            return fail(ErrorCode::kGeneric,
                setting + ": this process can become root again; remove its cap_setuid capability");
        }
    }
    if (!identity.group.empty()) {
        ::umask(S_IRWXO);
    }
    return Done{};
}

void raise_file_limit() {
    if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        (void)::setrlimit(RLIMIT_NOFILE, &limit);
    }
}

}  // namespace fulmar::drivers
