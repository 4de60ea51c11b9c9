#include "apps/fulmar/stored/stored_log.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <system_error>
#include <utility>

#include "archive/sidecar_reader.h"
#include "backup/backup_reader.h"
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

Unexpected<Error> unreadable_log(const std::string& dir, const Error& error) {
    return fail(error.code, "the log in " + dir + " cannot be read: " + error.message +
                                "; read another member's directory, or the backup");
}

/// Feeds one stretch of the backup to a taker. It is a job for ArchiveStorage::run.
class StretchFeed {
  public:
    StretchFeed(BackupDirectory& directory, std::int64_t from, const LogTaker& taker)
        : reader_(directory.storage().hub(), directory.catalog(), from), taker_(taker) {}

    void poll() {
        reader_.poll();
        const std::int64_t pause_at = reader_.position() + kBytesPerPoll;
        while (const auto message = reader_.position() < pause_at ? reader_.next() : std::nullopt) {
            taker_.take(message->bytes, message->begin);
            if (!taker_.wants_more() || (++messages_ % kMessagesPerLook == 0 && taker_.on_progress &&
                                            !taker_.on_progress(message->end))) {
                reader_.stop();
            }
        }
    }
    [[nodiscard]] bool is_done() const { return reader_.is_done(); }
    [[nodiscard]] const backup::BackupReader& reader() const { return reader_; }

  private:
    static constexpr std::uint64_t kMessagesPerLook = 1024;
    /// Each poll hashes as much of the next piece. The program at the other end of a pipe works meanwhile.
    static constexpr std::int64_t kBytesPerPoll = std::int64_t{1} << 20;

    backup::BackupReader reader_;
    const LogTaker& taker_;
    std::uint64_t messages_ = 0;
};

/// Finds the checksummed block that holds a position. It is a job for ArchiveStorage::run.
class SidecarLookup {
  public:
    SidecarLookup(DirectoryLog& log, std::int64_t position)
        : sidecar_(log.storage.hub(), log.recording.id, log.shape.segment_length),
          position_(position),
          recorded_(log.tail.begin) {
        sidecar_.open(archive::segment_base(
            log.recording.start_position, position, log.shape.term_length, log.shape.segment_length));
    }

    void poll() {
        sidecar_.poll();
        if (sidecar_.is_busy()) {
            return;
        }
        if (next_ == Next::kWait) {
            next_ = sidecar_.error() ? Next::kNone : sidecar_.next(position_, recorded_);
        } else {
            sidecar_.close();
        }
    }
    [[nodiscard]] bool is_done() const {
        return next_ != Next::kWait && sidecar_.is_closed() && !sidecar_.is_busy();
    }
    /// Returns where the block begins, or 0 if no block holds the position.
    [[nodiscard]] std::int64_t block_begin() const {
        return next_ == Next::kEntry && sidecar_.entry().position <= position_ ? sidecar_.entry().position
                                                                               : 0;
    }

  private:
    using Next = archive::SidecarReader::Next;

    archive::SidecarReader sidecar_;
    const std::int64_t position_;
    const std::int64_t recorded_;
    Next next_ = Next::kWait;
};

}  // namespace

Result<DirectoryLog> DirectoryLog::open(const std::string& dir, std::optional<std::int64_t> end) {
    FULMAR_TRY(directory, ArchiveDirectory::open(dir, kMemberAdvice));
    FULMAR_TRY(recordings, directory.select({}));
    if (recordings.empty()) {
        return fail(ErrorCode::kGeneric, dir + " holds no log: " + std::string(kMemberAdvice));
    }
    const archive::Recording log = directory.catalog().at(recordings.front());
    FULMAR_TRY(shape, archive::SegmentShape::of(log));
    FULMAR_TRY(storage, ArchiveStorage::open(dir, true));
    FULMAR_TRY(snapshots, snapshots_in(dir));
    std::erase_if(snapshots, [&log](std::int64_t position) { return position < log.start_position; });
    auto tail =
        end ? Result<cluster::RingTail>(cluster::RingTail{.begin = std::max(*end, log.start_position)})
            : read_log_tail(storage, directory, log, shape);
    if (!tail) {
        return unreadable_log(dir, tail.error());
    }
    return DirectoryLog{dir, std::move(storage), log, shape, *std::move(tail), std::move(snapshots)};
}

Status DirectoryLog::read(std::int64_t from, const LogTaker& taker, std::int32_t read_length) {
    MemberMessages feed(storage.hub(),
        {.recording_id = recording.id,
            .shape = shape,
            .session_id = recording.session_id,
            .start_position = recording.start_position,
            .position = from,
            .read_length = read_length},
        tail, tail.end(), taker);
    storage.run(feed);
    if (const auto& error = feed.error(); error && taker.wants_more()) {
        return unreadable_log(dir, *error);
    }
    return Done{};
}

std::int64_t DirectoryLog::frame_before(std::int64_t position) {
    SidecarLookup lookup(*this, position);
    storage.run(lookup);
    // Each term begins with a frame too.
    return std::max(
        {lookup.block_begin(), position - position % shape.term_length, recording.start_position});
}

Result<BackupDirectory> open_sequencer_backup(
    const std::string& dir, BackupDirectory::Access access, std::uint64_t first_manifest) {
    FULMAR_TRY(directory, BackupDirectory::open(dir, access, first_manifest));
    const backup::Catalog& catalog = directory.catalog();
    if (catalog.pieces().empty() || !catalog.cluster()) {
        return Unexpected{directory.fault().value_or(
            Error{ErrorCode::kGeneric, dir + " holds no log yet: let `fulmar backup run` go on"})};
    }
    if (!catalog.cluster()->is_sequencer) {
        return fail(
            ErrorCode::kGeneric, dir +
                                     " is the backup of a cluster that is no sequencer: restore it, and "
                                     "read the directory with `fulmar cluster log`");
    }
    return directory;
}

Status read_stretch(BackupDirectory& directory, std::int64_t from, const LogTaker& taker) {
    StretchFeed feed(directory, from, taker);
    directory.storage().run(feed);
    const auto& error = feed.reader().error();
    return error ? Status(Unexpected{*error}) : Status(Done{});
}

}  // namespace fulmar::cli
