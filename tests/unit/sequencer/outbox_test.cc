#include "sequencer/order/outbox.h"

#include <deque>

#include "base/prng.h"
#include "order_log.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;

TEST_CASE("outbox: messages keep their numbers and bytes until they are released") {
    // Against a plain queue, with lengths that fill the ring to its end, wrap around and grow it.
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
        base::Prng random(seed);
        Outbox outbox;
        std::deque<std::string> expected;
        std::uint64_t first = 1;
        std::size_t bytes = 0;
        const std::uint64_t kept_max = 1 + random.below(100);
        for (int step = 0; step < 2'000; ++step) {
            if (expected.size() < kept_max && random.chance(0.6)) {
                const std::size_t length =
                    random.chance(0.2) ? 0 : random.below(random.chance(0.05) ? 3'000 : 100);
                expected.emplace_back(length, static_cast<char>('a' + step % 26));
                bytes += length;
                CHECK(outbox.add(raw(expected.back()), static_cast<SourceId>(step),
                          static_cast<std::uint64_t>(step)) == first + expected.size() - 1);
            } else if (!expected.empty()) {
                const std::uint64_t count = 1 + random.below(expected.size());
                for (std::uint64_t i = 0; i < count; ++i) {
                    bytes -= expected.front().size();
                    expected.pop_front();
                }
                first += count;
                outbox.release(first - 1);
            }
            REQUIRE(outbox.first() == first);
            REQUIRE(outbox.size() == expected.size());
            REQUIRE(outbox.bytes() == bytes);
            for (std::size_t i = 0; i < expected.size(); ++i) {
                REQUIRE(text_of(outbox.at(first + i).bytes) == expected[i]);
            }
        }
    }
}

TEST_CASE("outbox: it begins anew behind any number") {
    Outbox outbox;
    CHECK(outbox.add(raw("a"), 1, 2) == 1);
    outbox.restart(41);
    CHECK(outbox.size() == 0);
    CHECK(outbox.bytes() == 0);
    CHECK(outbox.add(raw("b"), 3, 4) == 42);
    CHECK(outbox.at(42).to == 3);
    CHECK(outbox.at(42).cause == 4);
    outbox.release(7);  // of the past
    CHECK(outbox.size() == 1);
    outbox.release(99);
    CHECK(outbox.first() == 43);
}

TEST_CASE("outbox: a batch equals its messages however it was cut, and no batch that differs in a bit does") {
    Outbox outbox;
    const std::vector<std::string> texts{"first", "", "a text of three words and more", "eight by"};
    for (std::size_t i = 0; i < texts.size(); ++i) {
        outbox.add(raw(texts[i]), static_cast<SourceId>(i), 100 + i);
    }
    Outbox::Run sent{.first = 1};
    (void)outbox.fill(sent, 1'000);

    // Another replica began its batch with the second message.
    BatchBuilder other(1'000);
    for (std::size_t i = 1; i < texts.size(); ++i) {
        REQUIRE(other.add(raw(texts[i]), static_cast<SourceId>(i), 100 + i));
    }
    const Outbox::Run run{.first = 2, .cause = other.cause(), .count = other.count()};
    std::vector<std::byte> batch(other.messages().begin(), other.messages().end());
    CHECK(outbox.equals(run, batch));
    CHECK_FALSE(outbox.equals({.first = 2, .cause = run.cause + 1, .count = 3}, batch));
    CHECK_FALSE(outbox.equals({.first = 2, .cause = run.cause, .count = 2}, batch));
    CHECK_FALSE(outbox.equals({.first = 2, .cause = run.cause, .count = 4}, batch));
    CHECK_FALSE(outbox.equals(run, std::span(batch).first(batch.size() - 8)));
    for (std::size_t bit = 0; bit < batch.size() * 8; ++bit) {
        batch[bit / 8] ^= std::byte{1} << bit % 8;
        CHECK_FALSE(outbox.equals(run, batch));
        batch[bit / 8] ^= std::byte{1} << bit % 8;
    }
    outbox.release(2);
    CHECK_FALSE(outbox.equals(run, batch));
}
