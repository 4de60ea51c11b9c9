#include "apps/fulmar/site/machine/local_files.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <span>
#include <string_view>
#include <sys/file.h>
#include <sys/stat.h>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <vector>

#include "apps/fulmar/site/certificates.h"
#include "apps/fulmar/site/keyring.h"
#include "apps/fulmar/site/machine/file_access.h"
#include "apps/fulmar/site/machine/users.h"
#include "backup/sha256.h"
#include "base/hex.h"
#include "drivers/files/descriptor.h"
#include "fulmar/time.h"

namespace fulmar::site::local {
namespace {

using drivers::Descriptor;
using Path = std::filesystem::path;

constexpr int kOpenFolder = O_RDONLY | O_DIRECTORY | O_CLOEXEC;

Unexpected<Error> file_failure(std::string_view verb, const std::string& path, int error = errno) {
    const bool is_full = error == ENOSPC || error == EDQUOT;
    return fail(ErrorCode::kGeneric,
        fmt::format("cannot {} {}: {}{}", verb, path, std::generic_category().message(error),
            is_full ? "; make room on that disk, and deploy again" : ""));
}

bool is_plain_name(const std::string& name) {
    return !name.empty() && name != "." && name != ".." &&
           name.find_first_of(std::string_view("/\0", 2)) == std::string::npos;
}

std::int64_t nanoseconds_in(const timespec& time) {
    return seconds(time.tv_sec).ns + time.tv_nsec;
}

/// Returns an empty text if the file cannot be read.
std::string hash_of_file(const std::string& path) {
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    backup::Sha256 sum;
    for (std::vector<std::byte> part(std::size_t{1} << 16);;) {
        const ssize_t length = ::read(file.get(), part.data(), part.size());
        if (length <= 0) {
            return length == 0 ? base::to_hex(sum.value()) : "";
        }
        sum.add(std::span(part).first(static_cast<std::size_t>(length)));
    }
}

bool write_at(const Descriptor& file, std::string_view bytes, off_t offset) {
    while (!bytes.empty()) {
        const ssize_t taken = ::pwrite(file.get(), bytes.data(), bytes.size(), offset);
        if (taken < 0) {
            return false;
        }
        bytes.remove_prefix(static_cast<std::size_t>(taken));
        offset += taken;
    }
    return true;
}

Status sync_one(const Path& path) {
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    return file.is_open() && ::fsync(file.get()) == 0 ? Status(Done{}) : file_failure("sync", path);
}

/// The folder has its mode from the start, since nothing would correct it after an interruption.
Status make_folder(const Path& path, mode_t mode) {
    const mode_t mask = ::umask(0);
    const int error = ::mkdir(path.c_str(), mode) == 0 ? 0 : errno;
    ::umask(mask);
    if (error != 0) {
        // Another cluster's deploy may have made a shared folder meanwhile.
        return error == EEXIST && mode == 0755 ? Status(Done{}) : file_failure("make", path, error);
    }
    const Descriptor folder(::open(path.c_str(), kOpenFolder | O_NOFOLLOW));
    if (!folder.is_open() || !set_permissions(folder.get(), {0, 0, mode})) {
        return file_failure("make", path);
    }
    return sync_one(path.parent_path());
}

Status make_folders_above(const Path& path) {
    Path above;
    for (const Path& name : path.parent_path()) {
        above /= name;
        FULMAR_TRY_VOID(::access(above.c_str(), F_OK) == 0 ? Done{} : make_folder(above, 0755));
    }
    return Done{};
}

/// Nobody can open the file before it has its permissions.
Status write_new(const std::string& path, const std::string& bytes, const Permissions& permissions) {
    const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0));
    return file.is_open() && write_at(file, bytes, 0) && set_permissions(file.get(), permissions)
               ? Status(Done{})
               : file_failure("write", path);
}

