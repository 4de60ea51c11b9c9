// fulmar sequencer log --member-dir: reads a member's files, each block checked against its checksum.
#include <algorithm>
#include <filesystem>
#include <functional>
#include <optional>
#include <system_error>
#include <utility>

#include "apps/fulmar/cluster_verbs.h"
#include "apps/fulmar/member_log.h"
#include "apps/fulmar/order_sources.h"
#include "apps/fulmar/sequencer_log.h"
#include "cluster/snapshot_file.h"
#include "cluster_log/frame_reader.h"
#include "wire/frame.h"

namespace fulmar::cli {

namespace {

/// Feeds the whole messages of a log to the export. It is a job for ArchiveStorage::run.
class DirectoryFeed {
  public:
    DirectoryFeed(archive::StorageHub& hub, const cluster::FrameReader::Subject& subject, std::int64_t end,
        OrderExport& out, ExportConsole& console)
        : reader_(hub, subject), begin_(subject.position), end_(end), out_(out), console_(console) {}

    void poll(Instant now) {
        if (is_stopped_ || reader_.error() || reader_.position() >= end_ || !out_.wants_more()) {
            is_done_ = reader_.close();
            return;
        }
        (void)reader_.poll(now, {.until = end_, .recorded = end_});
        const std::int64_t before = reader_.position();
        for (auto frame = reader_.peek(end_); !frame.bytes.empty() && out_.wants_more();
             frame = reader_.peek(end_)) {
            if (!frame.is_padding) {
                take(frame.bytes);
            }
            reader_.pass(frame);
        }
        if (reader_.position() > before) {
            is_stopped_ = stop_requested();
            console_.show_progress(reader_.position() - begin_, end_ - begin_);
        }
    }
    [[nodiscard]] bool is_done() const { return is_done_; }
    [[nodiscard]] const std::optional<Error>& error() const { return reader_.error(); }

  private:
    void take(std::span<const std::byte> frame) {
        const wire::FrameHeader header = wire::read_frame_header(frame.data());
        const auto payload =
            frame.first(static_cast<std::size_t>(header.frame_length)).subspan(wire::kDataHeaderLength);
        if ((header.flags & wire::flag::kUnfragmented) == wire::flag::kUnfragmented) {
            return out_.take(payload);
        }
        if ((header.flags & wire::flag::kBegin) != 0) {
            fragments_.clear();
        }
        fragments_.insert(fragments_.end(), payload.begin(), payload.end());
        if ((header.flags & wire::flag::kEnd) != 0) {
            out_.take(fragments_);
        }
    }

    cluster::FrameReader reader_;
    const std::int64_t begin_;
    const std::int64_t end_;
    OrderExport& out_;
    ExportConsole& console_;
    std::vector<std::byte> fragments_;
    bool is_stopped_ = false;
    bool is_done_ = false;
};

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
    const auto end = recorded_end(storage, directory, log, shape);
    if (!end) {
        return unreadable(end.error());
    }
    out.begin({.name = "this member's log", .advice = "look in the backup, with --backup-dir"}, start.place,
        std::move(start.names));
    DirectoryFeed feed(storage.hub(),
        {.recording_id = log.id,
            .shape = shape,
            .session_id = log.session_id,
            .start_position = log.start_position,
            .position = start.place.position,
            .read_length = 1024 * 1024},
        *end, out, console);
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
