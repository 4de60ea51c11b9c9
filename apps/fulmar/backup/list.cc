// fulmar backup list: what can be restored from a backup.
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "apps/fulmar/backup/text.h"
#include "apps/fulmar/backup/verbs.h"
#include "apps/fulmar/stored/backup_directory.h"
#include "base/hex.h"
#include "base/printable.h"
#include "base/units.h"

namespace fulmar::cli {
namespace {

using Json = nlohmann::ordered_json;

struct BackupListOptions {
    std::string dir;
    bool json = false;
    bool shows_snapshots = false;
    std::uint64_t first_manifest = 1;
};

std::uint64_t total_length(const backup::Catalog& catalog) {
    std::uint64_t length = 0;
    for (const backup::Catalog::Link& link : catalog.links()) {
        length += link.length;
    }
    return length;
}

nlohmann::ordered_json stretch_json(const backup::Stretch& stretch) {
    nlohmann::ordered_json lacking = nlohmann::ordered_json::array();
    for (const backup::ApplicationFacts& application : stretch.lacking) {
        lacking.push_back(application.name);
    }
    return {{"after", backup_place_json(stretch.begin)}, {"until", backup_place_json(stretch.end)},
        {"restorable_from",
            stretch.restorable_from ? backup_place_json(*stretch.restorable_from) : nlohmann::ordered_json()},
        {"lacking", lacking}};
}

void print_list_json(const backup::Catalog& catalog) {
    const auto array_of = [](const auto& items, const auto& convert) {
        Json array = Json::array();
        for (const auto& each : items) {
            array.push_back(convert(each));
        }
        return array;
    };
    const auto& cluster = catalog.cluster();
    print_json({{"history", to_string(catalog.history())}, {"sequencer", cluster && cluster->is_sequencer},
        {"head", base::to_hex(catalog.head().hash)}, {"first_manifest", catalog.links().front().number},
        {"last_manifest", catalog.head().number}, {"pieces", catalog.pieces().size()},
        {"bytes", total_length(catalog)}, {"stretches", array_of(catalog.stretches(), stretch_json)},
        {"gaps", array_of(catalog.gaps(),
                     [](const backup::Gap& gap) {
                         return Json{
                             {"after", backup_place_json(gap.begin)}, {"until", backup_place_json(gap.end)}};
                     })},
        {"member_snapshots", array_of(catalog.member_snapshots(),
                                 [](const backup::MemberSnapshot& each) {
                                     return Json{{"at", backup_place_json(each.place)},
                                         {"file", each.file.name}, {"bytes", each.file.length}};
                                 })},
        {"application_snapshots",
            array_of(catalog.application_snapshots(), [&](const backup::ApplicationSnapshot& each) {
                return Json{{"application", each.name}, {"version", each.kept.version},
                    {"at", backup_place_json(each.kept.place)}, {"file", each.file.name},
                    {"bytes", each.file.length}, {"withdrawn", catalog.is_withdrawn(each.kept)}};
            })}});
}

void print_range(
    const backup::Catalog& catalog, const char* what, const backup::Place& from, const backup::Place& to) {
    fmt::print("{:<12}{} to {}\n", what, backup_place_text(catalog, from), backup_place_text(catalog, to));
}

void print_stretches(const backup::Catalog& catalog) {
    auto gap = catalog.gaps().begin();
    const auto print_gaps_until = [&](std::int64_t position) {
        for (; gap != catalog.gaps().end() && gap->end.position <= position; ++gap) {
            print_range(catalog, "gap", gap->begin, gap->end);
        }
    };
    for (const backup::Stretch& stretch : catalog.stretches()) {
        print_gaps_until(stretch.begin.position);
        const backup::Place from = stretch.restorable_from.value_or(stretch.end);
        if (from.position > stretch.begin.position) {
            print_range(catalog, "log only", stretch.begin, from);
        }
        if (stretch.restorable_from) {
            print_range(catalog, "restorable", from, stretch.end);
        }
        for (const backup::ApplicationFacts& application : stretch.lacking) {
            fmt::print("{:<12}but without {}, which has no usable snapshot at its end\n", "",
                base::printable(application.name));
        }
    }
    print_gaps_until(INT64_MAX);
    if (catalog.pieces().empty()) {
        fmt::print("nothing can be restored yet, since the backup has no piece of the log\n");
    }
}

void print_snapshots(const backup::Catalog& catalog) {
    for (const backup::MemberSnapshot& each : catalog.member_snapshots()) {
        fmt::print("{:<12}of the members at {}, {}\n", "snapshot", backup_place_text(catalog, each.place),
            base::size_text(each.file.length));
    }
    for (const backup::ApplicationSnapshot& each : catalog.application_snapshots()) {
        fmt::print("{:<12}of {} version {} at {}, {}{}\n", "snapshot", base::printable(each.name),
            each.kept.version, backup_place_text(catalog, each.kept.place), base::size_text(each.file.length),
            catalog.is_withdrawn(each.kept) ? ", withdrawn" : "");
    }
}

void print_list_text(const backup::Catalog& catalog, bool shows_snapshots) {
    fmt::print("{:<12}{}\n", "history", to_string(catalog.history()));
    fmt::print("{:<12}{}, {} and {} in {}\n", "holds", base::count_text(catalog.pieces().size(), "piece"),
        base::count_text(catalog.member_snapshots().size(), "member snapshot"),
        base::count_text(catalog.application_snapshots().size(), "application snapshot"),
        base::size_text(total_length(catalog)));
    print_stretches(catalog);
    if (shows_snapshots) {
        print_snapshots(catalog);
    }
    fmt::print("{:<12}{} (manifest {})\n", "head", base::to_hex(catalog.head().hash), catalog.head().number);
}

Status list_backup(const BackupListOptions& options) {
    FULMAR_TRY(directory,
        BackupDirectory::open(options.dir, BackupDirectory::Access::kRead, options.first_manifest));
    const backup::Catalog& catalog = directory.catalog();
    if (!catalog.is_empty() && options.json) {
        print_list_json(catalog);
    } else if (!catalog.is_empty()) {
        print_list_text(catalog, options.shows_snapshots);
    }
    if (const auto& fault = directory.fault()) {
        return fail(fault->code,
            fault->message + (catalog.is_empty()
                                     ? ""
                                     : "; the list ends before it, and --first-manifest shows what follows"));
    }
    const std::string doubt = "not all of this may be restorable, because ";
    if (const Status present = directory.check_all_present(); !present) {
        return fail(present.error().code, doubt + present.error().message);
    }
    if (const auto unread = directory.load().rules_error()) {
        return fail(unread->code, doubt + unread->message + ": fetch it from a copy of the backup");
    }
    return Done{};
}

}  // namespace

Run add_backup_list(CLI::App& backup) {
    auto options = std::make_shared<BackupListOptions>();
    auto* verb = backup.add_subcommand("list", "show what can be restored from a backup");
    add_backup_directory(*verb, options->dir, options->json);
    verb->add_flag("--snapshots", options->shows_snapshots, "also print a line for each snapshot");
    add_first_manifest(*verb, options->first_manifest);
    return [options] {
        const Status listed = list_backup(*options);
        return listed ? kExitPass : report("backup list", listed.error());
    };
}

}  // namespace fulmar::cli
