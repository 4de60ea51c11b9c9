#include "sequencer/places/history_verdict.h"

#include <algorithm>

namespace fulmar::sequencer {
namespace {

/// A history that the member does not know may be one that it has yet to apply.
HistoryVerdict judge_unknown(const ClaimedLog& claimed, const KnownLog& known) {
    if (!known.history.branches.empty()) {
        // A later history would begin with a recovery, and thus in a later term.
        return known.is_current ? HistoryVerdict::kForeign : HistoryVerdict::kBehind;
    }
    // An upgrade may come at any time, so only a leader that has applied its whole log can tell.
    const bool knows_all = known.leaders_end == known.applied;
    return knows_all && (known.applied_term >= claimed.term || known.applied >= claimed.position)
               ? HistoryVerdict::kForeign
               : HistoryVerdict::kBehind;
}

HistoryVerdict judge_ahead(const ClaimedLog& claimed, const KnownLog& known) {
    // Terms only grow along the log, so the reader's term has ended before its position.
    const bool is_overtaken = claimed.term > 0 && known.applied_term > claimed.term;
    const bool is_beyond_leader =
        known.leaders_end && *known.leaders_end < claimed.position && known.applied_term >= claimed.term;
    return is_overtaken || is_beyond_leader ? HistoryVerdict::kLost : HistoryVerdict::kBehind;
}

/// Two logs that have an entry of the same term at a position are equal up to there.
HistoryVerdict judge_term(const ClaimedLog& claimed, const KnownLog& known) {
    if (claimed.term < known.terms.lowest || claimed.term > known.terms.highest) {
        return HistoryVerdict::kLost;
    }
    const bool is_settled =
        known.terms.lowest == known.terms.highest || (claimed.history.is_set() && known.is_durable);
    return is_settled || !known.learns_terms ? HistoryVerdict::kSame : HistoryVerdict::kUnscanned;
}

/// A reader of the true log may stand between a branch and the entry that names the new history. It has the
/// term that was drawn for the branch then.
HistoryVerdict judge_beyond_cut(const ClaimedLog& claimed, const KnownLog& known) {
    if (claimed.position > known.applied || claimed.term < known.terms.lowest ||
        claimed.term > known.terms.highest || claimed.term == 0) {
        return HistoryVerdict::kCut;
    }
    if (known.terms.lowest == known.terms.highest) {
        return HistoryVerdict::kSame;
    }
    return known.learns_terms ? HistoryVerdict::kUnscanned : HistoryVerdict::kCut;
}

}  // namespace

HistoryVerdict judge(const ClaimedLog& claimed, const KnownLog& known) {
    if (claimed.position == 0) {
        return HistoryVerdict::kSame;
    }
    const std::optional<std::int64_t> shared = known.history.shared_until(claimed.history);
    if (!shared) {
        return judge_unknown(claimed, known);
    }
    const bool is_beyond_cut = claimed.position > *shared;
    if (is_beyond_cut && claimed.history.is_set()) {
        return judge_beyond_cut(claimed, known);
    }
    // A reader without a history may have started after the branch. Its term tells, or its snapshot's entry.
    if (is_beyond_cut && claimed.term == 0 && !known.has_snapshot_there) {
        return known.is_current ? HistoryVerdict::kCut : HistoryVerdict::kBehind;
    }
    HistoryVerdict verdict = HistoryVerdict::kSame;
    if (claimed.position > known.applied) {
        verdict = judge_ahead(claimed, known);
    } else if (claimed.term > 0) {
        verdict = judge_term(claimed, known);
    }
    return verdict == HistoryVerdict::kLost && is_beyond_cut ? HistoryVerdict::kCut : verdict;
}

std::optional<LostTail> find_lost_tail(
    const PlaceIndex& index, const SourceState& gateway, const ClaimedRun& run, std::int64_t until) {
    const std::optional<PlaceIndex::TermEnd> end = run.term > 0 ? index.term_end(run.term) : std::nullopt;
    if (!end || end->position >= until) {
        return std::nullopt;
    }
    // The number of a lost epoch is given again.
    const bool is_epoch_lost =
        run.epoch > gateway.epoch || index.epoch_begin(gateway.id, run.epoch).value_or(-1) >= end->position;
    return is_epoch_lost || run.index > end->index ? std::optional(LostTail{end->index, is_epoch_lost})
                                                   : std::nullopt;
}

const cluster::Branch* first_cut_after(const cluster::History& history, const cluster::HistoryId& id) {
    const std::optional<std::int64_t> shared = history.shared_until(id);
    const auto cut = std::ranges::find_if(history.branches,
        [&shared](const cluster::Branch& each) { return each.has_cut() && each.position == shared; });
    return cut == history.branches.end() ? nullptr : &*cut;
}

cluster::HistoryId history_at(const cluster::History& history, std::int64_t position) {
    cluster::HistoryId id;
    for (const cluster::Branch& branch : history.branches) {
        if (branch.position < position || branch.cause == cluster::BranchCause::kCreated) {
            id = branch.id;
        }
    }
    return id;
}

}  // namespace fulmar::sequencer
