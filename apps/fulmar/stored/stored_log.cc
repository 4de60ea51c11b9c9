#include "apps/fulmar/stored/stored_log.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <system_error>
#include <utility>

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

}  // namespace

Result<DirectoryLog> DirectoryLog::open(const std::string& dir) {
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
    auto tail = read_log_tail(storage, directory, log, shape);
    if (!tail) {
        return unreadable_log(dir, tail.error());
    }
    return DirectoryLog{dir, std::move(storage), log, shape, *std::move(tail), std::move(snapshots)};
}

Status DirectoryLog::read(std::int64_t from, const LogTaker& taker) {
    MemberMessages feed(storage.hub(),
        {.recording_id = recording.id,
            .shape = shape,
            .session_id = recording.session_id,
            .start_position = recording.start_position,
            .position = from,
            .read_length = 1024 * 1024},
        tail, tail.end(), taker);
    storage.run(feed);
    if (const auto& error = feed.error(); error && taker.wants_more()) {
        return unreadable_log(dir, *error);
    }
    return Done{};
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
