// The fine buckets of a histogram, and its quantiles.
#include <array>
#include <cstdlib>
#include <numeric>

#include <doctest/doctest.h>

#include "cluster_member/health/time_histogram.h"

namespace fulmar::cluster::test {

TEST_CASE("time counts: a fine bucket ends at its bound") {
    for (std::size_t bucket = 0; bucket + 1 < FineBuckets::kBounds.size(); ++bucket) {
        CHECK(FineBuckets::index_of({FineBuckets::kBounds[bucket]}) == bucket);
        CHECK(FineBuckets::index_of({FineBuckets::kBounds[bucket] + 1}) == bucket + 1);
    }
    CHECK(FineBuckets::index_of({0}) == 0);
    CHECK(FineBuckets::index_of({INT64_MAX}) == FineBuckets::kBounds.size() - 1);
}

TEST_CASE("time counts: the median of a constant time is within 7 %, and other quantiles within 13 %") {
    for (Duration took = microseconds(1); took < seconds(20); took = took + took / 50) {
        TimeCounts<FineBuckets> counts;
        counts.record(took, {});
        const auto [median, highest] = counts.quantiles(std::array{0.5, 0.999});
        CHECK(std::abs(median.ns - took.ns) * 100 < took.ns * 7);
        CHECK(std::abs(highest.ns - took.ns) * 100 < took.ns * 13);
    }
}

TEST_CASE("time counts: the quantiles are those of what is left after a subtraction") {
    constexpr std::array kShares{0.5, 0.9, 0.99};
    TimeCounts<FineBuckets> counts;
    CHECK(counts.quantiles(kShares) == std::array<Duration, 3>{});
    for (int i = 0; i < 5'000; ++i) {
        counts.record(seconds(1), {});
    }
    const TimeCounts<FineBuckets> older = counts;
    for (int us = 1; us <= 1'000; ++us) {
        counts.record(microseconds(us), {});
    }
    counts.subtract(older);
    CHECK(counts.count() == 1'000);
    CHECK(counts.sum() == microseconds(500'500));
    const auto found = counts.quantiles(kShares);
    CHECK(std::abs(found[0].ns - 500'000) < 2'000);
    CHECK(std::abs(found[1].ns - 900'000) < 2'000);
    CHECK(std::abs(found[2].ns - 990'000) < 50'000);
}

TEST_CASE("time counts: the samples that a stall has missed count in the total and in the quantiles") {
    SamplePace pace;
    for (int ms = 0; ms < 200; ++ms) {
        pace.on_begin(Instant{} + milliseconds(ms));
    }
    TimeCounts<FineBuckets> counts;
    counts.record(seconds(1), pace);
    CHECK(counts.count() > 900);
    CHECK(counts.count() == std::accumulate(counts.counts().begin(), counts.counts().end(), std::int64_t{0}));
    CHECK(std::abs(counts.quantiles(std::array{0.1})[0].ns - 100'000'000) < 7'000'000);
}

TEST_CASE("time counts: a time beyond the last bound counts as that bound") {
    SamplePace rare;
    rare.on_begin(Instant{} + seconds(100'000));
    TimeCounts<FineBuckets> counts;
    counts.record(seconds(1'000), rare);
    CHECK(counts.quantiles(std::array{0.5})[0].ns == FineBuckets::kBounds[FineBuckets::kBounds.size() - 2]);
}

}  // namespace fulmar::cluster::test
