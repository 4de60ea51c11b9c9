/// The verbs of `fulmar cluster` that read a member's directory, and those of a client; the others ask a
/// running member.
#pragma once

#include <string>

#include "apps/fulmar/command.h"

namespace fulmar::cli {

/// Adds DIR and --json.
void add_member_directory(CLI::App& verb, std::string& dir, bool& json);

Run add_cluster_log(CLI::App& cluster);
Run add_cluster_move(CLI::App& cluster);
Run add_cluster_takeover(CLI::App& cluster);
Run add_cluster_recover(CLI::App& cluster);
Run add_cluster_import(CLI::App& cluster);
Run add_cluster_verify(CLI::App& cluster);
Run add_cluster_put(CLI::App& cluster);
Run add_cluster_get(CLI::App& cluster);
Run add_cluster_delete(CLI::App& cluster);

}  // namespace fulmar::cli
