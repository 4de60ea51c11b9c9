// fulmar backup prune: removes the oldest part of a backup.
#include "backup/prune.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <sys/stat.h>
#include <unistd.h>

#include "apps/fulmar/backup/text.h"
#include "apps/fulmar/backup/verbs.h"
#include "apps/fulmar/stored/backup_directory.h"
#include "apps/fulmar/work_progress.h"
#include "base/printable.h"
#include "base/units.h"
#include "config/advice.h"
#include "config/duration.h"
#include "config/size.h"
#include "drivers/archive_runtime/directory_lock.h"
#include "drivers/flags/number_flags.h"

namespace fulmar::cli {
namespace {

using Json = nlohmann::ordered_json;

struct BackupPruneOptions {
    std::string dir;
    bool json = false;
    std::string age;
    std::optional<std::uint64_t> length_max;
    bool is_confirmed = false;
    std::uint64_t first_manifest = 1;
};

/// Says why an application keeps a pruning from going further, and what helps.
std::string holder_text(const backup::Catalog& catalog, const std::string& name) {
    const auto& cluster = catalog.cluster();
    const std::string shown = config::shell_word(base::printable(name));
    if (cluster && std::ranges::count(cluster->applications, name, &backup::ApplicationFacts::name) == 0) {
        return shown +
               " is retired, but needs older log until the backup has a later snapshot of the members: take one "
               "with `fulmar cluster snapshot`";
    }
    const auto is_ahead = [&](const backup::ApplicationSnapshot& each) {
        return each.name == name &&
               each.kept.place.position > catalog.end().value_or(backup::Place{}).position;
    };
    if (std::ranges::any_of(catalog.application_snapshots(), is_ahead)) {
        return shown +
               " needs older log until the backup's log reaches its newer snapshot: let the backup go on, on a "
               "larger disk if this one is full";
    }
    return fmt::format(
        "{0} needs older log: while a replica runs, take a snapshot with `fulmar sequencer snapshot {0} --dir DRIVER-DIR`, and let the "
        "backup copy it; if it is gone for good, give up its state with `fulmar sequencer retire {0} --dir DRIVER-DIR`",
        shown);
}

void print_plan_text(
    BackupDirectory& directory, const backup::PrunePlan& plan, const BackupPruneOptions& options) {
    const backup::Catalog& catalog = directory.catalog();
    if (!directory.load().pruned_names().empty()) {
        fmt::print("{} what an earlier pruning has left of the manifests before {}\n",
            options.is_confirmed ? "removing" : "would remove", catalog.links().front().number);
    }
    if (const auto& pruning = plan.pruning) {
        fmt::print("{} manifests {} to {} and their {}, with {}\n",
            options.is_confirmed ? "removing" : "would remove", pruning->first_removed,
            pruning->first_kept - 1, base::count_text(pruning->files, "file"),
            base::size_text(pruning->length));
        if (pruning->end != pruning->begin) {
            fmt::print("that is the log from {} to {}\n", backup_place_text(catalog, pruning->begin),
                backup_place_text(catalog, pruning->end));
        }
    } else {
        fmt::print("nothing {}to remove\n", directory.load().pruned_names().empty() ? "" : "else ");
    }
    fmt::print("{} are left{}\n", base::size_text(plan.length_left),
        plan.restorable_from ? ", restorable from " + backup_place_text(catalog, *plan.restorable_from) : "");
    if (!plan.held_by.empty()) {
        fmt::print("{}\n", holder_text(catalog, plan.held_by));
    } else if (options.length_max && plan.length_left > *options.length_max) {
        fmt::print(
            "that is more than --max-size, but the rest can go only after a newer snapshot of the members\n");
    }
    if (plan.pruning && !options.is_confirmed) {
        fmt::print("nothing was removed: add --yes to do it\n");
    }
}

void print_plan_json(const backup::PrunePlan& plan, bool is_removed) {
    const backup::Pruning pruning = plan.pruning.value_or(backup::Pruning{});
    print_json({{"removed", is_removed && plan.pruning.has_value()},
        {"manifests", pruning.first_kept - pruning.first_removed}, {"files", pruning.files},
        {"bytes", pruning.length}, {"until", plan.pruning ? backup_place_json(pruning.end) : Json()},
        {"bytes_left", plan.length_left},
        {"restorable_from", plan.restorable_from ? backup_place_json(*plan.restorable_from) : Json()},
        {"held_by", plan.held_by}, {"names", plan.names}});
}

Status carry_out(BackupDirectory& directory, const backup::PrunePlan& plan) {
    const std::uint64_t length = plan.pruning ? plan.pruning->length : 0;
    backup::Prune prune(directory.storage().hub(), directory.catalog(), plan, directory.load().pruned_names(),
        drivers::SystemClock().epoch_ns());
    WorkProgress progress;
    run_backup_job(directory.storage(), prune, [&] {
        progress.show("removing", length / std::max<std::size_t>(1, prune.names()) * prune.removed(), length);
    });
    if (const auto& error = prune.error()) {
        return Unexpected{*error};
    }
    directory.keep_reserve();
    return Done{};
}

/// Such an application holds nothing, but the operator must know what the pruning costs.
void warn_of_lost_applications(const backup::Catalog& catalog, const backup::PrunePlan& plan) {
    const auto& cluster = catalog.cluster();
    if (!cluster || !plan.pruning) {
        return;
    }
    for (const backup::ApplicationFacts& each : cluster->applications) {
        if (!each.takes_snapshots && each.first.position >= plan.pruning->begin.position &&
            each.first.position < plan.pruning->end.position) {
            (void)report("backup prune",
                {ErrorCode::kGeneric,
                    "warning: '" + each.name +
                        "' takes no usable snapshots, so the backup cannot restore it after this pruning"});
        }
    }
}

/// The backup could not read another user's manifest, nor take that user's lock. A trial file shows whose the
/// new files would be, since a file server may map users.
Status check_same_owner(const std::string& dir) {
    struct stat of_backup {};
    if (::stat((dir + "/backup.lock").c_str(), &of_backup) != 0 || of_backup.st_uid == ::geteuid()) {
        return Done{};
    }
    std::string trial = dir + "/owner-XXXXXX.new";
    struct stat of_trial {};
    bool is_same = false;
    if (const int fd = ::mkstemps(trial.data(), 4); fd >= 0) {
        is_same = ::fstat(fd, &of_trial) == 0 && of_trial.st_uid == of_backup.st_uid;
        ::close(fd);
        ::unlink(trial.c_str());
    }
    if (is_same) {
        return Done{};
    }
    return fail(
        ErrorCode::kGeneric, fmt::format("the backup runs as user {0}, who could not use this user's files: "
                                         "prune as that user, for example with sudo -u '#{0}'",
                                 of_backup.st_uid));
}

/// Appends the pruning that accounts for oldest files which somebody else has deleted. It removes nothing.
Status record_deletion(BackupDirectory& directory, const BackupPruneOptions& options) {
    const backup::Catalog& catalog = directory.catalog();
    if (const auto& older = directory.load().pruned_names(); !older.empty()) {
        return fail(ErrorCode::kGeneric,
            older.back() +
                " is still there: give the number of the oldest manifest, or move the older ones away");
    }
    if (catalog.pieces().empty() || !catalog.cluster()) {
        return fail(ErrorCode::kGeneric,
            "the rest has no log or no snapshot of the members: run `fulmar backup retire`, and start the backup with a new directory");
    }
    const backup::Catalog::Link before = directory.load().before_first();
    const std::uint64_t first = catalog.prunings().empty() ? 1 : catalog.prunings().back().first_kept;
    backup::PrunePlan plan = backup::plan_prune(catalog, {});
    if (first <= before.number) {
        const backup::Place begin = catalog.pieces().front().begin;
        plan.pruning = {.first_removed = first,
            .first_kept = before.number + 1,
            .last_removed = before.hash,
            .begin = begin,
            .end = begin};
    }
    if (options.is_confirmed) {
        FULMAR_TRY_VOID(carry_out(directory, plan));
    }
    if (options.json) {
        print_plan_json(plan, options.is_confirmed);
    } else if (options.is_confirmed || !plan.pruning) {
        fmt::print("the chain records that the manifests before {} are deleted\n", before.number + 1);
    } else {
        fmt::print(
            "would record that the manifests before {} are deleted: add --yes to do it\n", before.number + 1);
    }
    return Done{};
}

/// The log that stays must be there. The pieces up to the first restorable place are read like the snapshots
/// at the cut.
Status check_kept_log(BackupDirectory& directory, backup::PrunePlan& plan) {
    for (const auto& piece : directory.catalog().pieces()) {
        if (!plan.pruning || piece.manifest < plan.pruning->first_kept) {
            continue;
        }
        if (const Status present = directory.check_presence(piece.file); !present) {
            return fail(ErrorCode::kGeneric, "nothing is removed, because " + present.error().message +
                                                 ", or take new snapshots and prune beyond it");
        }
        if (plan.restorable_from && piece.begin.position <= plan.restorable_from->position) {
            plan.bases.push_back(piece.file);
        }
    }
    return Done{};
}

Status prune_backup(const BackupPruneOptions& options) {
    std::optional<drivers::DirectoryLock> lock;
    if (std::error_code failed; options.is_confirmed && std::filesystem::is_directory(options.dir, failed)) {
        FULMAR_TRY_VOID(check_same_owner(options.dir));
        FULMAR_TRY(taken, drivers::DirectoryLock::take(options.dir, "prune.lock"));
        lock.emplace(std::move(taken));
    }
    using enum BackupDirectory::Access;
    FULMAR_TRY(directory,
        BackupDirectory::open(options.dir, options.is_confirmed ? kChange : kPlan, options.first_manifest));
    if (const auto& fault = directory.fault()) {
        return fail(fault->code, fault->message + "; a damaged backup is not pruned");
    }
    if (options.first_manifest > 1) {
        return record_deletion(directory, options);
    }
    if (const auto unread = directory.load().rules_error()) {
        return fail(unread->code,
            unread->message +
                ", so it is not known which snapshots are usable: fetch it from a copy of the backup, or run `fulmar cluster snapshot` and let the backup copy that");
    }
    backup::PruneLimits limits{.length_max = options.length_max};
    if (const auto age = config::parse_duration(options.age)) {
        limits.keep_from_ns = drivers::SystemClock().epoch_ns() - age->ns;
    }
    backup::PrunePlan plan = backup::plan_prune(directory.catalog(), limits);
    FULMAR_TRY_VOID(check_kept_log(directory, plan));
    warn_of_lost_applications(directory.catalog(), plan);
    if (!options.json) {
        print_plan_text(directory, plan, options);
        std::fflush(stdout);
    }
    if (options.is_confirmed) {
        FULMAR_TRY_VOID(carry_out(directory, plan));
    }
    if (options.json) {
        print_plan_json(plan, options.is_confirmed);
    }
    return Done{};
}

}  // namespace

Run add_backup_prune(CLI::App& backup) {
    auto options = std::make_shared<BackupPruneOptions>();
    auto* verb = backup.add_subcommand("prune",
        "show which old part of a backup can go, and remove it with --yes; the backup may be running");
    add_backup_directory(*verb, options->dir, options->json);
    const auto check_age = [](const std::string& text) -> std::string {
        const auto age = config::parse_duration(text);
        return age ? config::ambiguity_of_duration(text) : age.error().message;
    };
    verb->add_option("--keep", options->age, "every place of this age or less stays restorable, such as 30d")
        ->type_name("AGE")
        ->check(CLI::Validator(check_age, ""));
    const auto check_unit = [](std::string text) {
        std::erase(text, ' ');
        drivers::rewrite_count(text);
        return config::ambiguity_of_large_size(text);
    };
    drivers::add_size(
        *verb, "--max-size", options->length_max, "remove until the backup is no larger, such as 500g")
        ->check(drivers::non_negative())
        // The last transformation runs first, and so sees the text as it was typed.
        ->transform(CLI::Validator(check_unit, ""));
    add_first_manifest(*verb, options->first_manifest);
    verb->get_option("--first-manifest")
        ->description(
            "only record that the manifests before this one were deleted, so that the chain is whole again")
        ->excludes("--keep", "--max-size");
    verb->add_flag("--yes", options->is_confirmed, "remove it; without this, nothing is changed");
    return [options] {
        if (options->age.empty() && !options->length_max && options->first_manifest == 1) {
            return report("backup prune",
                {ErrorCode::kGeneric, "say what to keep, with --keep AGE or --max-size SIZE"}, kExitUsage);
        }
        const Status pruned = prune_backup(*options);
        return pruned ? kExitPass : report("backup prune", pruned.error());
    };
}

}  // namespace fulmar::cli
