// fulmar sequencer log --member-dir: reads a member's files, each block checked against its checksum.
#include <optional>
#include <utility>

#include "apps/fulmar/sequencer/log.h"
#include "apps/fulmar/stored/order_sources.h"
#include "cluster/snapshot_file.h"

namespace fulmar::cli {

namespace {

/// Returns the newest snapshot before the selection. Without one, the export reads the log from its start,
/// with the names of the oldest snapshot.
Result<OrderSources> start_in_directory(
    DirectoryLog& log, const OrderSelection& selection, ExportConsole& console) {
    const std::int64_t log_start = log.recording.start_position;
    if (selection.after_position > 0 && selection.after_position < log_start) {
        return fail(ErrorCode::kGeneric,
            "the log in " + log.dir + " begins at position " + std::to_string(log_start) +
                ", after --after-position: read the backup with --from, or leave the option out to get what is left");
    }
    std::optional<OrderSources> oldest;
    for (const std::int64_t position : log.snapshots) {
        auto sources = read_order_sources(log.storage, cluster::snapshot_name(position));
        if (!sources) {
            console.tell(sources.error().message + "; the export does without it");
        } else if ((position >= log_start && position <= selection.after_position) ||
                   selection.begins_after(sources->place.index, sources->place.time_ns)) {
            return sources;
        } else {
            oldest = *std::move(sources);
        }
    }
    if (!oldest && log_start > 0) {
        return fail(ErrorCode::kGeneric, "no snapshot in " + log.dir + " names the sources of its log: " +
                                             "read another member's directory, or the backup");
    }
    return OrderSources{
        {.position = log_start}, oldest ? std::move(oldest->names) : std::vector<std::string>()};
}

}  // namespace

Status export_from_directory(const std::string& dir, OrderExport& out, ExportConsole& console) {
    FULMAR_TRY(log, DirectoryLog::open(dir));
    FULMAR_TRY(start, start_in_directory(log, out.selection(), console));
    out.begin({.name = "this member's log", .advice = "look in the backup, with --backup-dir"}, start.place,
        std::move(start.names));
    FULMAR_TRY_VOID(
        log.read(start.place.position, taker_for(out, console, start.place.position, log.tail.end())));
    if (stop_requested()) {
        return Done{};
    }
    out.on_end_of_log();
    out.flush();
    if (out.wants_more()) {
        console.tell(
            "the last events may be uncommitted, and the cluster may have later ones, since a member's "
            "directory does not record the commit");
    }
    return Done{};
}

}  // namespace fulmar::cli
