// The conductor's tables stay right when they hold more than one duty cycle looks at.
#include <set>

#include "agent/index.h"
#include "agent/sweep.h"
#include "agent/turns.h"
#include "driver_harness.h"

namespace fulmar::agent {
namespace {

struct LargeDriver {
    static DriverOptions options() {
        DriverOptions made = small_options("/driver0");
        made.cnc_lengths.counter_values = 1024 * 1024;
        made.cnc_lengths.counter_metadata = 1024 * 1024 * layout::kCounterMetadataRatio;
        made.publication_linger_timeout = milliseconds(1);
        return made;
    }

    World world;
    std::unique_ptr<DriverCore> driver = world.make_driver(0, options());
    RawClient client{world, *driver};
};

TEST_CASE("large tables: an index keeps the objects of a key in the order of their arrival") {
    std::array<int, 3> objects{};
    Index<int, int> index;
    index.add(7, objects[2]);
    index.add(7, objects[0]);
    index.add(7, objects[1]);
    CHECK(index.oldest(7) == &objects[2]);
    CHECK(index.newest(7) == &objects[1]);
    index.add(8, objects[2]);
    CHECK(index.oldest(7) == objects.data());
    CHECK(index.oldest(8) == &objects[2]);
    index.remove(objects[2]);
    CHECK(index.newest(8) == nullptr);
}

TEST_CASE("large tables: a call takes few turns, and a round misses no object while others are erased") {
    constexpr int kCalls = 200;
    std::vector<int> objects;
    objects.reserve(std::size_t{64} * kCalls);
    for (int i = 0; i < 64 * kCalls; ++i) {
        objects.push_back(i);
    }
    Turns turns;
    std::set<int> visited;
    for (int call = 0; call < kCalls; ++call) {
        turns.take(Instant{} + Turns::kPeriod * (call + 1), objects, [&](std::size_t i) {
            REQUIRE(visited.insert(objects[i]).second);
            if (objects[i] % 2 == 0) {
                Turns::erase(objects, i);
            }
        });
    }
    CHECK(visited.size() == 64 * kCalls);
    CHECK(objects.size() == 32 * kCalls);
}

TEST_CASE("large tables: a sweep takes a few objects a call, and all of them if calls are too rare") {
    Sweep sweep;
    std::set<std::size_t> visited;
    const auto take = [&](Instant now) {
        return sweep.take(now, seconds(1), 100, [&](std::size_t i) { REQUIRE(visited.insert(i).second); });
    };
    const Instant begin = Instant{} + seconds(5);
    CHECK(take(begin) == begin);
    CHECK(visited.size() == Sweep::kStep);
    while (take(begin) == begin) {
    }
    CHECK(visited.size() == 100);
    CHECK(take(begin + milliseconds(999)) == begin + seconds(1));

    visited.clear();
    take(begin + seconds(1));
    CHECK(visited.size() == Sweep::kStep);
    visited.clear();
    CHECK(take(begin + seconds(2)) == begin + seconds(3));
    CHECK(visited.size() == 100);
}

TEST_CASE("large tables: frequent calls take one turn at most, and as many in all as rare calls") {
    const std::vector<int> objects(1000);
    const auto count_turns = [&objects](Duration step, int at_most) {
        Turns turns;
        int total = 0;
        for (Instant now = Instant{} + step; now <= Instant{} + milliseconds(100); now = now + step) {
            const int before = total;
            turns.take(now, objects, [&total](std::size_t) { ++total; });
            REQUIRE(total - before <= at_most);
        }
        return total;
    };
    CHECK(count_turns(microseconds(50), 1) == 1600);
    CHECK(count_turns(milliseconds(1), 16) == 1600);
}

TEST_CASE_FIXTURE(
    LargeDriver, "large tables: publications are shared, read and given room after others have gone") {
    constexpr int kCount = 150;
    std::vector<layout::PublicationReady> added;
    for (int i = 0; i < kCount; ++i) {
        client.add_publication(kIpc, i);
        added.push_back(client.await_publication());
    }
    const auto goes = [](const layout::PublicationReady& publication) {
        return publication.stream_id % 3 != 1;
    };
    for (const auto& publication : added) {
        if (goes(publication)) {
            client.remove_publication(publication.registration_id);
        }
    }
    world.run({driver.get()}, milliseconds(200));
    REQUIRE(driver->conductor().ipc_publication_count() == kCount / 3);
    for (const auto& before : added) {
        client.add_publication(kIpc, before.stream_id);
        const auto again = client.await_publication();
        CHECK((again.registration_id != before.registration_id) == goes(before));
        client.add_subscription(kIpc, before.stream_id);
        CHECK(client.await_as<layout::AvailableImage>(layout::EventType::kAvailableImage).session_id ==
              again.session_id);
        world.run({driver.get()}, milliseconds(20));
        CHECK(counter_at(*driver, again.publisher_limit_counter_id).get_acquire() > 0);
    }
}

TEST_CASE_FIXTURE(LargeDriver, "large tables: 5,000 channel endpoints open, and end with their client") {
    constexpr std::size_t kCount = 5000;
    for (std::size_t i = 0; i < kCount; ++i) {
        client.add_subscription(kManual, kStream);
        (void)client.await(layout::EventType::kSubscriptionReady);
    }
    CHECK(driver->conductor().endpoint_count() == kCount);
    client.send(layout::CommandType::kClientClose, layout::ClientCommand{client.id(), client.next_id()});
    world.run({driver.get()}, seconds(3));
    CHECK(driver->conductor().endpoint_count() == 0);
}

}  // namespace
}  // namespace fulmar::agent
