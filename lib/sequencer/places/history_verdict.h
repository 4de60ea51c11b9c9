/// Decides whether a member's log still is what a reader has read (lib/decisions/0052).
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
    std::int64_t applied_term = 0;  ///< the term there
    /// It is in touch with a leader, and has applied an entry of that leader's term.
    bool is_current = false;
    /// If it leads and is current, where its log ends. No reader can have read beyond that.
    std::optional<std::int64_t> leaders_end{};
    /// The terms that the message before the reader's position may have.
    PlaceIndex::TermRange terms{};
    /// The rebuild of the index will narrow `terms`.
    bool learns_terms = false;
    /// Members sync what they commit, so only a branch can cut the log.
    bool is_durable = true;
    /// The log records a replica's snapshot at the reader's position.
    bool has_snapshot_there = false;
};

enum class HistoryVerdict : std::uint8_t {
    kSame,
    kBehind,     ///< The member cannot tell before it has applied more of the log.
    kUnscanned,  ///< The member cannot tell before it has scanned the log there.
    kForeign,    ///< The reader's history is none that this one descends from.
    kCut,        ///< The reader has read beyond a branch.
    kLost,       ///< The log has other entries there, or none, although it records no branch.
};

[[nodiscard]] HistoryVerdict judge(const ClaimedLog& claimed, const KnownLog& known);

/// What a gateway's bookmark says about its run.
struct ClaimedRun {
    std::int64_t term = 0;
    std::uint64_t index = 0;
    std::uint32_t epoch = 0;
};

/// What is left of a run whose end the log has lost without a branch.
struct LostTail {
    std::uint64_t index = 0;  ///< the last one that has survived
    bool is_epoch_lost = false;
};

/// The log is what the run has seen up to the end of the run's term. Returns nothing if all of the run lies
/// before that end, or if the index knows no such end before the position `until`.
[[nodiscard]] std::optional<LostTail> find_lost_tail(
    const PlaceIndex& index, const SourceState& gateway, const ClaimedRun& run, std::int64_t until);

/// Returns the first branch after history `id` that has cut the log, or null.
[[nodiscard]] const cluster::Branch* first_cut_after(
    const cluster::History& history, const cluster::HistoryId& id);
/// Returns the history that the log is in at a position.
[[nodiscard]] cluster::HistoryId history_at(const cluster::History& history, std::int64_t position);

}  // namespace fulmar::sequencer