Status cannot_rename(const std::string& from, const std::string& to, int error = errno) {
    if (error != EBUSY) {
        return file_failure("rename", from + " to " + to, error);
    }
    return fail(ErrorCode::kGeneric,
        fmt::format(
            "cannot rename {} to {}, since one is a mount point: mount the disk on the folder above it", from,
            to));
}

/// For a file system that cannot exchange two names. The new name is missing for a moment.
Status replace_in_two_steps(const std::string& from, const std::string& to) {
    const std::string former = from + ".former";
    FULMAR_TRY_VOID(remove(former));
    if (::rename(to.c_str(), former.c_str()) != 0) {
        // An overlay does not rename the folders of its lower layer.
        FULMAR_TRY_VOID(errno == EXDEV ? remove(to) : cannot_rename(to, former));
    }
    if (::rename(from.c_str(), to.c_str()) != 0) {
        const int error = errno;
        (void)::rename(former.c_str(), to.c_str());
        return cannot_rename(from, to, error);
    }
    FULMAR_TRY_VOID(sync_one(Path(to).parent_path()));
    return remove(former);
}

}  // namespace

std::optional<File> FileReader::look_at(const std::string& path) {
    struct stat facts {};
    if (::stat(path.c_str(), &facts) != 0) {
        return std::nullopt;
    }
    File file{{}, access_of(path, facts)};
    if (!S_ISREG(facts.st_mode)) {
        return file;
    }
    const Version version{facts.st_dev, facts.st_ino, facts.st_size, nanoseconds_in(facts.st_mtim),
        nanoseconds_in(facts.st_ctim)};
    const auto known = hashes_.find(version);
    const bool is_settled = facts.st_ctim.tv_sec + 1 < std::time(nullptr);
    file.content.hash = known != hashes_.end() ? known->second : hash_of_file(path);
    // File times are coarse, so a file that has just changed could change again and keep its version.
    if (is_settled && !file.content.hash.empty()) {
        hashes_[version] = file.content.hash;
    }
    file.content.is_program = file.access.is_executable;
    if (path.ends_with("/certificate.pem")) {
        file.subject = read_certificate(read(path)).value_or(CertificateFacts{}).subject.name;
    }
    return file;
}

Status locked(const std::string& cluster, const std::function<Status()>& work) {
    using namespace std::chrono_literals;
    const std::string path = "/run/fulmar-site/" + cluster + ".lock";
    FULMAR_TRY_VOID(is_plain_name(cluster) ? make_folders_above(path) : file_failure("lock", path, EINVAL));
    const Descriptor lock(::open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600));
    const auto deadline = std::chrono::steady_clock::now() + 60s;
    while (!lock.is_open() || ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK) {
            return file_failure("lock", path);
        }
        if (std::chrono::steady_clock::now() > deadline) {
            return fail(ErrorCode::kGeneric,
                "another deploy has held " + path + " for a minute: deploy again when it has ended");
        }
        std::this_thread::sleep_for(20ms);
    }
    return work();
}

std::optional<Words> names_in(const std::string& path) {
    std::error_code error;
    Words names;
    for (std::filesystem::directory_iterator each(path, error); !error && each != end(each);
         each.increment(error)) {
        names.push_back(each->path().filename());
    }
    std::ranges::sort(names);
    return error && names.empty() ? std::nullopt : std::optional(std::move(names));
}

std::string read(const std::string& path) {
    auto bytes = read_regular_file(path);
    return bytes ? *std::move(bytes) : "";
}

Status write(const std::string& path, const std::string& bytes, const Access& access) {
    FULMAR_TRY_VOID(make_folders_above(path));
    FULMAR_TRY(permissions, permissions_for(access, Path(path).parent_path()));
    return write_new(path, bytes, permissions);
}

Status write_like(const std::string& path, const std::string& bytes, const std::string& model) {
    struct stat facts {};
    return ::stat(model.c_str(), &facts) == 0 ? write_new(path, bytes, permissions_of(model, facts))
                                              : file_failure("read", model);
}

