#include "drivers/secure_dir/secure_folder.h"

#include <filesystem>
#include <utility>

#include "base/printable.h"
#include "drivers/secret_file/secret_file.h"

namespace fulmar::drivers {
namespace {

constexpr Duration kRejectedRetry = seconds(2);

}  // namespace

/// A pipe would block, and could not be read again.
Result<std::string> read_folder_file(const std::string& dir, std::string_view name, Readers readers) {
    const std::string path = dir + "/" + std::string(name);
    std::error_code error;
    const auto status = std::filesystem::status(path, error);
    if (status.type() == std::filesystem::file_type::not_found ||
        (!error && !std::filesystem::is_regular_file(status))) {
        return fail(
            ErrorCode::kGeneric, "there is no file " + path +
                                     ": a secure-dir needs key.pem, certificate.pem, authority.pem and "
                                     "roles, which `fulmar secure add` writes");
    }
    if (!error &&
        (status.permissions() & std::filesystem::perms::others_write) != std::filesystem::perms::none) {
        return fail(ErrorCode::kGeneric,
            path + ": everybody can change it, and so choose who is trusted; chmod o-w " + path);
    }
    return read_secret_file(path, readers);
}

namespace {

Result<std::shared_ptr<const secure::Credentials>> credentials_in(
    const std::string& dir, const PemFiles& files) {
    auto made = make_credentials(files);
    return made ? std::move(made) : fail(ErrorCode::kGeneric, dir + "/" + made.error().message);
}

Result<secure::Roles> roles_in(const std::string& dir, const std::string& text) {
    auto parsed = secure::Roles::parse(text);
    return parsed ? std::move(parsed) : fail(ErrorCode::kGeneric, dir + "/roles: " + parsed.error().message);
}

}  // namespace

Result<PemFiles> read_pem_files(const std::string& dir) {
    keep_keys_out_of_core_files();
    using std::filesystem::perms;
    std::error_code error;
    const perms mode = std::filesystem::status(dir, error).permissions();
    if (!error && (mode & (perms::others_write | perms::sticky_bit)) == perms::others_write) {
        return fail(ErrorCode::kGeneric,
            dir + ": everybody can replace its files, and so choose who is trusted; chmod o-w " + dir);
    }
    FULMAR_TRY(key, read_folder_file(dir, "key.pem", Readers::kOwnerAndGroup));
    FULMAR_TRY(certificate, read_folder_file(dir, "certificate.pem", Readers::kEverybody));
    FULMAR_TRY(authority, read_folder_file(dir, "authority.pem", Readers::kEverybody));
    return PemFiles{std::move(key), std::move(certificate), std::move(authority)};
}

Result<SecureFolder> read_secure_folder(const std::string& dir) {
    FULMAR_TRY(files, read_pem_files(dir));
    FULMAR_TRY(roles_text, read_folder_file(dir, "roles", Readers::kEverybody));
    FULMAR_TRY(credentials, credentials_in(dir, files));
    FULMAR_TRY(roles, roles_in(dir, roles_text));
    if (const auto role = roles.judge(credentials->own()); !role) {
        return fail(ErrorCode::kGeneric, dir + "/roles refuses this driver, " + credentials->own().name +
                                             ": " + secure::peers_reason(role.error()));
    }
    return SecureFolder{
        dir, std::move(files), std::move(roles_text), std::move(credentials), std::move(roles)};
}

FolderWatch::Look FolderWatch::look() const {
    auto files = read_pem_files(in_force_.dir);
    auto roles = read_folder_file(in_force_.dir, "roles", Readers::kEverybody);
    return {files ? *files : PemFiles(), roles ? *roles : "", files ? "" : files.error().message,
        roles ? "" : roles.error().message};
}

void FolderWatch::poll(Instant now, secure::Keeper& keeper, secure::Journal& journal) {
    if (now < next_look_) {
        return;
    }
    next_look_ = now + kInterval;
    if (Look fresh = look(); fresh != seen_) {
        seen_ = std::move(fresh);
        has_changed_ = true;
        return;
    }
    if (!has_changed_ && (!is_rejected_ || now < next_try_)) {
        return;
    }
    next_try_ = now + kRejectedRetry;
    const Status roles = use_roles(now, keeper, journal);
    const Status files = use_files(now, keeper, journal);
    is_rejected_ = !roles || !files;
    const std::string reason = base::printable(!roles   ? roles.error().message
                                               : !files ? files.error().message
                                                        : "");
    journal.change([&](secure::LinkReport& report) { report.rejected_files = reason; });
    if (std::exchange(has_changed_, false) && is_rejected_) {
        journal.say("the former file stays in force: " + reason);
    }
}

Status FolderWatch::use_roles(Instant now, secure::Keeper& keeper, secure::Journal& journal) {
    if (!seen_.roles_error.empty()) {
        return fail(ErrorCode::kGeneric, seen_.roles_error);
    }
    if (seen_.roles_text != in_force_.roles_text) {
        FULMAR_TRY(roles, roles_in(in_force_.dir, seen_.roles_text));
        journal.say("the changed " + in_force_.dir + "/roles is in force");
        FULMAR_TRY_VOID(keeper.use(now, in_force_.credentials, roles));
        in_force_.roles = std::move(roles);
        in_force_.roles_text = seen_.roles_text;
    }
    return Done{};
}

Status FolderWatch::use_files(Instant now, secure::Keeper& keeper, secure::Journal& journal) {
    if (!seen_.files_error.empty()) {
        return fail(ErrorCode::kGeneric, seen_.files_error);
    }
    if (seen_.files != in_force_.files) {
        FULMAR_TRY(credentials, credentials_in(in_force_.dir, seen_.files));
        FULMAR_TRY_VOID(keeper.use(now, credentials, in_force_.roles));
        journal.say("the changed certificates in " + in_force_.dir + " are in force");
        in_force_.credentials = std::move(credentials);
        in_force_.files = seen_.files;
    }
    return Done{};
}

}  // namespace fulmar::drivers
