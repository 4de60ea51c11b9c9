/// Converts between the entry that begins a history and its values.
/// threads: values.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string_view>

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

/// Adds an entry to `history`.  errors: it cannot follow the present branch; `history` is unchanged.
[[nodiscard]] Status extend(History& history, const HistoryEntry& entry);

/// Returns "created", "upgraded", "recovered" or "restored".
[[nodiscard]] std::string_view to_string(BranchCause cause);

}  // namespace fulmar::cluster
