#include "apps/fulmar/cluster/status_history.h"

#include <fmt/format.h>
#if FMT_VERSION >= 90000
#include <fmt/std.h>  // Later versions format std::byte only here.
#endif
#include <nlohmann/json.hpp>
#include <string>

#include "apps/watch/service/member_facts.h"
#include "base/printable.h"
#include "base/units.h"
#include "cluster/history_entries.h"

namespace fulmar::cli {

namespace {

using Json = nlohmann::ordered_json;

cluster::Branch present_branch(const MemberStatus& status) {
    return {.id = {status->get<"historyHigh">().value_or(0), status->get<"historyLow">().value_or(0)},
        .cause = static_cast<cluster::BranchCause>(status->get<"branchCause">().value_or(0)),
        .position = status->get<"branchPosition">().value_or(0)};
}

void print_level(const MemberStatus& status, const health::Reader& reader) {
    const int level = status->get<"level">().value_or(0);
    if (level == 0) {
        return;  // The member is of an older version, or has applied nothing yet.
    }
    std::string line = fmt::format("level {}", level);
    if (const cluster::Branch branch = present_branch(status); branch.id.is_set()) {
        line += ", history " + to_string(branch.id);
        if (branch.cause != cluster::BranchCause::kCreated) {
            line += fmt::format(" ({} at position {})", to_string(branch.cause), branch.position);
        }
    }
    if (const int newest = status->get<"newestLevel">().value_or(0); level < newest) {
        const std::string_view obstacles = status->data<"upgradeObstacles">();
        line += obstacles.empty()
                    ? fmt::format(": all members know level {}, and {} raises it for good", newest,
                          config::advised({"cluster upgrade"}, reader.dir) + reader.where)
                    : fmt::format(": level {} has to wait, since {}", newest, base::printable(obstacles));
    }
    fmt::print("{}\n", line);
}

}  // namespace

nlohmann::ordered_json history_json(const MemberStatus& status) {
    const int level = status->get<"level">().value_or(1);
    const cluster::Branch branch = present_branch(status);
    return {{"level", level == 0 ? nullptr : Json(level)},
        {"newest_level", status->get<"newestLevel">().value_or(1)},
        {"upgrade_waits_for", status->data<"upgradeObstacles">()},
        {"history", branch.id.is_set() ? Json(to_string(branch.id)) : nullptr},
        {"branch", branch.id.is_set()
                       ? Json{{"cause", to_string(branch.cause)}, {"position", branch.position}}
                       : Json(nullptr)},
        {"open_replays", status->get<"areReplaysOpen">().value_or(0) != 0},
        {"backups", watch::backups_json(status)}};
}

void print_history(const MemberStatus& status, const health::Reader& reader) {
    print_level(status, reader);
    if (status->get<"areReplaysOpen">().value_or(0) != 0) {
        fmt::print("readers may replay the log without a login (`open-replays`)\n");
    }
    for (const watch::BackupStanding& backup : watch::backup_standings(status)) {
        fmt::print("backup {} has the log up to {} ({} behind, reported {} ago), head {}\n", backup.name,
            backup.position, base::size_text(backup.bytes_behind),
            base::duration_text(nanoseconds(backup.report_age_ns)), backup.head);
    }
}

}  // namespace fulmar::cli
