/// A verb that only reads finds this machine's member by itself, if there is exactly one. A verb that changes
/// or sends something never does. member_search.cc lists the verbs.
/// threads: one.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <string_view>

namespace fulmar::cli {

/// Makes the options optional that the search fills in, and says so in their help. Call it when all verbs are
/// there.
void add_member_search(CLI::App& app);

/// Gives the parsed verb its member's directory, unless the user has said what to read. `name` is such as
/// `cluster status`. Returns kExitPass if the verb is to run. Otherwise it has reported why not.
[[nodiscard]] int search_member(CLI::App& app, std::string_view name);

/// Searches again for a verb that waits, since its member may have started or moved meanwhile. Returns `dir`
/// if a member runs there, if the verb may not search, or if not exactly one member runs.
[[nodiscard]] std::string search_member_again(const std::string& dir);

}  // namespace fulmar::cli
