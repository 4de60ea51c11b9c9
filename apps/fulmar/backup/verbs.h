/// The verbs of `fulmar backup`.
#pragma once

#include <string>

#include "apps/fulmar/command.h"

namespace fulmar::cli {

/// Adds `fulmar backup` with all its verbs.
Run add_backup(CLI::App& app);

/// Adds DIR and --json.
void add_backup_directory(CLI::App& verb, std::string& dir, bool& json);
/// Adds --first-manifest.
void add_first_manifest(CLI::App& verb, std::uint64_t& number);

Run add_backup_run(CLI::App& backup);
Run add_backup_list(CLI::App& backup);
Run add_backup_verify(CLI::App& backup);
Run add_backup_prune(CLI::App& backup);
Run add_backup_restore(CLI::App& backup);
Run add_backup_retire(CLI::App& backup);

}  // namespace fulmar::cli
