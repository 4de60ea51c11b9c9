// A stream that goes on with a quorum of its receivers, as a leader's log does with its followers.
#include "tests/scenario/scenario.h"

using namespace fulmar;
using namespace fulmar::scenario;

namespace {

constexpr int kFollowers = 3;
/// Far longer than a stream that goes on ever makes its publisher wait.
constexpr Duration kPatience = milliseconds(5);

/// A publication at node 0 that waits for two of three followers, on nodes of their own.
struct Quorum {
    /// socket_room: how many packets a socket takes at a time; 0: the ports are no sockets.
    explicit Quorum(std::size_t socket_room = 0) {
        stage.plan().net.has_sockets = socket_room > 0;
        stage.plan().net.room = socket_room > 0 ? socket_room : SIZE_MAX;
        GroupRule rule;
        rule.is_quorum = true;
        rule.size_min = 2;
        stage.plan().timeouts.driver = seconds(10);
        const Topic& topic = stage.cast_topic("|fc=quorum,g:/2", rule);
        stage.publishes(stage.app(0), topic, true);
        std::vector<std::string> ends;
        for (int node = 1; node <= kFollowers; ++node) {
            apps.push_back(stage.app(node));
            ends.push_back(stage.subscribes_at(apps.back(), topic));
        }
        world = stage.open();
        REQUIRE(world->run_until([&] { return is_open(); }, milliseconds(50)));
        for (const std::string& end : ends) {
            REQUIRE(publisher().add_destination(end));
        }
    }
    [[nodiscard]] Publisher& publisher() const { return world->app(0).publishers()[0]; }
    [[nodiscard]] bool is_open() const {
        bool open = publisher().is_open();
        for (const std::size_t app : apps) {
            open = open && world->app(app).subscribers()[0].is_open();
        }
        return open;
    }
    /// Where a follower is; -1: it has no image.
    [[nodiscard]] std::int64_t position(int node) const {
        const auto app = apps[static_cast<std::size_t>(node) - 1];
        Reader* reader = world->app(app).subscribers()[0].reader(publisher().stream()->session_id);
        return reader == nullptr ? -1 : reader->position();
    }
    [[nodiscard]] bool has_all(int node) const { return position(node) == publisher().stream()->end(); }
    /// Publishes so much, and never waits longer than it must. How much it was.
    std::int64_t publish(std::int64_t bytes) const {
        const std::int64_t begin = publisher().stream()->end();
        Instant last = world->now();
        while (publisher().stream()->end() - begin < bytes && world->now() - last < kPatience) {
            last = publisher().offer(1000) ? world->now() : last;
            world->run_for(microseconds(10));
        }
        return publisher().stream()->end() - begin;
    }

    Stage stage{1 + kFollowers};
    std::vector<std::size_t> apps;
    std::unique_ptr<World> world;
};

constexpr std::int64_t kManyTerms = 10 * kSimTermLength;

}  // namespace

TEST_CASE("scenario: a socket with less room than there are followers serves them all") {
    Quorum quorum(kFollowers - 1);
    REQUIRE(quorum.world->run_until([&] { return quorum.position(3) >= 0; }, milliseconds(10)));
    CHECK(quorum.publish(kManyTerms) >= kManyTerms);
}

TEST_CASE("scenario: a stopped follower is left behind, and joins again where the others are") {
    Quorum quorum;
    World& world = *quorum.world;
    REQUIRE(world.run_until([&] { return quorum.position(3) >= 0; }, milliseconds(10)));
    // At full speed the two that make the quorum may leave any other one behind, before one has stopped.
    const auto all_have_all = [&] { return quorum.has_all(1) && quorum.has_all(2) && quorum.has_all(3); };
    while (quorum.position(3) < kManyTerms) {
        REQUIRE(quorum.publish(kSimTermLength / 4) > 0);
        REQUIRE(world.run_until(all_have_all, milliseconds(10)));
    }
    const std::int64_t before = quorum.position(3);

    world.pause_node(3, milliseconds(300));
    while (world.now() < Instant{} + milliseconds(250)) {
        REQUIRE(quorum.publish(kSimTermLength) >= kSimTermLength);
        world.run_for(milliseconds(5));
    }
    CHECK(quorum.position(3) == before);
    CHECK(quorum.has_all(1));
    CHECK(quorum.has_all(2));

    // Its image has ended, a new one begins, and meanwhile the others are not disturbed.
    const bool is_back = world.run_until(
        [&] {
            CHECK(quorum.publish(2000) >= 2000);
            world.run_for(milliseconds(5));
            return quorum.has_all(3);
        },
        seconds(1));
    CHECK(is_back);
    CHECK(world.counts()[Count::image_rejoined] == 1);
    require_clean_end(world);
}

TEST_CASE("scenario: a stream without its quorum stays where it is, and goes on with whoever comes back") {
    Quorum quorum;
    World& world = *quorum.world;
    REQUIRE(world.run_until([&] { return quorum.position(3) >= 0; }, milliseconds(10)));
    REQUIRE(quorum.publish(kManyTerms) >= kManyTerms);

    // The third stops and is left behind. When the second stops, only the third can make the quorum.
    world.pause_node(3, milliseconds(200));
    REQUIRE(quorum.publish(kManyTerms) >= kManyTerms);
    world.pause_node(2, seconds(2));
    CHECK(quorum.publish(kManyTerms) < kSimTermLength);
    world.run_for(milliseconds(100));
    CHECK_FALSE(quorum.publisher().is_connected());
    CHECK_FALSE(quorum.publisher().offer(100));
    CHECK(world.run_until([&] { return quorum.publisher().has_room(); }, milliseconds(500)));
    CHECK(quorum.publish(kManyTerms) >= kManyTerms);
    CHECK(world.run_until([&] { return quorum.has_all(1) && quorum.has_all(3); }, milliseconds(10)));
    world.run_for(seconds(2));
    REQUIRE(quorum.publish(1000) >= 1000);
    CHECK(world.run_until([&] { return quorum.has_all(2); }, milliseconds(500)));
    require_clean_end(world);
}
