/// The lock and the output of the verbs that change a deployment's folder.
/// threads: one.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/fulmar/site/site.h"

namespace fulmar::cli {

struct FolderOptions {
    std::string dir;
    bool json = false;

    /// Returns the folder, or a file in it, as a word of a command.
    [[nodiscard]] std::string word(const std::string& file = "") const;
};

struct SiteOutcome {
    std::string text;
    std::vector<std::string> next{};  ///< commands
};

/// Returns the exit status.
int tell(std::string_view verb, const FolderOptions& options, const Result<SiteOutcome>& outcome);

/// Waits until no other command changes the folder. The lock ends with the process.
void lock_folder(const FolderOptions& options);
/// Returns this user on this machine, and the present time.
[[nodiscard]] site::Author present_author();
void warn_of_routers(const site::Description& described);

/// errors: `fulmar init` has not written the folder.
[[nodiscard]] Result<site::Site> open_site(const FolderOptions& options, site::Folder& folder);

/// Returns a sentence about the secure-dirs that wait for a certificate, or an empty text.
[[nodiscard]] std::string missing_certificates(const site::Keyring& keyring);

}  // namespace fulmar::cli
