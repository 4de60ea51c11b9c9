/// A remedy is a command of the `fulmar` tool that an error or a trouble advises. It is data until it is
/// written into a sentence, ready to paste.
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace fulmar::config {

/// Returns `text` as one word for a shell, in quotes if it needs them.
[[nodiscard]] std::string shell_word(std::string_view text);
/// Returns such words, with a space before each.
[[nodiscard]] std::string shell_words(const std::vector<std::string>& words);

/// It stands for a `driver-dir` that only the operator knows.
inline constexpr std::string_view kSomeDirectory = "DRIVER-DIR";
/// It stands for the file with the login of an operator.
inline constexpr std::string_view kSomeLogin = "ADMIN-LOGIN-FILE";

struct Remedy {
    std::string verb;                      ///< such as `cluster promote`
    std::vector<std::string> arguments{};  ///< A user may have chosen them.
    std::vector<std::string> options{};    ///< each followed by its value, if it has one

    [[nodiscard]] bool has_option(std::string_view option) const;
    /// Whether its options say which member to ask.
    [[nodiscard]] bool names_member() const { return has_option("--dir") || has_option("--members"); }
    /// Whether it asks a running member, and does not say which.
    [[nodiscard]] bool lacks_member() const;
    /// Adds `--credentials-file`. An empty `file` becomes kSomeLogin.
    void log_in(std::string_view file = {});
};

/// Returns the line for a shell. `dir` is the `driver-dir` of the member to ask, or empty if it is not known.
[[nodiscard]] std::string command_line(const Remedy& remedy, std::string_view dir = {});
/// Returns that line in backquotes, for a sentence.
[[nodiscard]] std::string advised(const Remedy& remedy, std::string_view dir = {});

}  // namespace fulmar::config
