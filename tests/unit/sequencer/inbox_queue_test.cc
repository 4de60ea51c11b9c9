#include "sequencer/order/inbox_queue.h"

#include <algorithm>
#include <array>
#include <deque>

#include "base/prng.h"
#include "order_log.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;

TEST_CASE("inbox queue: events survive being cut into pieces of any length") {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        CAPTURE(seed);
        base::Prng random(seed);
        InboxQueue leader;
        InboxQueue gateway;
        std::deque<Bytes> under_way;
        const std::uint64_t piece_max = std::uint64_t{8} << seed % 10;
        for (int added = 0; added < 100 || !under_way.empty();) {
            if (added < 100 && random.chance(0.3)) {
                Bytes& event = under_way.emplace_back(random.below(random.chance(0.1) ? 2'000 : 40));
                std::ranges::generate(event, [&] { return static_cast<std::byte>(random.next()); });
                const std::size_t head = random.below(event.size() + 1);
                leader.add_event(std::span(event).first(head), std::span(event).subspan(head));
                ++added;
            }
            const std::size_t piece = std::min(leader.size(), random.below(piece_max));
            gateway.add_bytes(leader.bytes().first(piece));
            leader.drop_bytes(piece);
            for (; gateway.has_event() && random.chance(0.7); gateway.drop_event()) {
                REQUIRE_FALSE(under_way.empty());
                REQUIRE(std::ranges::equal(gateway.event(), under_way.front()));
                under_way.pop_front();
            }
        }
        CHECK(leader.size() + gateway.size() == 0);
    }
}

TEST_CASE("inbox queue: a record is complete only with its last byte of padding") {
    InboxQueue whole;
    whole.add_event(raw("thirteen "), raw("long"));
    REQUIRE(whole.size() == 24);
    InboxQueue arriving;
    for (const std::byte& each : whole.bytes()) {
        REQUIRE_FALSE(arriving.has_event());
        arriving.add_bytes({&each, 1});
    }
    REQUIRE(arriving.has_event());
    CHECK(text_of(arriving.event()) == "thirteen long");
}

TEST_CASE("inbox queue: padding shows nothing of an earlier event") {
    InboxQueue queue;
    queue.add_event(raw("a secret of some length"));
    queue.drop_event();
    queue.add_event(raw("x"));
    CHECK(text_of(queue.bytes().last(8)) == std::string("x\0\0\0\0\0\0\0", 8));
}

TEST_CASE("inbox queue: a length that would overflow completes no record") {
    for (std::uint64_t below = 0; below < 32; ++below) {
        InboxQueue queue;
        std::array<std::byte, 24> record{};
        base::store_le(record.data(), 0, UINT64_MAX - below);
        queue.add_bytes(record);
        CHECK_FALSE(queue.has_event());
    }
}

TEST_CASE("inbox queue: clear() voids an unfinished record, and shrink() keeps what waits") {
    InboxQueue long_one;
    long_one.add_event(Bytes(100'000));
    InboxQueue queue;
    queue.add_bytes(long_one.bytes().first(90'000));
    queue.clear();
    queue.add_event(raw("next"));
    queue.shrink();
    REQUIRE(queue.has_event());
    CHECK(text_of(queue.event()) == "next");
    queue.drop_event();
    queue.shrink();
    CHECK(queue.bytes().data() == nullptr);
}
