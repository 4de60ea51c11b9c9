#include "sequencer/places/history_verdict.h"

#include <doctest/doctest.h>

namespace sequencer_places_tests {

using namespace fulmar;
using namespace fulmar::sequencer;
using cluster::BranchCause;
using cluster::HistoryId;
using enum HistoryVerdict;

namespace {

constexpr HistoryId kFirstId{1, 1};
constexpr HistoryId kSecondId{2, 2};
constexpr HistoryId kForeignId{9, 9};
constexpr std::int64_t kDrawnTerm = 1'700'000;

/// A log that was in term 3 until it was recovered at position 1000, and has 2000 bytes.
struct Recovered {
    cluster::History history{cluster::Level::kHistory,
        {{kFirstId, BranchCause::kUpgraded, 500}, {kSecondId, BranchCause::kRecovered, 1000}}};

    [[nodiscard]] KnownLog at(std::int64_t position) const {
        const std::int64_t term = position > 1000 ? kDrawnTerm : 3;
        return {.history = history,
            .applied = 2000,
            .applied_term = kDrawnTerm,
            .is_current = true,
            .terms = {term, term}};
    }
    [[nodiscard]] HistoryVerdict of(const ClaimedLog& claimed) const {
        return judge(claimed, at(claimed.position));
    }
};

}  // namespace

TEST_CASE("history verdict: a reader passes up to the branch, and not a byte further") {
    const Recovered log;
    CHECK(log.of({kFirstId, 3, 1000}) == kSame);
    CHECK(log.of({kFirstId, 3, 1032}) == kCut);
    CHECK(log.of({kFirstId, 0, 1032}) == kCut);
    CHECK(log.of({kFirstId, 3, 5000}) == kCut);
    CHECK(log.of({kSecondId, kDrawnTerm, 2000}) == kSame);
    CHECK(log.of({kSecondId, kDrawnTerm, 2032}) == kBehind);
    CHECK(log.of({kForeignId, 3, 0}) == kSame);
    // It has read the new term's first entry, and not yet the one that names the new history.
    CHECK(log.of({kFirstId, kDrawnTerm, 1096}) == kSame);
    CHECK(first_cut_after(log.history, kFirstId) == &log.history.branches[1]);
    CHECK(first_cut_after(log.history, {}) == &log.history.branches[1]);
    CHECK(first_cut_after(log.history, kSecondId) == nullptr);
    CHECK(history_at(log.history, 500) == HistoryId{});
    CHECK(history_at(log.history, 1000) == kFirstId);
    CHECK(history_at(log.history, 1500) == kSecondId);
}

TEST_CASE("history verdict: without a history the term decides, and without a term the log's record") {
    const Recovered log;
    CHECK(log.of({{}, 3, 1500}) == kCut);
    CHECK(log.of({{}, 3, 5000}) == kCut);
    CHECK(log.of({{}, kDrawnTerm, 1500}) == kSame);
    CHECK(log.of({{}, 0, 900}) == kSame);
    CHECK(log.of({{}, 0, 1500}) == kCut);
    KnownLog known = log.at(1500);
    known.has_snapshot_there = true;
    CHECK(judge({{}, 0, 1500}, known) == kSame);
}

TEST_CASE("history verdict: only a member that is up to date calls a history foreign") {
    const Recovered log;
    KnownLog known = log.at(900);
    CHECK(judge({kForeignId, 3, 900}, known) == kForeign);
    known.is_current = false;
    CHECK(judge({kForeignId, 3, 900}, known) == kBehind);

    const cluster::History first_level;
    KnownLog old{.history = first_level, .applied = 2000, .applied_term = 3, .is_current = true};
    CHECK(judge({kFirstId, 3, 900}, old) == kBehind);
    old.leaders_end = 2064;  // The upgrade may be in the last entry.
    CHECK(judge({kFirstId, 3, 900}, old) == kBehind);
    old.leaders_end = 2000;
    CHECK(judge({kFirstId, 3, 900}, old) == kForeign);
}

TEST_CASE("history verdict: a tail that was only in memory is found by its term") {
    const cluster::History history{cluster::Level::kHistory, {{kFirstId, BranchCause::kCreated, 96}}};
    KnownLog known{
        .history = history, .applied = 2000, .applied_term = 5, .terms = {5, 5}, .is_durable = false};
    CHECK(judge({kFirstId, 4, 1500}, known) == kLost);
    CHECK(judge({kFirstId, 4, 3000}, known) == kLost);
    CHECK(judge({kFirstId, 5, 3000}, known) == kBehind);
    CHECK(judge({kFirstId, 6, 3000}, known) == kBehind);
    known.leaders_end = 2500;
    CHECK(judge({kFirstId, 5, 3000}, known) == kLost);
    CHECK(judge({kFirstId, 6, 3000}, known) == kBehind);  // This leader may have been replaced.

    known.terms = {2, 5};
    known.learns_terms = true;
    CHECK(judge({kFirstId, 4, 1500}, known) == kUnscanned);
    CHECK(judge({kFirstId, 1, 1500}, known) == kLost);
    known.is_durable = true;
    CHECK(judge({kFirstId, 4, 1500}, known) == kSame);
}

}  // namespace sequencer_places_tests
