/// Runs a program to its end, without a shell and without this process's input and output.
/// threads: one; blocks.
#pragma once

#include <optional>
#include <string>
#include <sys/types.h>

#include "apps/fulmar/site/settings.h"
#include "fulmar/time.h"

namespace fulmar::site {

struct Account {
    uid_t user = 0;
    gid_t group = 0;
};

struct ProgramRun {
    /// The first word is searched in PATH, and then in the system's folders for administrators.
    Words words;
    Words variables{};               ///< NAME=VALUE each, beside those of this process
    Duration timeout = seconds(60);  ///< It is killed then. Zero waits without end.
    bool inherits_variables = true;  ///< Otherwise it has only `variables`, and a service's PATH.
    std::string folder{};            ///< where it runs, if not here
    /// It then has no other groups and no terminal, and its process group ends with it.
    std::optional<Account> account{};
};

struct ProgramEnd {
    int status = -1;  ///< It is negative if the program could not start, or was killed.
    std::string output{};
    std::string errors{};

    /// Returns the last line of its errors, or else how it has ended.
    [[nodiscard]] std::string reason() const;
};

[[nodiscard]] ProgramEnd run_program(const ProgramRun& run);
/// Searches as run_program() does. Returns an empty text if there is none.
[[nodiscard]] std::string find_program(const std::string& name);
/// Returns the path of the program that runs.
[[nodiscard]] std::string own_program();

}  // namespace fulmar::site
