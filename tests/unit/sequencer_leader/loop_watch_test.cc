#include "sequencer/leader/status/loop_watch.h"

#include <string>

#include <doctest/doctest.h>

#include "sequencer/order/batch.h"

namespace fulmar::sequencer::test {
namespace {

/// The sources 1 to 4 are applications, whose sessions have the same numbers.
struct Conversation {
    static constexpr SourceId kDesk = 5;

    Conversation() {
        for (SourceId id = 1; id <= kDesk; ++id) {
            SourceState source;
            source.id = id;
            source.kind = id == kDesk ? SourceKind::kGateway : SourceKind::kGroup;
            source.name = std::to_string(id);
            source.sequence = 10'000;
            REQUIRE(order.restore(source));
        }
    }
    /// Returns the answer's index.
    std::uint64_t answer(SourceId from, std::uint64_t cause, SourceId to = kEverybody) {
        batch.clear();
        (void)batch.add({}, to, cause);
        ++index;
        if (watch.follows(cause)) {
            watch.on_output({from, from, index, now.ns, cause, batch.messages()}, now);
        }
        return index;
    }
    /// Plays rounds for eight seconds. Returns the applications that were ever accused, a digit each.
    template <class Round>
    std::string accused(Round round, Duration pause = milliseconds(10)) {
        std::string found = "----";
        for (const Instant end = now + seconds(8); now < end; now = now + pause) {
            order.restore(index, now.ns);
            watch.check(now);
            round();
            for (SourceId id = 1; id < kDesk; ++id) {
                found[id - 1U] = watch.loop_of(id).id != 0 ? static_cast<char>('0' + id) : found[id - 1U];
            }
        }
        return found;
    }

    OrderState order;
    ReplicaReports reports;
    LoopWatch watch{order, reports};
    BatchBuilder batch{100};
    Instant now = Instant{} + seconds(100);
    std::uint64_t index = 10'000;
    std::uint64_t last = 1;
};

}  // namespace

TEST_CASE("loop watch: it names those in a loop, and not those that only listen") {
    Conversation at;
    at.reports.take({1, 1, (at.now + seconds(60)).ns});
    CHECK(at.accused([&] {
        at.last = at.answer(2, at.answer(1, at.last));
        at.answer(4, at.answer(3, at.last));
        at.answer(1, ++at.index, Conversation::kDesk);
    }) == "12--");
    CHECK(at.watch.loop_of(1).partner == 2);
    CHECK(at.watch.loop_of(1).id == at.watch.loop_of(2).id);
}

TEST_CASE("loop watch: it finds a ring of three") {
    Conversation at;
    CHECK(at.accused([&] { at.last = at.answer(4, at.answer(3, at.answer(2, at.last))); }) == "-234");
}

TEST_CASE("loop watch: it finds messages that multiply after few rounds") {
    Conversation at;
    at.last = at.index - 3;
    SourceId turn = 1;
    const auto answer_all_twice = [&] {
        for (const std::uint64_t end = at.index; at.last <= end; ++at.last) {
            at.answer(turn, at.last);
            at.answer(turn, at.last);
        }
        turn = turn == 1 ? 2 : 1;
    };
    CHECK(at.accused(answer_all_twice, milliseconds(500)) == "12--");
}

TEST_CASE("loop watch: sound conversations raise no alarm") {
    Conversation at;
    const auto consult = [&](std::uint64_t cause) { return at.answer(2, at.answer(1, cause)); };
    SUBCASE("each request passes a chain") {
        CHECK(at.accused([&] { at.answer(4, at.answer(3, consult(++at.index))); }) == "----");
    }
    SUBCASE("each request needs several replies") {
        CHECK(at.accused([&] { consult(consult(consult(++at.index))); }) == "----");
    }
    SUBCASE("the same while catching up") {
        CHECK(at.accused([&] { consult(consult(consult(++at.last))); }) == "----");
    }
    SUBCASE("each reply lets the next request of a queue go") {
        CHECK(at.accused([&] {
            at.last = consult(at.last);
            at.answer(1, at.last, Conversation::kDesk);
        }) == "----");
    }
    SUBCASE("a timer fires at each reply") {
        CHECK(at.accused([&] {
            at.reports.take({1, 1, (at.now + milliseconds(10)).ns});
            at.last = consult(at.last);
        }) == "----");
    }
}

}  // namespace fulmar::sequencer::test
