// fulmar backup verify: reads a whole backup, and checks it against its chain and a head.
#include <algorithm>
#include <csignal>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "apps/fulmar/backup/members.h"
#include "apps/fulmar/backup/text.h"
#include "apps/fulmar/backup/verbs.h"
#include "apps/fulmar/stored/backup_directory.h"
#include "apps/fulmar/work_progress.h"
#include "backup/verification.h"
#include "base/hex.h"
#include "base/printable.h"
#include "base/units.h"
#include "base/utc_text.h"
#include "config/advice.h"

namespace fulmar::cli {
namespace {

using Json = nlohmann::ordered_json;

struct BackupVerifyOptions {
    std::string dir;
    Common common;
    MemberLogin login;
    std::string head;
    std::string name;
    std::uint64_t first_manifest = 1;
};

struct BackupVerdict {
    std::vector<backup::Damage> damage;
    std::vector<std::string> strays;
    std::optional<std::uint64_t> confirmed_until;  ///< the manifest whose hash --head or the members have
    std::optional<cluster::BackupClaim> claim{};   ///< whose head the chain has
    std::vector<std::string> lacking{};  ///< the applications that a restore to the end cannot rebuild
    std::size_t files = 0;
    std::uint64_t length = 0;
};

Result<std::uint64_t> find_given_head(const backup::Catalog& catalog, const std::string& text) {
    const backup::Hash head = backup::parse_hash(text).value_or(backup::Hash{});
    if (const auto number = catalog.find(head)) {
        return *number;
    }
    const std::uint64_t first = catalog.links().front().number;
    return fail(ErrorCode::kGeneric,
        fmt::format(
            "no manifest has the head {}, so the backup's end is missing or replaced (it ends with {}){}: "
            "fetch the rest from a copy of the backup",
            text, backup::manifest_name(catalog.head().number),
            first > 1 ? fmt::format(", or the head is older than manifest {} and was pruned", first) : ""));
}

/// Returns the claim whose head the chain must reach. A directory that has run under several names has the
/// heads of all, and the old ones say nothing about its end. So without a name every head must be there.
Result<cluster::BackupClaim> find_members_head(
    const backup::Catalog& catalog, const backup::ClaimList& list, const std::string& name) {
    if (list.history != catalog.history()) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "the members are of history {} and the backup is of {}, so they do not know its head: give "
                "one with --head",
                to_string(list.history), to_string(catalog.history())));
    }
    std::vector<cluster::BackupClaim> claims = list.claims;
    std::erase_if(claims, [&](const auto& each) { return !name.empty() && each.name != name; });
    if (claims.empty()) {
        return fail(
            ErrorCode::kGeneric, fmt::format("the members know no backup{}, so they have no head to compare: "
                                             "give one with --head",
                                     name.empty() ? "" : " '" + name + "'"));
    }
    const auto number_of = [&](const cluster::BackupClaim& each) { return catalog.find(each.head); };
    const cluster::BackupClaim oldest = std::ranges::min(claims, {}, number_of);
    if (number_of(oldest)) {
        return std::ranges::max(claims, {}, number_of);
    }
    const std::string lack =
        fmt::format("no manifest has the members' head {} of '{}'", base::to_hex(oldest.head), oldest.name);
    return fail(ErrorCode::kGeneric,
        claims.size() > 1
            ? lack +
                  ", so that is another backup or this one's end is missing: say with --name which one this is"
            : fmt::format(
                  "{}, so the backup's end is missing or replaced (it ends with {}): fetch the rest from a copy of the backup",
                  lack, backup::manifest_name(catalog.head().number)));
}

BackupVerdict examine(BackupDirectory& directory, const BackupVerifyOptions& options,
    const std::optional<backup::ClaimList>& claims) {
    const backup::Catalog& catalog = directory.catalog();
    backup::Verification verification(directory.storage().hub(), catalog);
    WorkProgress progress;
    run_backup_job(directory.storage(), verification,
        [&] { progress.show("verifying", verification.length_checked(), verification.length()); });
    BackupVerdict verdict{
        .damage = verification.damage(), .files = verification.files(), .length = verification.length()};
    if (const auto& fault = directory.fault()) {
        verdict.damage.push_back({directory.load().faulty_name(), fault->message});
        return verdict;
    }
    if (const std::uint64_t number = directory.load().changed_pruned(); number != 0) {
        const std::string name = backup::manifest_name(number);
        verdict.damage.push_back(
            {name, name + " is pruned, and has been changed or cannot be read: fetch it from a "
                          "copy of the backup, or remove it with `fulmar backup prune`"});
    }
    verdict.strays = verification.strays(directory.load().entries());
    const auto confirm = [&](const Result<std::uint64_t>& found) {
        if (found) {
            verdict.confirmed_until = std::max(*found, verdict.confirmed_until.value_or(0));
        } else {
            verdict.damage.push_back({"", found.error().message});
        }
    };
    if (!options.head.empty()) {
        confirm(find_given_head(catalog, options.head));
    }
    if (claims) {
        const auto claim = find_members_head(catalog, *claims, options.name);
        if (claim) {
            verdict.claim = *claim;
            confirm(catalog.find(claim->head).value_or(0));
        } else {
            confirm(Unexpected{claim.error()});
        }
    }
    const EndLacks lacks = lacks_at_end(catalog);
    verdict.lacking = lacks.applications;
    for (const std::string& error : lacks.errors) {
        verdict.damage.push_back({"", error});
    }
    for (const backup::Gap& gap : catalog.gaps()) {
        verdict.damage.push_back({"",
            fmt::format(
                "the backup has a gap from {} to {}, since the members had purged that log: look for it in "
                "another backup, and prune this one beyond the gap; see \"A backup with a gap fails\" in CHANGELOG.md",
                backup_place_text(catalog, gap.begin), backup_place_text(catalog, gap.end))});
    }
    return verdict;
}

