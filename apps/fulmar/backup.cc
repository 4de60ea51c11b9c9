// fulmar backup: a copy of a cluster's history in a directory.
#include <algorithm>
#include <cstdio>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/fulmar/backup_verbs.h"

namespace fulmar::cli {

namespace {

/// The output may hold a head or a new history, which must not get lost unnoticed.
int run_and_check_output(const std::string& name, const Run& run) {
    int status = kExitPass;
    try {
        status = run();
    } catch (const std::system_error&) {
        if (std::ferror(stdout) == 0) {
            throw;
        }
    }
    if (status == kExitPass && (std::fflush(stdout) != 0 || std::ferror(stdout) != 0)) {
        return report("backup " + name,
            {ErrorCode::kGeneric, "the output cannot be written, so it is incomplete: check where it goes"});
    }
    return status;
}

}  // namespace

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
        // A running backup outlasts the reader of its lines.
        return chosen->first == "run" ? chosen->second()
                                      : run_and_check_output(chosen->first, chosen->second);
    };
}

}  // namespace fulmar::cli
