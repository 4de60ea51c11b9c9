#include "sequencer/client/replica/snapshot_choice.h"

#include <doctest/doctest.h>

namespace {

using fulmar::sequencer::Registration;
using fulmar::sequencer::SnapshotCandidate;

SnapshotCandidate candidate_at(std::uint64_t index, std::uint32_t version, const std::string& file = "") {
    return {{.application = 1, .version = version, .place = {.index = index}}, file};
}

}  // namespace

TEST_CASE("snapshot choice: the own version comes first, and the folder wins a tie") {
    const std::vector<SnapshotCandidate> best_first{candidate_at(50, 2, "own"), candidate_at(40, 2, "copy"),
        candidate_at(40, 2), candidate_at(30, 2), candidate_at(60, 1), candidate_at(70, 3),
        candidate_at(20, 2, "before the kept log")};
    std::vector<SnapshotCandidate> candidates(best_first.rbegin(), best_first.rend());
    sort_candidates(candidates, 2);
    CHECK(candidates == best_first);
}

TEST_CASE("snapshot choice: a file from before a retirement or a withdrawal is outdated") {
    const SnapshotCandidate file = candidate_at(40, 1, "own");
    const SnapshotCandidate old_format{{.place = {.index = 40}}, "old", false};
    CHECK(why_outdated(file, Registration{}).empty());
    CHECK(why_outdated(file, {.application = 1}).empty());
    CHECK_FALSE(why_outdated(file, {.application = 2}).empty());
    CHECK(why_outdated(old_format, {.application = 2}).empty());
    CHECK_FALSE(why_outdated(old_format, {.application = 2, .first = {.index = 50}}).empty());

    CHECK(why_outdated(file, {.application = 1, .withdrawn_at = 39}).empty());
    CHECK_FALSE(why_outdated(file, {.application = 1, .withdrawn_at = 45}).empty());
    CHECK(why_outdated(file, {.application = 1, .kept = {file.snapshot}, .withdrawn_at = 45}).empty());
}
