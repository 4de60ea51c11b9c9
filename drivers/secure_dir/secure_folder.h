/// A driver's `secure-dir`, with key.pem, certificate.pem, authority.pem and roles.
/// threads: one owner. Each call blocks on the files.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "drivers/secret_file/secret_file.h"
#include "drivers/secure_dir/openssl.h"
#include "fulmar/result.h"
#include "fulmar/time.h"
#include "secure/keeper.h"
#include "secure/roles.h"

namespace fulmar::drivers {

struct SecureFolder {
    std::string dir;
    PemFiles files;
    std::string roles_text;
    std::shared_ptr<const secure::Credentials> credentials;
    secure::Roles roles;
};

/// errors: kGeneric, one line with the file's path, also if everybody can change it.
[[nodiscard]] Result<std::string> read_folder_file(
    const std::string& dir, std::string_view name, Readers readers);
/// errors: the same.
[[nodiscard]] Result<PemFiles> read_pem_files(const std::string& dir);
/// errors: the same, also if the driver's own name has no role.
[[nodiscard]] Result<SecureFolder> read_secure_folder(const std::string& dir);

/// Gives the keeper the folder's files when they change. A bad certificate does not hold up a denial.
class FolderWatch {
  public:
    /// A change counts when two looks agree, since files are written one after the other.
    static constexpr Duration kInterval = milliseconds(400);

    explicit FolderWatch(SecureFolder folder)
        : in_force_(std::move(folder)), seen_{in_force_.files, in_force_.roles_text} {}

    void poll(Instant now, secure::Keeper& keeper, secure::Journal& journal);
    [[nodiscard]] Instant due() const { return next_look_; }

  private:
    struct Look {
        PemFiles files;
        std::string roles_text;
        std::string files_error{};
        std::string roles_error{};

        bool operator==(const Look&) const = default;
    };

    [[nodiscard]] Look look() const;
    [[nodiscard]] Status use_files(Instant now, secure::Keeper& keeper, secure::Journal& journal);
    [[nodiscard]] Status use_roles(Instant now, secure::Keeper& keeper, secure::Journal& journal);

    SecureFolder in_force_;
    Look seen_;
    Instant next_look_;
    Instant next_try_;  ///< of rejected files, which may become valid with time
    bool is_rejected_ = false;
    bool has_changed_ = false;
};

}  // namespace fulmar::drivers
