// Whose a driver's directory is, and what happens when the memory below it runs out.
#include <functional>

#include "driver_harness.h"

namespace fulmar::agent {
namespace {

/// A driver that does not know the hold, as Aeron's and our first ones: it only beats.
class OtherDriver {
  public:
    OtherDriver(World& world, const std::string& dir) : world_(world) {
        REQUIRE(world.memory.make_directory(dir));
        files_ = create_shared_files(world.memory, small_options(dir), world.clock.epoch_ms()).value();
        ring_ = ring::ShmMpscRing::attach(files_.cnc.to_driver()).value();
    }
    void be_ready() {
        beat();
        files_.cnc.mark_ready();
    }
    void beat() { ring_.set_consumer_heartbeat_ms(world_.clock.epoch_ms()); }
    [[nodiscard]] std::int64_t heartbeat() const { return ring_.consumer_heartbeat_ms(); }

  private:
    World& world_;
    SharedFiles files_;
    ring::ShmMpscRing ring_;
};

/// Starts one more driver; `meanwhile` is what others do as it waits.
Result<std::unique_ptr<DriverCore>> start_in(
    World& world, const DriverOptions& options, const std::function<void()>& meanwhile = [] {}) {
    world.memory.set_others([&](Duration length) {
        world.clock.advance(length);
        meanwhile();
    });
    DriverParts parts;
    parts.options = options;
    parts.memory = &world.memory;
    parts.clock = &world.clock;
    return DriverCore::create(std::move(parts));
}

TEST_CASE("directory: who holds it is not disturbed, however long it is silent") {
    World world;
    auto first = world.make_driver(0, small_options("/here"));
    world.run({first.get()}, seconds(1));
    world.clock.advance(seconds(60));
    const Instant before = world.clock.now();
    const auto second = start_in(world, small_options("/here"));
    REQUIRE_FALSE(second);
    CHECK(second.error().message.find("a driver is active in /here (process ") != std::string::npos);
    CHECK(world.clock.now() == before);
}

TEST_CASE("directory: a driver without a hold keeps it by its heartbeat, whatever the clock says") {
    World world;
    OtherDriver other(world, "/here");
    other.be_ready();
    DriverOptions options = small_options("/here");
    SUBCASE("") {}
    SUBCASE("and whatever the next one is asked to delete") {
        options.dir_delete_on_start = true;
    }
    SUBCASE("set forward") {
        world.clock.set_wall(seconds(3600));
    }
    SUBCASE("set back") {
        world.clock.set_wall(seconds(-3600));
    }
    const Instant before = world.clock.now();
    CHECK_FALSE(start_in(world, options, [&] {
        if (world.clock.now() - before >= seconds(1)) {
            other.beat();
        }
    }));
    CHECK(other.heartbeat() > 0);
    CHECK(world.memory.exists("/here/cnc.dat"));
}

TEST_CASE("directory: a dead driver's is taken within seconds, whatever the clock says") {
    World world;
    OtherDriver dead(world, "/here");
    SUBCASE("it died while it started") {}
    SUBCASE("it died at work") {
        dead.be_ready();
    }
    SUBCASE("the clock was set back since") {
        dead.be_ready();
        world.clock.set_wall(seconds(-3600));
    }
    const Instant before = world.clock.now();
    CHECK(start_in(world, small_options("/here")));
    CHECK(world.clock.now() - before == seconds(2));
}

TEST_CASE("directory: clients of a dead driver hear of its end when the next one comes") {
    World world;
    OtherDriver dead(world, "/here");
    dead.be_ready();
    REQUIRE(start_in(world, small_options("/here")));
    CHECK(dead.heartbeat() == -1);
}

TEST_CASE("directory: a driver that ended well leaves it free at once") {
    World world;
    auto first = world.make_driver(0, small_options("/here"));
    world.run({first.get()}, seconds(1));
    first.reset();
    auto second = world.make_driver(0, small_options("/here"));
    DriverOptions options = small_options("/gone");
    options.dir_delete_on_shutdown = true;
    auto third = world.make_driver(1, options);
    third.reset();
    CHECK_FALSE(world.memory.exists("/gone/cnc.dat"));
}

TEST_CASE("directory: without memory a counter is refused, and the driver and its other clients live on") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    const auto add = [&] {
        client.send(layout::CommandType::kAddCounter,
            layout::AddCounter{client.id(), client.next_id(), 1101, {}, "one of many"});
        world.run({driver.get()}, milliseconds(2));
        return client.count(layout::EventType::kCounterReady);
    };
    CHECK(add() > 0);
    client.forget();
    world.memory.set_space_max(0);
    int added = 0;
    while (add() > 0 && added < 1000) {
        ++added;
        client.forget();
    }
    CHECK(added > 10);
    CHECK(added < 200);
    CHECK(client.count(layout::EventType::kError) == 1);
    client.forget();
    world.memory.set_space_max(1 << 30);
    CHECK(add() == 1);
}

TEST_CASE("directory: an idle driver takes little more than its queues") {
    World world;
    constexpr std::int64_t kSpace = 1 << 30;
    world.memory.set_space_max(kSpace);
    DriverOptions options = small_options("/here");
    options.cnc_lengths = {};
    options.loss_report_length = static_cast<std::int32_t>(layout::kLossReportLengthDefault);
    const auto driver = world.make_driver(0, options);
    CHECK(kSpace - world.memory.usable_space("/here") < 3 << 20);
}

}  // namespace
}  // namespace fulmar::agent
