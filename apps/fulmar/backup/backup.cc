// fulmar backup: a copy of a cluster's history in a directory.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "apps/fulmar/backup/verbs.h"
#include "drivers/flags/number_flags.h"

namespace fulmar::cli {

void add_backup_directory(CLI::App& verb, std::string& dir, bool& json) {
    verb.add_option("DIR", dir, "the backup's directory")->required();
    verb.add_flag("--json", json, "one JSON object per line");
}

void add_first_manifest(CLI::App& verb, std::uint64_t& number) {
    verb.add_option("--first-manifest", number,
            "ignore the manifests before this one, since one of them is lost; the rest needs snapshots of its own")
        ->type_name("NUMBER")
        ->check(drivers::positive());
}

Run add_backup(CLI::App& app) {
    auto* group = app.add_subcommand(
        "backup", "copy a cluster's log and snapshots into a directory, check the copy, and restore from it");
    group->require_subcommand(1);
    const std::vector<std::pair<std::string, Run>> verbs{{"run", add_backup_run(*group)},
        {"list", add_backup_list(*group)}, {"verify", add_backup_verify(*group)},
        {"prune", add_backup_prune(*group)}, {"restore", add_backup_restore(*group)},
        {"retire", add_backup_retire(*group)}};
    return [group, verbs] {
        const auto chosen =
            std::ranges::find_if(verbs, [&](const auto& verb) { return group->got_subcommand(verb.first); });
        return chosen->second();
    };
}

}  // namespace fulmar::cli
