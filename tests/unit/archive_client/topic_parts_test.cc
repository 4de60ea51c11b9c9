// The parts of a topic's readers and writers that need no archive.
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "archive_client/topic_cursor.h"
#include "archive_client/topic_merge.h"
#include "archive_client/topic_unconfirmed.h"
#include "base/prng.h"

namespace fulmar::archive_client {

TEST_CASE("topic cursor: both versions are read back, and any changed letter is refused") {
    for (const std::uint32_t witness : {0U, 0xfedc'ba99U}) {
        const TopicCursor cursor{0xabc, 7, {{3, 4096}, {6, 0}}, witness};
        const std::string text = cursor.text();
        CHECK(text.starts_with(witness == 0 ? "t1-abc-7-3.1000-6.0-" : "t2-abc-7-fedcba99-3.1000-6.0-"));
        const TopicCursor read = TopicCursor::parse(text).value();
        CHECK(read.next_run == 7);
        CHECK(read.witness == witness);
        CHECK(read.positions == cursor.positions);
        for (std::size_t at = 0; at < text.size(); ++at) {
            std::string changed = text;
            changed[at] = text[at] == '1' ? '2' : '1';
            CHECK_FALSE(TopicCursor::parse(changed));
            CHECK_FALSE(TopicCursor::parse(text.substr(0, at)));
        }
    }
}

TEST_CASE("topic writer: each unconfirmed message is found from any position within it") {
    base::Prng draws(1);
    Unconfirmed kept;
    std::vector<std::pair<std::int64_t, std::vector<std::byte>>> sent;
    std::size_t confirmed = 0;
    const auto end_before = [&](std::size_t index) { return index == 0 ? 0 : sent[index - 1].first; };
    for (int round = 0; round < 3000; ++round) {
        const std::vector<std::byte> message(
            draws.below(draws.chance(0.02) ? 100'000 : 900), std::byte(round));
        sent.emplace_back(end_before(sent.size()) + 32 + std::ssize(message), message);
        kept.add(message, sent.back().first);
        if (draws.chance(0.01)) {
            confirmed += draws.below(sent.size() - confirmed);
            kept.confirm(end_before(confirmed));
        }
        const std::size_t index = confirmed + draws.below(sent.size() - confirmed);
        const auto found = kept.after(draws.between(end_before(index), sent[index].first - 1)).value();
        REQUIRE(found.begin == end_before(index));
        REQUIRE(found.end == sent[index].first);
        REQUIRE(std::ranges::equal(found.bytes, sent[index].second));
    }
    CHECK_FALSE(kept.after(sent.back().first));
    kept.confirm(sent.back().first);
    CHECK_FALSE(kept.after(0));
}

TEST_CASE("topic merge: a run is read up to the first slice that is later than another run's message") {
    archive::RunFacts run{
        .taken = 300, .began_ms = 1000, .latest_ms = 9000, .state = archive::RunState::kWhole};
    RunTimes times;
    CHECK(times.earliest(run, 0, 10'000) == 1000);
    CHECK(times.limit(run, 5000, 10'000) == 0);
    CHECK(times.limit(run, 9000, 10'000) == 300);
    times.on_slices({{100, 2000}, {200, 4000}, {300, 8500}});
    CHECK(times.earliest(run, 0, 10'000) == 2000);
    CHECK(times.limit(run, 5000, 10'000) == 200);
    CHECK(times.earliest(run, 200, 10'000) == 8500);
    CHECK(times.earliest(run, 300, 10'000) == RunTimes::kNever);
}

TEST_CASE("topic merge: a silent run delays nobody while the archive's answer is fresh") {
    const archive::RunFacts silent{.taken = 64, .began_ms = 1000, .latest_ms = 1000};
    const std::int64_t others_ms = RunTimes().earliest(silent, 64, 60'000);
    CHECK(others_ms == 60'000);
    const archive::RunFacts busy{.taken = 128, .began_ms = 2000, .latest_ms = 59'990};
    CHECK(RunTimes().limit(busy, others_ms, 60'500) == INT64_MAX);
    CHECK(RunTimes().limit(busy, others_ms, 61'000) == 128);
}

TEST_CASE("topic merge: two answers in short succession give a slice") {
    archive::RunFacts run{.taken = 100, .began_ms = 1000, .latest_ms = 4900};
    RunTimes times;
    times.on_answer(run, 100, 5000);
    run.taken = 200;
    run.latest_ms = 5300;
    times.on_answer(run, 100, 5400);
    CHECK(times.earliest(run, 100, 5400) == 5000);
    run.taken = 300;
    run.latest_ms = 7000;
    times.on_answer(run, 200, 7000);
    CHECK(times.earliest(run, 200, 7000) == 5000);
    CHECK_FALSE(times.has_slices());
}

}  // namespace fulmar::archive_client
