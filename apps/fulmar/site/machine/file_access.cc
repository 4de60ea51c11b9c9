#include "apps/fulmar/site/machine/file_access.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <sys/xattr.h>
#include <unistd.h>

#include "apps/fulmar/site/machine/users.h"
#include "drivers/files/descriptor.h"

namespace fulmar::site {
namespace {

constexpr const char* kListAttribute = "system.posix_acl_access";

/// source: linux/posix_acl_xattr.h, which is little-endian like all our targets.
struct ListForOne {
    enum Tag : std::uint16_t { kOwner = 1, kNamedUser = 2, kOwningGroup = 4, kMask = 0x10, kOthers = 0x20 };
    struct Entry {
        Tag tag = kOthers;
        std::uint16_t rights = 0;
        std::uint32_t id = UINT32_MAX;
    };

    std::uint32_t version = 2;
    std::array<Entry, 5> entries{};
};

/// The mode shows the list's mask as the group's rights.
Permissions with_list_for(uid_t user, bool is_executable) {
    using enum ListForOne::Tag;
    const std::uint16_t rights = is_executable ? 5 : 4;
    const ListForOne list{.entries = {{{kOwner, rights}, {kNamedUser, rights, user}, {kOwningGroup},
                              {kMask, rights}, {kOthers}}}};
    return {0, 0, is_executable ? 0550U : 0440U, {reinterpret_cast<const char*>(&list), sizeof list}};
}

Permissions owned_by(uid_t user, bool is_executable) {
    return {user, 0, is_executable ? 0500U : 0400U};
}

Permissions for_group(gid_t group, bool is_executable) {
    return {0, group, is_executable ? 0550U : 0440U};
}

Permissions for_everybody(bool is_executable) {
    return {0, 0, is_executable ? 0755U : 0644U};
}

/// Tries it on a file without a name, since an overlay reads lists that its upper file system cannot store.
bool has_access_lists(const std::string& folder) {
    const drivers::Descriptor file(::open(folder.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0));
    if (!file.is_open()) {
        return ::getxattr(folder.c_str(), kListAttribute, nullptr, 0) >= 0 || errno != EOPNOTSUPP;
    }
    const std::string list = with_list_for(0, false).list;
    return ::fsetxattr(file.get(), kListAttribute, list.data(), list.size(), 0) == 0 || errno != EOPNOTSUPP;
}

}  // namespace

Result<Permissions> permissions_for(const Access& access, const std::string& folder) {
    if (access.readers == Access::Readers::kEverybody) {
        return for_everybody(access.is_executable);
    }
    if (access.readers == Access::Readers::kGroup) {
        FULMAR_TRY(group, find_group(access.name));
        return for_group(group, access.is_executable);
    }
    FULMAR_TRY(account, find_account(access.name));
    return has_access_lists(folder) ? with_list_for(account.user, access.is_executable)
                                    : owned_by(account.user, access.is_executable);
}

Permissions permissions_of(const std::string& path, const struct stat& facts) {
    const auto read_list = [&](std::string& list) {
        const ssize_t length = ::getxattr(path.c_str(), kListAttribute, list.data(), list.size());
        list.resize(static_cast<std::size_t>(std::max<ssize_t>(length, 0)));
    };
    Permissions permissions{facts.st_uid, facts.st_gid, facts.st_mode & 07777U};
    read_list(permissions.list);  // The first call only learns the length.
    read_list(permissions.list);
    return permissions;
}

Access access_of(const std::string& path, const struct stat& facts) {
    using enum Access::Readers;
    if (!S_ISREG(facts.st_mode)) {
        const bool is_right = S_ISDIR(facts.st_mode) && facts.st_uid == 0 && (facts.st_mode & 0777U) == 0755U;
        return {is_right ? kEverybody : kUnknown, "", is_right};
    }
    const Permissions found = permissions_of(path, facts);
    const bool is_executable = (found.mode & S_IXUSR) != 0;
    if (found == for_everybody(is_executable)) {
        return {kEverybody, "", is_executable};
    }
    if (found == for_group(found.group, is_executable)) {
        return {kGroup, name_of_group(found.group), is_executable};
    }
    if (ListForOne list; found.list.size() == sizeof list) {
        std::memcpy(static_cast<void*>(&list), found.list.data(), sizeof list);
        if (const uid_t user = list.entries[1].id; found == with_list_for(user, is_executable)) {
            return {kUser, name_of_user(user), is_executable};
        }
    }
    if (found == owned_by(found.user, is_executable) &&
        !has_access_lists(std::filesystem::path(path).parent_path())) {
        return {kUser, name_of_user(found.user), is_executable};
    }
    return {kUnknown, "", is_executable};
}

bool set_permissions(int file, const Permissions& permissions) {
    const std::string& list = permissions.list;
    // The list precedes the mode, whose bits for the group would otherwise count for a moment.
    return ::fchown(file, permissions.user, permissions.group) == 0 &&
           (list.empty()
                   ? ::fremovexattr(file, kListAttribute) == 0 || errno == ENODATA || errno == EOPNOTSUPP
                   : ::fsetxattr(file, kListAttribute, list.data(), list.size(), 0) == 0) &&
           ::fchmod(file, permissions.mode) == 0;
}

}  // namespace fulmar::site
