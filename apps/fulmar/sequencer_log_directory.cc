// fulmar sequencer log --member-dir: reads a member's files, each block checked against its checksum.
#include <algorithm>
#include <filesystem>
#include <functional>
#include <optional>
#include <system_error>
#include <utility>

#include "apps/fulmar/cluster_verbs.h"
#include "apps/fulmar/member_log.h"
#include "apps/fulmar/member_messages.h"
#include "apps/fulmar/order_sources.h"
#include "apps/fulmar/sequencer_log.h"
#include "cluster/snapshot_file.h"

namespace fulmar::cli {

namespace {

/// Returns the positions of the member's snapshots. The newest comes first.
Result<std::vector<std::int64_t>> snapshots_in(const std::string& dir) {
    std::vector<std::int64_t> positions;
    std::error_code failed;
    for (std::filesystem::directory_iterator entry(dir, failed), end; !failed && entry != end;
         entry.increment(failed)) {
        const std::string name = entry->path().filename().string();
        if (name == cluster::kUnfinishedRestoreName) {
            return fail(ErrorCode::kGeneric,
                "a restore into " + dir + " has not finished: run `fulmar backup restore` again");
        }
        if (const auto position = cluster::snapshot_position(name)) {
            positions.push_back(*position);
        }
    }
    if (failed) {
        return fail(ErrorCode::kGeneric, "cannot list " + dir + ": " + failed.message());
    }
    std::ranges::sort(positions, std::greater());
    return positions;
}

/// Returns the newest snapshot before the selection. Without one, the export reads the log from its start,
/// with the names of the oldest snapshot.
Result<OrderSources> start_in_directory(ArchiveStorage& storage, const std::string& dir,
    std::int64_t log_start, const OrderSelection& selection, ExportConsole& console) {
    FULMAR_TRY(positions, snapshots_in(dir));
    std::optional<OrderSources> oldest;
    for (const std::int64_t position : positions) {
        if (position < log_start) {
            break;
        }
        auto sources = read_order_sources(storage, cluster::snapshot_name(position));
        if (!sources) {
            console.tell(sources.error().message + "; the export does without it");
        } else if (selection.begins_after(sources->place.index, sources->place.time_ns)) {
            return sources;
        } else {
            oldest = *std::move(sources);
        }
    }
    if (!oldest && log_start > 0) {
        return fail(ErrorCode::kGeneric, "no snapshot in " + dir + " names the sources of its log: " +
                                             "read another member's directory, or the backup");
    }
    return OrderSources{
        {.position = log_start}, oldest ? std::move(oldest->names) : std::vector<std::string>()};
}

}  // namespace

Status export_from_directory(const std::string& dir, OrderExport& out, ExportConsole& console) {
    const auto unreadable = [&dir](const Error& error) {
        return fail(error.code, "the log in " + dir + " cannot be read: " + error.message +
                                    "; read another member's directory, or the backup");
    };
    FULMAR_TRY(directory, ArchiveDirectory::open(dir, kMemberAdvice));
    FULMAR_TRY(recordings, directory.select({}));
    if (recordings.empty()) {
        return fail(ErrorCode::kGeneric, dir + " holds no log: " + std::string(kMemberAdvice));
    }
    const archive::Recording log = directory.catalog().at(recordings.front());
    FULMAR_TRY(shape, archive::SegmentShape::of(log));
    FULMAR_TRY(storage, ArchiveStorage::open(dir, true));
    FULMAR_TRY(start, start_in_directory(storage, dir, log.start_position, out.selection(), console));
    const auto tail = read_log_tail(storage, directory, log, shape);
    if (!tail) {
        return unreadable(tail.error());
    }
    const std::int64_t end = tail->end();
    out.begin({.name = "this member's log", .advice = "look in the backup, with --backup-dir"}, start.place,
        std::move(start.names));
    MemberMessages feed(storage.hub(),
        {.recording_id = log.id,
            .shape = shape,
            .session_id = log.session_id,
            .start_position = log.start_position,
            .position = start.place.position,
            .read_length = 1024 * 1024},
        *tail, end,
        {.take = [&out](std::span<const std::byte> message, std::int64_t /*begin*/) { out.take(message); },
            .wants_more = [&out] { return out.wants_more(); },
            .on_progress =
                [&](std::int64_t position) {
                    console.show_progress(position - start.place.position, end - start.place.position);
                    return !stop_requested();
                }});
    storage.run(feed);
    if (feed.error() && out.wants_more()) {
        return unreadable(*feed.error());
    }
    if (stop_requested()) {
        return Done{};
    }
    out.on_end_of_log();
    out.flush();
    if (out.wants_more()) {
        console.tell(
            "the last events may be uncommitted, since a member's directory does not record the commit");
    }
    return Done{};
}

}  // namespace fulmar::cli
