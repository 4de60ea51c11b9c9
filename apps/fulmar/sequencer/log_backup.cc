// fulmar sequencer log --backup-dir: reads the pieces of a backup, each checked against its manifest.
#include <algorithm>
#include <utility>

#include "apps/fulmar/sequencer/log.h"
#include "apps/fulmar/stored/backup_directory.h"
#include "apps/fulmar/stored/order_sources.h"

namespace fulmar::cli {

namespace {

/// Returns the beginning of the last piece before which nothing is wanted.
sequencer::Place first_piece_for(const backup::Catalog& catalog, const OrderSelection& selection) {
    const auto& pieces = catalog.pieces();
    const auto after = std::ranges::partition_point(pieces, [&](const backup::Piece& each) {
        return selection.begins_after(each.begin.index, each.begin.time_ns);
    });
    return (after == pieces.begin() ? after : std::prev(after))->begin;
}

/// The newest snapshot knows all sources up to its place, also those that were opened in a gap.
OrderSources newest_sources(BackupDirectory& directory, ExportConsole& console) {
    const auto& snapshots = directory.catalog().member_snapshots();
    for (auto snapshot = snapshots.rbegin(); snapshot != snapshots.rend(); ++snapshot) {
        auto sources = read_order_sources(directory.storage(), snapshot->file.name);
        if (sources) {
            return *std::move(sources);
        }
        console.tell(sources.error().message + "; the sources' names are taken from an older snapshot");
    }
    return {};
}

}  // namespace

Status export_from_backup(
    const std::string& dir, std::uint64_t first_manifest, OrderExport& out, ExportConsole& console) {
    FULMAR_TRY(directory, open_sequencer_backup(dir, BackupDirectory::Access::kExport, first_manifest));
    const backup::Catalog& catalog = directory.catalog();
    OrderSources sources = newest_sources(directory, console);
    sequencer::Place begin = first_piece_for(catalog, out.selection());
    // Sources that were opened after the snapshot get their ids from the log, so none of that may be skipped.
    if (sources.place.position < begin.position && catalog.piece_at(sources.place.position) != nullptr) {
        begin = sources.place;
    }
    out.begin({.name = "the backup", .advice = "`fulmar backup list` shows what it holds"}, begin,
        std::move(sources.names));
    std::int64_t named_until = sources.place.position;
    for (const backup::Stretch& stretch : catalog.stretches()) {
        if (stretch.end.position <= begin.position || !out.wants_more() || stop_requested()) {
            continue;
        }
        const std::int64_t from = std::max(begin.position, stretch.begin.position);
        if (from > named_until) {
            console.tell(
                "no member's snapshot names the sources after a gap, so newer ones have only numbers");
            out.stop_naming();
        }
        FULMAR_TRY_VOID(
            read_stretch(directory, from, taker_for(out, console, begin.position, catalog.end()->position)));
        named_until = std::max(named_until, stretch.end.position);
    }
    if (stop_requested() || !out.wants_more()) {
        return Done{};
    }
    if (directory.fault()) {
        return Unexpected{*directory.fault()};
    }
    out.on_end_of_log();
    return Done{};
}

}  // namespace fulmar::cli
