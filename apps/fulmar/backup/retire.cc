// fulmar backup retire: ends a backup's claim on the log.
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "apps/fulmar/backup/members.h"
#include "apps/fulmar/backup/verbs.h"
#include "base/printable.h"

namespace fulmar::cli {
namespace {

struct BackupRetireOptions {
    Common common;
    MemberLogin login;
    std::string name;
};

Status retire_backup(const BackupRetireOptions& options) {
    constexpr double kRepeat_s = 0.05;
    FULMAR_TRY(members, BackupMembers::open(options.common, options.login, false));
    FULMAR_TRY(before, members.list_claims());
    if (before.find(options.name) == nullptr) {
        std::string known;
        for (const cluster::BackupClaim& claim : before.claims) {
            known += (known.empty() ? "" : ", ") + base::printable(claim.name);
        }
        return fail(ErrorCode::kGeneric, fmt::format("the members know no backup '{}': they know {}",
                                             options.name, known.empty() ? "none at all" : known));
    }
    const auto request = cluster::encode_visit<cluster::RetireBackup>(
        [&](sbe::Encoder<cluster::RetireBackup>& retire) { retire.data<"name">(options.name); });
    const Instant deadline = members.client().now() + options.login.timeout();
    do {
        FULMAR_TRY(list, members.ask_leader(request));
        if (list.find(options.name) == nullptr) {
            return Done{};
        }
    } while (members.client().now() < deadline && wait_seconds(kRepeat_s));
    return fail(ErrorCode::kGeneric,
        "the retirement is not committed yet: `fulmar cluster status` shows whether it comes, or why not");
}

}  // namespace

Run add_backup_retire(CLI::App& backup) {
    auto options = std::make_shared<BackupRetireOptions>();
    auto* verb = backup.add_subcommand(
        "retire", "end a backup's claim on the members' log, and its process; its directory stays");
    verb->add_option("NAME", options->name, "the backup's --name")->required()->check(backup_name_check());
    verb->add_flag("--json", options->common.json, "one JSON object per line");
    add_backup_members(*verb, options->common, options->login);
    return [options] {
        if (const Status retired = retire_backup(*options); !retired) {
            return report("backup retire", retired.error());
        }
        if (options->common.json) {
            print_json({{"retired", options->name}});
        } else {
            fmt::print("retired the backup {}\n", options->name);
        }
        return kExitPass;
    };
}

}  // namespace fulmar::cli
