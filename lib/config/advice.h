/// Makes the commands in advice ready to paste.
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace fulmar::config {

/// Returns `text` as one word for a shell, in quotes if it needs them.
[[nodiscard]] std::string shell_word(std::string_view text);

/// It stands for a `driver-dir` that only the operator knows.
inline constexpr std::string_view kSomeDirectory = "DRIVER-DIR";
/// It stands for the file with the login of an operator.
inline constexpr std::string_view kSomeLogin = "ADMIN-LOGIN-FILE";

/// A command of the tool that helps.
struct Remedy {
    std::string verb;                      ///< such as `cluster promote`
    std::vector<std::string> arguments{};  ///< A user may have chosen them.
    std::vector<std::string> options{};    ///< each followed by its value, if it has one

    /// Whether its options say which member to ask.
    [[nodiscard]] bool names_member() const;
    /// Adds `--credentials-file`. An empty `file` becomes kSomeLogin.
    void log_in(std::string_view file = {});
};

/// Returns the line for a shell. `dir` is the `driver-dir` of the member to ask, or empty if it is not known.
[[nodiscard]] std::string command_line(const Remedy& remedy, std::string_view dir = {});
/// Returns that line in backquotes, for a sentence.
[[nodiscard]] std::string advised(const Remedy& remedy, std::string_view dir = {});

/// Completes a text whose writer knew no directory: an older member, or one whose refusal another passes on.
/// It adds `--dir` to each command in backquotes that needs one. An empty `dir` becomes kSomeDirectory.
[[nodiscard]] std::string with_directory(std::string text, std::string_view dir);
/// Does the same for an operator on another machine, whose commands need `options` to reach the members.
[[nodiscard]] std::string with_members(std::string text, const std::string& options);
/// Adds kSomeLogin to each command that has `--members`.
[[nodiscard]] std::string with_login(std::string text);
/// Adds `--archive-dir` to each `archive repair`, unless `dir` is empty.
[[nodiscard]] std::string with_archive_directory(std::string text, std::string_view dir);

}  // namespace fulmar::config
