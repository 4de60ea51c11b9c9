/// Paths as users write them. No shell expands the `~` of a configuration file, of a quoted word or of
/// `--dir=~/x`, so the programs do.
/// threads: any; blocks on the file system and the user database.
#pragma once

#include <string>
#include <string_view>

#include "fulmar/result.h"

namespace fulmar::drivers {

/// Replaces a leading `~` or `~user` with that home directory. The path stays as it is if there is no such
/// user, or if the working directory really has it: earlier versions made a folder named `~` and stored data
/// in it.
/// errors: kGeneric, this user has no home directory.
[[nodiscard]] Result<std::string> expand_home(std::string_view path);

/// Refuses the empty path of a secret, which often comes from a variable that was not set.
[[nodiscard]] Unexpected<Error> refuse_empty_path(const std::string& why);

/// The form of a setting that is a path (config/setting_forms.h).
struct UserPath {
    [[nodiscard]] Result<std::string> parse(std::string_view text) const { return expand_home(text); }
    [[nodiscard]] std::string show(const std::string& value) const { return value; }
    [[nodiscard]] std::string limits() const { return {}; }
    [[nodiscard]] std::string doubt(std::string_view text) const;
};

/// A path that turns a protection on. An empty one is refused.
class ProtectingPath : public UserPath {
  public:
    /// if_empty: a clause that says what would then be unprotected.
    explicit ProtectingPath(std::string_view if_empty) : if_empty_(if_empty) {}
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): settings call it by its own type
    [[nodiscard]] Result<std::string> parse(std::string_view text) const;

  private:
    std::string_view if_empty_;
};

}  // namespace fulmar::drivers
