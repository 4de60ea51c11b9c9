/// Makes folders and files that are closed to other users. The umask decides about the group.
/// threads: any; blocks on the file system.
#pragma once

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

#include "drivers/files/descriptor.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

inline constexpr mode_t kOwnFileMode = 0660;
inline constexpr mode_t kOwnFolderMode = 0770;

/// Makes the folder and those above it, as far as they are missing.
[[nodiscard]] inline std::error_code make_folders(const std::filesystem::path& path) {
    std::error_code error = std::make_error_code(std::errc::invalid_argument);
    std::filesystem::path above;
    for (const std::filesystem::path& part : path) {
        above /= part;
        const int reason = ::mkdir(above.c_str(), kOwnFolderMode) == 0 ? 0 : errno;
        if (!std::filesystem::is_directory(above, error)) {
            return {reason == EEXIST ? ENOTDIR : reason, std::generic_category()};
        }
    }
    return error;
}

/// Closes a folder of this user, and so the open files of earlier releases in it. A sticky one, such as /tmp,
/// is meant for everybody. Root's open folders are accepted, since Kubernetes hands out volumes like that.
/// errors: kGeneric, another user has made the folder for everybody, and could replace its files.
[[nodiscard]] inline Status close_to_others(const std::filesystem::path& folder) {
    struct stat facts {};
    if (::stat(folder.c_str(), &facts) != 0) {
        return Done{};  // The caller's own open reports the error.
    }
    if (facts.st_uid == ::geteuid() && (facts.st_mode & S_ISVTX) == 0 && (facts.st_mode & S_IRWXO) != 0) {
        (void)::chmod(folder.c_str(), facts.st_mode & ~mode_t{S_IFMT | S_IRWXO});
    }
    if (facts.st_uid != ::geteuid() && facts.st_uid != 0 && (facts.st_mode & S_IWOTH) != 0) {
        return fail(ErrorCode::kGeneric,
            folder.string() +
                " belongs to another user, and everybody can replace its files: name a directory of "
                R"(this user; see "Files are closed to other users" in CHANGELOG.md)");
    }
    return Done{};
}

/// Makes the file if it is missing, since a stream would make it for everybody. The stream reports a failure.
inline void make_file(const std::filesystem::path& path) {
    const Descriptor made(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, kOwnFileMode));
}

}  // namespace fulmar::drivers
