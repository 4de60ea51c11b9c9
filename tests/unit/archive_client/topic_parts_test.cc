// The parts of a topic's readers and writers that need no archive.
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "archive/turns.h"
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

TEST_CASE("topic merge: a run is read up to the first slice that is not due") {
    RunSlices slices;
    CHECK_FALSE(slices.next_rank(0));
    slices.assign({{100, 2000}, {200, 4000}, {300, 8500}});
    CHECK(slices.next_rank(0) == 2000);
    CHECK(slices.end_of([](std::int64_t rank) { return rank <= 1000; }) == 0);
    CHECK(slices.end_of([](std::int64_t rank) { return rank <= 5000; }) == 200);
    CHECK(slices.next_rank(200) == 8500);
    CHECK_FALSE(slices.next_rank(300));
}

TEST_CASE("topic turns: they rise with each change of the run, and a gate shuts at the next one") {
    const auto turns = std::make_shared<archive::TopicTurns>();
    const auto take = [&](std::int64_t run) { return archive::turn_origin(run) + turns->take(run); };
    archive::TurnGate gate(turns);
    turns->on_run(3);
    CHECK(take(3) == archive::first_turn(3));
    CHECK(take(3) == archive::first_turn(3));
    gate.set(turns->turn(), false);
    CHECK_FALSE(gate.is_shut());
    turns->on_run(4);
    CHECK(take(3) == archive::first_turn(4));
    CHECK(take(4) == archive::first_turn(4) + 1);
    CHECK(gate.is_shut());
    gate.set(archive::first_turn(3), true);
    CHECK(gate.is_shut());
    gate.set(archive::first_turn(3), false);
    CHECK_FALSE(gate.is_shut());
    CHECK_FALSE(turns->is_used_up(3));
    turns->on_run(1 << 24);
    CHECK(turns->is_used_up(3));
}

}  // namespace fulmar::archive_client
