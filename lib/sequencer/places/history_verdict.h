/// Decides whether a member's log still contains what a reader has read (lib/decisions/0052).
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>

#include "cluster/history.h"
#include "sequencer/places/place_index.h"

namespace fulmar::sequencer {

/// What a reader says it has read. The fields are those of a Trace.
struct ClaimedLog {
    cluster::HistoryId history{};
    std::int64_t term = 0;
    std::int64_t position = 0;
};

/// What the member knows about its own log.
struct KnownLog {
    const cluster::History& history;
    std::int64_t applied = 0;       ///< the position up to which it has applied the log
    std::int64_t applied_term = 0;  ///< the term at `applied`
    /// The member is in contact with a leader, and has applied an entry of that leader's term.
    bool is_current = false;
    /// The end of the member's log, if the member leads and is current. No reader can have read beyond that.
    std::optional<std::int64_t> leaders_end{};
    /// The terms that the message before the reader's position may have.
    PlaceIndex::TermRange terms{};
    /// True if the rebuild of the PlaceIndex will narrow `terms` later.
    bool learns_terms = false;
    /// True if members sync what they commit, so that the log can lose entries only at a branch.
    bool is_durable = true;
    /// The log records a replica's snapshot at the reader's position.
    bool has_snapshot_there = false;
};

enum class HistoryVerdict : std::uint8_t {
    kSame,
    kBehind,     ///< The member cannot tell before it has applied more of the log.
    kUnscanned,  ///< The member cannot tell before it has scanned the log there.
    kForeign,    ///< The member's history does not descend from the reader's.
    kCut,        ///< The reader has read entries that a recovery or a restore has removed.
    kLost,  ///< The log has other entries at the reader's position, or none, although it records no branch.
};

[[nodiscard]] HistoryVerdict judge(const ClaimedLog& claimed, const KnownLog& known);

/// What a gateway's bookmark says about its run.
struct ClaimedRun {
    std::int64_t term = 0;
    std::uint64_t index = 0;
    std::uint32_t epoch = 0;
};

/// What has survived of a gateway's run whose end the log has lost without a branch.
struct LostTail {
    std::uint64_t index = 0;  ///< the last index that has survived
    bool is_epoch_lost = false;
};

/// Detects that the log has lost the end of a run. The log equals what the run has seen up to the end of the
/// run's term, so only what lies beyond is lost. Returns nothing if the whole run lies before that end, or if
/// the index has no end of that term before the position `until`.
[[nodiscard]] std::optional<LostTail> find_lost_tail(
    const PlaceIndex& index, const SourceState& gateway, const ClaimedRun& run, std::int64_t until);

/// Returns the first recovery or restore after the history `id`, or null.
[[nodiscard]] const cluster::Branch* first_cut_after(
    const cluster::History& history, const cluster::HistoryId& id);
/// Returns the history that the log is in at a position.
[[nodiscard]] cluster::HistoryId history_at(const cluster::History& history, std::int64_t position);

}  // namespace fulmar::sequencer