void print_verdict_json(const backup::Catalog& catalog, const BackupVerdict& verdict) {
    Json damage = Json::array();
    for (const backup::Damage& each : verdict.damage) {
        damage.push_back({{"file", each.file}, {"text", each.text}});
    }
    print_json({{"ok", verdict.damage.empty()}, {"history", to_string(catalog.history())},
        {"head", base::to_hex(catalog.head().hash)}, {"last_manifest", catalog.head().number},
        {"confirmed_until", verdict.confirmed_until ? Json(*verdict.confirmed_until) : Json()},
        {"members_head_of", verdict.claim ? Json(verdict.claim->name) : Json()}, {"files", verdict.files},
        {"bytes", verdict.length}, {"gaps", catalog.gaps().size()}, {"damage", damage},
        {"strays", verdict.strays}, {"lacking", verdict.lacking}});
}

void print_verdict_text(const backup::Catalog& catalog, const BackupVerdict& verdict) {
    for (const std::string& name : verdict.strays) {
        fmt::print("{} is in no manifest of the chain, so it is not verified\n", base::printable(name));
    }
    // The first damage is the command's error.
    for (std::size_t at = 1; at < verdict.damage.size(); ++at) {
        fmt::print("also: {}\n", base::printable(verdict.damage[at].text));
    }
    if (!verdict.damage.empty()) {
        return;
    }
    fmt::print("verified {} and {} with {}\n", base::count_text(catalog.links().size(), "manifest"),
        base::count_text(verdict.files, "file"), base::size_text(verdict.length));
    for (const std::string& name : verdict.lacking) {
        fmt::print("a restore to the end lacks {}, which has no usable snapshot\n", base::printable(name));
    }
    if (verdict.claim) {
        fmt::print("the members have the head that '{}' reported at {}\n",
            base::printable(verdict.claim->name), base::utc_text(verdict.claim->time_ns));
    }
    if (verdict.confirmed_until) {
        fmt::print("the chain is confirmed up to manifest {}\n", *verdict.confirmed_until);
    } else {
        fmt::print("only --head or --members can show that the end is not missing or replaced\n");
    }
    fmt::print("head {} (manifest {})\n", base::to_hex(catalog.head().hash), catalog.head().number);
}

Status verify_backup(const BackupVerifyOptions& options) {
    // The members are asked first. A running backup has written each head before it reports it.
    std::optional<backup::ClaimList> claims;
    if (!options.login.addresses.members.empty()) {
        FULMAR_TRY(members, BackupMembers::open(options.common, options.login, false));
        FULMAR_TRY(list, members.list_claims());
        claims = std::move(list);
    }
    // The members' driver is gone, so a signal may end the process at once again.
    std::signal(SIGINT, SIG_DFL);
    std::signal(SIGTERM, SIG_DFL);
    FULMAR_TRY(directory,
        BackupDirectory::open(options.dir, BackupDirectory::Access::kVerify, options.first_manifest));
    const BackupVerdict verdict = examine(directory, options, claims);
    (options.common.json ? print_verdict_json : print_verdict_text)(directory.catalog(), verdict);
    if (!verdict.damage.empty()) {
        return fail(ErrorCode::kGeneric, verdict.damage.front().text);
    }
    return Done{};
}

}  // namespace

Run add_backup_verify(CLI::App& backup) {
    auto options = std::make_shared<BackupVerifyOptions>();
    auto* verb = backup.add_subcommand(
        "verify", "read a whole backup, name what is changed or missing, and print the head of its chain");
    add_backup_directory(*verb, options->dir, options->common.json);
    const auto check_hash = [](const std::string& text) -> std::string {
        return backup::parse_hash(text) ? "" : "a head is a SHA-256 of 64 hexadecimal digits";
    };
    verb->add_option("--head", options->head, "a head that was noted earlier; the chain must reach it")
        ->type_name("HASH")
        ->check(CLI::Validator(check_hash, ""));
    add_first_manifest(*verb, options->first_manifest);
    add_backup_members(*verb, options->common, options->login);
    verb->get_option("--members")
        ->required(false)
        ->check([](const std::string& list) { return list.empty() ? "the list of members is empty" : ""; })
        ->description("the chain must reach the head that these members have: 0=host:port,1=host:port,...");
    verb->add_option(
            "--name", options->name, "the name under which this backup runs, where the members know several")
        ->needs("--members")
        ->check(backup_name_check());
    return [options] {
        const Status verified = verify_backup(*options);
        return verified ? kExitPass : report("backup verify", verified.error());
    };
}

}  // namespace fulmar::cli
