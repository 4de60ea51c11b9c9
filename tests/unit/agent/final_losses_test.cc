// What the loss report says when an image ends or begins again with data missing.
#include <array>

#include "driver_harness.h"
#include "term/append.h"
#include "tests/unit/archive_server/lossy_port.h"

namespace fulmar::agent {

TEST_CASE("agent: the loss report has the data that never arrived") {
    World world;
    archive_server::test::LossyPort network(world.network.port(0));
    const auto driver = world.make_driver(network, small_options("/lossy"), 1);
    RawClient client(world, *driver);
    const std::string channel = "aeron:udp?endpoint=10.77.0.1:40123";
    const std::int64_t subscription = client.add_subscription(channel, kStream);
    const std::int64_t publication = client.add_publication(channel, kStream, true);
    const auto ready = client.await_publication(true);
    const ClientLog log = ClientLog::open(world, ready.log_file_name);
    term::ExclusiveAppender appender(log.log, {ready.session_id, kStream});
    (void)client.await(layout::EventType::kAvailableImage);
    const auto run = [&](int duration_s) {
        for (int i = 0; i < duration_s; ++i) {
            client.keepalive();
            world.run({driver.get()}, seconds(1));
        }
    };
    const auto send = [&] { REQUIRE(appender.append(kTermLength, std::array<std::byte, 992>{}) > 0); };
    run(1);
    network.lost_stream = kStream;
    send();
    run(1);

    std::vector<std::int64_t> missing;
    bool times_out = true;
    SUBCASE("a short outage loses nothing") {
        times_out = false;
    }
    SUBCASE("the session comes back at a later position") {
        run(15);
        missing = {1024};
    }
    SUBCASE("the image ends with a gap, which counts once") {
        network.lost_stream.reset();
        send();
        world.clock.advance(milliseconds(1));
        driver->poll_sender(world.clock.now());
        network.lost_stream = kStream;
        run(15);
        missing = {2048};
    }
    SUBCASE("the publication ends during the outage") {
        client.remove_publication(publication);
        run(15);
    }
    SUBCASE("a new subscriber has missed nothing") {
        client.remove(layout::CommandType::kRemoveSubscription, subscription);
        run(15);
        client.add_subscription(channel, kStream);
        times_out = false;
    }
    network.lost_stream.reset();
    run(3);
    CHECK(losses_in(world, "/lossy", layout::loss_mark::kForGood) == missing);
    CHECK(losses_in(world, "/lossy", layout::loss_mark::kSilence).size() == (times_out ? 1 : 0));
}

}  // namespace fulmar::agent
