#include "apps/fulmar/sequencer/tape_source.h"

#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <system_error>
#include <utility>

#include "apps/fulmar/stored/order_sources.h"
#include "cluster/snapshot_file.h"

namespace fulmar::cli {

namespace {

Result<bool> holds_backup(const std::string& dir) {
    std::error_code failed;
    for (std::filesystem::directory_iterator entry(dir, failed), end; !failed && entry != end;
         entry.increment(failed)) {
        if (backup::manifest_number(entry->path().filename().string())) {
            return true;
        }
    }
    if (failed) {
        return fail(ErrorCode::kGeneric,
            fmt::format("cannot list '{}': {}; give a member's `dir`, or a backup's directory", dir,
                failed.message()));
    }
    return false;
}

Status read_to_backups_end(BackupDirectory& directory, std::int64_t from, const LogTaker& taker) {
    FULMAR_TRY_VOID(read_stretch(directory, from, taker));
    for (const backup::Gap& gap : directory.catalog().gaps()) {
        if (gap.begin.position >= from) {
            return fail(ErrorCode::kGeneric,
                fmt::format(
                    "the backup lacks the indexes from {} to {}: end before them with --to, or begin with "
                    "--from after a later snapshot, which `fulmar backup list` shows",
                    gap.begin.index + 1, gap.end.index));
        }
    }
    const auto& fault = directory.fault();
    return fault ? Status(Unexpected{*fault}) : Status(Done{});
}

void add_empty_starts(
    const backup::Catalog& catalog, const sequencer::Place& first, std::vector<TapeStart>& starts) {
    for (const backup::Stretch& stretch : catalog.stretches()) {
        if (first.position < stretch.begin.position || first.position >= stretch.end.position) {
            continue;
        }
        const auto& snapshots = catalog.member_snapshots();
        for (auto each = snapshots.rbegin(); each != snapshots.rend(); ++each) {
            if (each->place.position >= stretch.begin.position && each->place.position <= first.position) {
                starts.push_back({.place = first, .file = each->file.name});
            }
        }
        if (stretch.begin.position == 0) {
            starts.push_back({first});
        }
    }
}

Result<TapeSource> backup_tape_source(
    const std::string& dir, const std::string& name, ExportConsole& console) {
    FULMAR_TRY(opened, open_sequencer_backup(dir, BackupDirectory::Access::kRead));
    const auto directory = std::make_shared<BackupDirectory>(std::move(opened));
    const backup::Catalog& catalog = directory->catalog();
    const backup::ClusterFacts facts = catalog.cluster().value_or(backup::ClusterFacts{});
    const auto application = std::ranges::find(facts.applications, name, &backup::ApplicationFacts::name);
    TapeSource source{.storage = {directory, &directory->storage()},
        .term_length = facts.term_length,
        .end = catalog.pieces().back().end.position,
        .is_registered = application != facts.applications.end(),
        .read = [directory](std::int64_t from, const LogTaker& taker) {
            return read_to_backups_end(*directory, from, taker);
        }};
    if (source.is_registered) {
        source.application = application->id;
        source.rules = catalog.applications().at(application->id).rules.at(INT64_MAX);
        // This is no error yet, because the replay may end before that file.
        if (const auto unread = directory->load().rules_error()) {
            console.tell(unread->message +
                         ", so this replay may lack a switch or a skip: fetch it from a copy of the backup");
        }
    }
    add_empty_starts(catalog, source.is_registered ? application->first : sequencer::Place{}, source.starts);
    for (const backup::ApplicationSnapshot& each : catalog.application_snapshots()) {
        const bool is_its =
            source.is_registered ? each.kept.application == application->id : each.name == name;
        if (is_its && !catalog.is_withdrawn(each.kept) &&
            catalog.piece_at(each.kept.place.position) != nullptr) {
            source.starts.push_back({each.kept.place, each.kept, each.file.name});
        }
    }
    return source;
}

/// Only the claims at the log's end say where an application begins, and which snapshots are not withdrawn.
Result<std::unique_ptr<sequencer::MemberOrder>> state_at_end(DirectoryLog& log, ExportConsole& console) {
    auto state = std::make_unique<sequencer::MemberOrder>();
    std::int64_t from = 0;
    for (const std::int64_t position : log.snapshots) {
        const auto loaded = load_member_order(log.storage, cluster::snapshot_name(position), *state);
        if (loaded) {
            from = *loaded;
            break;
        }
        console.tell(loaded.error().message + "; the replay does without it");
        state = std::make_unique<sequencer::MemberOrder>();
    }
    if (from < log.recording.start_position) {
        return fail(ErrorCode::kGeneric,
            "no snapshot in " + log.dir +
                " has the state before its log: replay another member's directory, or the backup");
    }
    Status applied = Done{};
    // The replay reports damage when it gets there, and may end before.
    (void)log.read(from, {.take = [&](std::span<const std::byte> message,
                                      std::int64_t begin) { applied = state->apply(message, begin); },
                             .wants_more = [&] { return static_cast<bool>(applied); },
                             .on_progress =
                                 [&](std::int64_t position) {
                                     console.show_progress(position - from, log.tail.end() - from);
                                     return true;
                                 }});
    FULMAR_TRY_VOID(applied);
    return state;
}

Result<TapeSource> directory_tape_source(
    const std::string& dir, const std::string& name, ExportConsole& console) {
    FULMAR_TRY(opened, DirectoryLog::open(dir));
    const auto log = std::make_shared<DirectoryLog>(std::move(opened));
    FULMAR_TRY(state, state_at_end(*log, console));
    const sequencer::ClaimedApplication* registered = state->claims().find(name);
    const auto application = registered != nullptr ? *registered : sequencer::ClaimedApplication{};
    TapeSource source{.storage = {log, &log->storage},
        .term_length = log->recording.term_buffer_length,
        .end = log->tail.end(),
        .is_registered = registered != nullptr,
        .read = [log](std::int64_t from, const LogTaker& taker) { return log->read(from, taker); },
        .application = application.id,
        .rules = application.rules};
    for (const std::int64_t position : log->snapshots) {
        if (position <= application.first.position) {
            source.starts.push_back({.place = application.first, .file = cluster::snapshot_name(position)});
        }
    }
    if (log->recording.start_position == 0) {
        source.starts.push_back({application.first});
    }
    for (const sequencer::KeptSnapshot& kept : application.snapshots) {
        if (kept.place.position >= log->recording.start_position) {
            source.starts.push_back({kept.place, kept, kept.file_name()});
        }
    }
    return source;
}

}  // namespace

Result<TapeSource> TapeSource::open(
    const std::string& dir, const std::string& application, ExportConsole& console) {
    FULMAR_TRY(is_backup, holds_backup(dir));
    return is_backup ? backup_tape_source(dir, application, console)
                     : directory_tape_source(dir, application, console);
}

}  // namespace fulmar::cli
