// fulmar backup retire: ends a backup's claim on the log.
#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "apps/fulmar/backup/members.h"
#include "apps/fulmar/backup/verbs.h"
#include "apps/fulmar/cluster/operator_line.h"
#include "apps/watch/service/member_facts.h"
#include "base/printable.h"

namespace fulmar::cli {
namespace {

struct BackupRetireOptions {
    Common common;
    MemberLogin login;
    std::string name;
};

/// Repeats `is_retired` until it returns true.
Status await_retirement(const MemberLogin& login, const std::function<Result<bool>()>& is_retired) {
    constexpr double kRepeat_s = 0.05;
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::nanoseconds(login.timeout().ns);
    do {
        FULMAR_TRY(is_done, is_retired());
        if (is_done) {
            return Done{};
        }
    } while (std::chrono::steady_clock::now() < deadline && wait_seconds(kRepeat_s));
    return fail(ErrorCode::kGeneric,
        "the retirement is not committed yet: `fulmar cluster status` shows whether it comes, or why not");
}

Status retire_at_member(const BackupRetireOptions& options, OperatorLine& line) {
    FULMAR_TRY_VOID(line.command({.verb = cluster::OperatorVerb::kRetireBackup, .backup = options.name}));
    return await_retirement(options.login, [&]() -> Result<bool> {
        FULMAR_TRY(status, line.status());
        return !std::ranges::contains(
            watch::backup_standings(status), base::printable(options.name), &watch::BackupStanding::name);
    });
}

Status retire_backup(const BackupRetireOptions& options) {
    FULMAR_TRY(local, OperatorLine::open_instead_of_login(options.common, "backup", options.login));
    if (local != nullptr) {
        return retire_at_member(options, *local);
    }
    FULMAR_TRY(members, BackupMembers::open(options.common, options.login, false));
    FULMAR_TRY(before, members.list_claims());
    if (before.find(options.name) == nullptr) {
        return fail(ErrorCode::kGeneric, cluster::explain_unknown_backup(options.name, before.claims));
    }
    const auto request = cluster::encode_visit<cluster::RetireBackup>(
        [&](sbe::Encoder<cluster::RetireBackup>& retire) { retire.data<"name">(options.name); });
    return await_retirement(options.login, [&]() -> Result<bool> {
        FULMAR_TRY(list, members.ask_leader(request));
        return list.find(options.name) == nullptr;
    });
}

}  // namespace

Run add_backup_retire(CLI::App& backup) {
    auto options = std::make_shared<BackupRetireOptions>();
    auto* verb = backup.add_subcommand(
        "retire", "end a backup's claim on the members' log, and its process; its directory stays");
    verb->add_option("NAME", options->name, "the backup's --name")->required()->check(backup_name_check());
    verb->add_flag("--json", options->common.json, "one JSON object per line");
    add_dir(*verb, options->common.dir);
    add_member_login(*verb, options->login, "one of the members' `admins`");
    verb->get_option("--members")->required(false);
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
