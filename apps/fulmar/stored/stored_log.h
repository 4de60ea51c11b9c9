/// Reads the messages of a log that is stored in a member's directory or in a backup.
/// threads: one.  errors: one line that says where else to look.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/stored/backup_directory.h"
#include "apps/fulmar/stored/member_messages.h"

namespace fulmar::cli {

using LogTaker = MemberMessages::Taker;

/// The log in a member's directory, with what only its write-ahead ring holds. The member may be running.
struct DirectoryLog {
    /// `end` is the end of a message that the running member calls durable. The log then ends there. That
    /// saves the search for the end, which syncs and reads the ring and the last segment.
    [[nodiscard]] static Result<DirectoryLog> open(
        const std::string& dir, std::optional<std::int64_t> end = {});
    /// Reads from a position to the end. Each block is checked against its checksum.
    [[nodiscard]] Status read(std::int64_t from, const LogTaker& taker, std::int32_t read_length = 1 << 20);
    /// Returns the position of a frame at or shortly before a position of the segments.
    [[nodiscard]] std::int64_t frame_before(std::int64_t position);

    std::string dir;
    ArchiveStorage storage;
    archive::Recording recording;
    archive::SegmentShape shape;
    cluster::RingTail tail;
    std::vector<std::int64_t>
        snapshots;  ///< the positions of the member's own in the log; the newest is first
};

/// errors: also if the backup holds no log, or is not a sequencer's.
[[nodiscard]] Result<BackupDirectory> open_sequencer_backup(
    const std::string& dir, BackupDirectory::Access access, std::uint64_t first_manifest = 1);
/// Reads from a position to the end of its stretch. Each piece is checked against its manifest.
[[nodiscard]] Status read_stretch(BackupDirectory& directory, std::int64_t from, const LogTaker& taker);

}  // namespace fulmar::cli