Status make_private_folder(const std::string& path) {
    FULMAR_TRY_VOID(make_folders_above(path));
    return make_folder(path, 0700);
}

// The member's user owns the folder above a restored log, so these two follow no link that it could put
// there.

Status write_piece(const std::string& folder, const Piece& piece) {
    const std::string path = folder + "/" + piece.file;
    if (!is_plain_name(piece.file) || piece.length > INT64_MAX || piece.offset > piece.length ||
        piece.bytes.size() > piece.length - piece.offset) {
        return fail(ErrorCode::kGeneric,
            "a piece of " + path + " lies outside its folder or its file: run `fulmar backup restore` again");
    }
    const Descriptor parent(::open(folder.c_str(), kOpenFolder | O_NOFOLLOW));
    if (!parent.is_open()) {
        return file_failure("write into", folder);
    }
    const Descriptor file(
        ::openat(parent.get(), piece.file.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
    return file.is_open() && ::ftruncate(file.get(), static_cast<off_t>(piece.length)) == 0 &&
                   write_at(file, piece.bytes, static_cast<off_t>(piece.offset))
               ? Status(Done{})
               : file_failure("write", path);
}

Status give(const std::string& folder, const std::string& user) {
    FULMAR_TRY(account, find_account(user));
    const Descriptor parent(::open(folder.c_str(), kOpenFolder | O_NOFOLLOW));
    if (!parent.is_open()) {
        return file_failure("open", folder);
    }
    for (const std::string& name : names_in(folder).value_or(Words())) {
        const Descriptor file(
            ::openat(parent.get(), name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
        if (!file.is_open() || !set_permissions(file.get(), {account.user, account.group, 0600})) {
            return file_failure("change the owner of", Path(folder) / name);
        }
    }
    return set_permissions(parent.get(), {account.user, account.group, 0700})
               ? Status(Done{})
               : file_failure("change the owner of", folder);
}

// NOLINTNEXTLINE(misc-no-recursion): it follows the folders of a build
Status sync(const std::string& path) {
    for (const std::string& name : names_in(path).value_or(Words())) {
        FULMAR_TRY_VOID(sync(Path(path) / name));
    }
    return sync_one(path);
}

Status replace(const std::string& from, const std::string& to) {
    const Path folder = Path(to).parent_path();
    if (std::error_code unknown; std::filesystem::is_symlink(from, unknown)) {
        return fail(ErrorCode::kGeneric,
            from +
                " is a link, so its successor would lie on another disk: name the directory itself in the service's settings");
    }
    if (::rename(from.c_str(), to.c_str()) == 0) {
        return sync_one(folder);
    }
    if (errno != ENOTEMPTY && errno != EEXIST && errno != EISDIR && errno != ENOTDIR) {
        return cannot_rename(from, to);
    }
    if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_EXCHANGE) != 0) {
        return errno == EINVAL || errno == ENOSYS || errno == EXDEV ? replace_in_two_steps(from, to)
                                                                    : cannot_rename(from, to);
    }
    FULMAR_TRY_VOID(sync_one(folder));
    return remove(from);
}

Status remove(const std::string& path) {
    const Path folder = Path(path).parent_path();
    std::error_code error;
    if (!std::filesystem::exists(std::filesystem::symlink_status(path, error))) {
        return Done{};
    }
    // A released `install` has made each secure-dir a link to .NAME.secure.HASH.
    const std::string target = std::filesystem::read_symlink(path, error);
    error.clear();
    if (is_plain_name(target) && target.starts_with('.') && target.find(kSecureSuffix) != std::string::npos) {
        std::filesystem::remove_all(folder / target, error);
    }
    if (!error) {
        std::filesystem::remove_all(path, error);
    }
    return error ? file_failure("remove", path, error.value()) : sync_one(folder);
}

}  // namespace fulmar::site::local
