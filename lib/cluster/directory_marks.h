/// The marks in a member's directory, and the steps that move its old copy (lib/decisions/0154).
///
/// A mark is an empty file, so it comes and goes in one step.
///
///   old-copy-POSITION.mark      The folder old-copy has a log that is usable up to there.
///   takeover-TERM-MEMBER.mark   The member follows no leader of the history that has this term.
///   zone-MEMBER-NAME.mark       That member was last heard in this zone.
///   erasing.mark                The log is being removed, and then the old copy returns.
///   returning.mark              The old copy's files are returning.
///
/// threads: values and pure functions.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "port/storage.h"
#include "raft/types.h"

namespace fulmar::cluster {

using NameSteps = std::vector<port::StorageRequest>;

struct TakeoverMark {
    raft::Term term = 0;                      ///< the last one in the chosen log
    raft::MemberId survivor = raft::kNobody;  ///< the member that has that log

    [[nodiscard]] std::string name() const;
    auto operator<=>(const TakeoverMark&) const = default;
};

[[nodiscard]] std::string zone_mark_name(raft::MemberId member, const std::string& zone);

struct DirectoryMarks {
    std::optional<std::int64_t> old_copy_end;
    std::vector<std::string> old_files;
    std::optional<TakeoverMark> takeover;
    std::map<raft::MemberId, std::string> zones;

    [[nodiscard]] static DirectoryMarks of(std::span<const port::DirectoryEntry> entries);

    // These two need an old copy.
    [[nodiscard]] NameSteps steps_to_drop() const;
    /// After these, the old copy replaces the log when the directory settles.
    [[nodiscard]] NameSteps steps_to_return() const;
};

/// After these, the log becomes the old copy when the directory settles. A new log then begins with the
/// snapshot `fetched`, which is of `position`.
[[nodiscard]] NameSteps steps_to_keep(
    std::int64_t usable_end, const std::string& fetched, std::int64_t position);

/// Returns the next steps of a move that has begun. The directory has settled when there are none.
[[nodiscard]] NameSteps steps_to_settle(std::span<const port::DirectoryEntry> entries);

}  // namespace fulmar::cluster
