/// Converts between the entries of history_schema.h and their values.
/// threads: values.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/backup_claims.h"
#include "cluster/history.h"
#include "cluster/history_schema.h"
#include "fulmar/result.h"
#include "fulmar/sbe/encoder.h"
#include "raft/types.h"

namespace fulmar::cluster {

struct HistoryEntry {
    Level level = kNewestLevel;
    Branch branch;

    bool operator==(const HistoryEntry&) const = default;
};

using HistoryEntryBytes = std::array<std::byte, sbe::encoded_length<HistoryBegins>>;

[[nodiscard]] HistoryEntryBytes encode_history_entry(raft::Term term, const HistoryEntry& entry);
/// Returns whether a message of the log claims to be a HistoryBegins.
[[nodiscard]] bool is_history_entry(std::span<const std::byte> message);
/// errors: no leader of this version writes such an entry.
[[nodiscard]] Result<HistoryEntry> decode_history_entry(std::span<const std::byte> message);

/// Returns the values of a HistoryBegins or a SnapshotBranch, unchecked.
template <class Decoder>
[[nodiscard]] HistoryEntry history_entry_of(const Decoder& fields) {
    return {.level = static_cast<Level>(fields.template get<"level">()),
        .branch = {.id = {fields.template get<"historyHigh">(), fields.template get<"historyLow">()},
            .cause = static_cast<BranchCause>(fields.template get<"cause">()),
            .position = fields.template get<"branchPosition">(),
            .time_ns = fields.template get<"timestamp">()}};
}

/// Adds an entry to `history`.  errors: it cannot follow the present branch; `history` is unchanged.
[[nodiscard]] Status extend(History& history, const HistoryEntry& entry);

/// Applies a LevelRises.  errors: the level is unknown or lower, or there is no history; `history` is
/// unchanged.
[[nodiscard]] Status raise_level(History& history, Level level);

/// Returns a BackupReached for each claim, one after the other.
[[nodiscard]] std::vector<std::byte> encode_backup_claims(std::span<const BackupClaim> claims);
/// The reverse. It stops at the first message that cannot be read.
[[nodiscard]] std::vector<BackupClaim> decode_backup_claims(std::span<const std::byte> bytes);

/// Returns "created", "upgraded", "recovered" or "restored".
[[nodiscard]] std::string_view to_string(BranchCause cause);

}  // namespace fulmar::cluster
