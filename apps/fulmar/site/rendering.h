/// The files that follow from a site's description, its secrets and its builds.
/// threads: one.  errors: kGeneric, one line.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/fulmar/site/description.h"
#include "apps/fulmar/site/folder.h"

namespace fulmar::site {

inline constexpr const char* kLoginsFile = "secrets/logins";
/// It is for the pages of a plain site. Secure-dirs have their own copies.
inline constexpr const char* kTokenFile = "secrets/token";
inline constexpr const char* kMembersKeyFile = "secrets/members.key";
/// Members of the release 725b6284 refuse this table.
inline constexpr const char* kApplicationLogins = "sequencer.logins";

struct RenderedSettings {
    std::string path;
    Format format = Format::kToml;
    Settings settings;
    std::string head{};  ///< its first comments
    std::string form{};  ///< what follows them in a new file
    /// The table of site.toml that takes its hand edits. Without one, they stay in the file.
    std::string table{};
};

struct RenderedFile {
    std::string path;
    Blob content;
    std::string source{};  ///< the secret of which it is a copy
    bool may_be_edited = true;
};

struct Rendering {
    std::vector<RenderedSettings> settings;
    std::vector<RenderedFile> files;
};

/// It leaves out the copies of secrets and builds that are missing.
[[nodiscard]] Result<Rendering> render(const Description& site, const Folder& folder);

/// Returns whether the description adds to this list, and does not replace it.
[[nodiscard]] bool is_derived_list(std::string_view name);
/// Returns the file with the line by which its owner logs in.
[[nodiscard]] std::string login_file(const std::string& login);
/// `owner` is a subfolder, or admin.
[[nodiscard]] std::string secure_dir_of(const Description& site, const std::string& owner);

}  // namespace fulmar::site
