// A peer comes back under the same name with another address, and is found.
#include "cast.h"

namespace fulmar::agent {
namespace {

const std::string named_endpoint = "aeron:udp?endpoint=second.test:40123";
const std::string named_control = "aeron:udp?endpoint=10.77.0.3:40123|control=second.test:40200";

std::int64_t moves(const DriverCore& driver) {
    return driver.system_counters()[layout::SystemCounter::kResolutionChanges].get_relaxed();
}

/// What the name means in a cast.
port::IpAddress host(std::uint8_t number) {
    return port::IpAddress::v4(10, 77, 0, number);
}

}  // namespace

TEST_CASE("agent: a publication finds its receiver under another address") {
    Cast cast;
    const std::int64_t subscription = cast.second.subscribe("aeron:udp?endpoint=10.77.0.2:40123");
    cast.publish(named_endpoint);
    cast.second.await_image(cast.all());
    cast.run(seconds(20));
    CHECK(moves(*cast.sending) == 0);

    cast.second.client.remove(layout::CommandType::kRemoveSubscription, subscription);
    cast.world.resolver.second = host(3);
    cast.third.subscribe("aeron:udp?endpoint=10.77.0.3:40123");
    cast.run(seconds(20));
    cast.third.await_image(cast.all());
    CHECK(moves(*cast.sending) == 1);
    cast.run(seconds(2));  // The receiver's first status message is on its way.
    const std::int64_t sent = cast.offer();
    REQUIRE(sent > 0);
    cast.run();
    CHECK(cast.third.received.get_relaxed() == sent);

    // Whoever gives the name from here on shares the socket, and may share the stream.
    cast.publisher.add_publication(named_endpoint, kStream + 1);
    (void)cast.publisher.await_publication();
    CHECK(cast.sending->conductor().endpoint_count() == 1);
}

TEST_CASE("agent: a name is followed while its old address answers, once that is none of its addresses") {
    for (const bool is_destination : {false, true}) {
        CAPTURE(is_destination);
        Cast cast;
        cast.second.subscribe("aeron:udp?endpoint=10.77.0.2:40123");
        cast.third.subscribe("aeron:udp?endpoint=10.77.0.3:40123");
        cast.publish(is_destination ? kManual : named_endpoint);
        if (is_destination) {
            cast.add(named_endpoint);
        }
        cast.second.await_image(cast.all());

        cast.world.resolver.second = {};
        cast.run(seconds(12));
        CHECK(cast.sending->system_counters()[layout::SystemCounter::kErrors].get_relaxed() == 0);
        cast.world.resolver.second = host(3);
        cast.world.resolver.further = {host(2)};
        cast.run(seconds(12));
        CHECK(moves(*cast.sending) == 0);

        cast.world.resolver.further = {};
        cast.run(seconds(12));
        CHECK(moves(*cast.sending) == 1);
        cast.third.await_image(cast.all());
    }
}

TEST_CASE("agent: a subscription follows its control address's name while the old address sends") {
    Cast cast;
    cast.world.resolver.second = host(1);
    cast.publish("aeron:udp?control-mode=dynamic|control=10.77.0.1:40200");
    cast.third.subscribe(named_control);
    cast.third.await_image(cast.all());
    cast.world.resolver.second = host(2);
    cast.run(seconds(12));
    CHECK(moves(*cast.third.driver) == 1);
}

TEST_CASE("agent: a publication takes a destination whose name nobody knows yet") {
    Cast cast;
    cast.second.subscribe("aeron:udp?endpoint=10.77.0.2:40123");
    cast.third.subscribe("aeron:udp?endpoint=10.77.0.3:40123");
    cast.publish("aeron:udp?control-mode=manual|control=10.77.0.1:40200");
    cast.world.resolver.second = {};
    cast.add("aeron:udp?endpoint=10.77.0.3:40123");
    cast.add(named_endpoint);
    cast.third.await_image(cast.all());
    cast.run(seconds(12));
    CHECK(cast.destinations() == 1);

    cast.world.resolver.second = host(2);
    cast.second.await_image(cast.all());
    CHECK(cast.destinations() == 2);
    CHECK(moves(*cast.sending) == 1);

    cast.command(layout::CommandType::kRemoveDestination, named_endpoint);
    (void)cast.done();
    cast.world.resolver.second = {};
    cast.add(named_endpoint);
    cast.command(layout::CommandType::kRemoveDestination, named_endpoint);
    (void)cast.done();
    cast.world.resolver.second = host(2);
    cast.run(seconds(12));
    CHECK(cast.destinations() == 1);
}

TEST_CASE("agent: a subscription finds behind its control address who sends from another one") {
    Cast cast;
    cast.publish("aeron:udp?control-mode=dynamic|control=10.77.0.1:40200");
    cast.third.subscribe(named_control);
    cast.run(seconds(2));
    CHECK(cast.third.client.count(layout::EventType::kAvailableImage) == 0);
    cast.world.resolver.second = host(1);
    cast.third.await_image(cast.all());
    CHECK(moves(*cast.third.driver) == 1);
    cast.run(seconds(20));
    CHECK(moves(*cast.third.driver) == 1);
    CHECK(cast.third.client.count(layout::EventType::kUnavailableImage) == 0);

    cast.third.client.add_subscription(named_control, kStream + 1);
    cast.run();
    CHECK(cast.third.client.count(layout::EventType::kError) == 0);
    CHECK(cast.third.driver->conductor().endpoint_count() == 1);
}

TEST_CASE("agent: a destination of a subscription finds behind its control address who sends from another") {
    Cast cast;
    cast.publish("aeron:udp?control-mode=dynamic|control=10.77.0.1:40200");
    const std::int64_t subscription = cast.third.subscribe(kManual);
    cast.third.client.send(layout::CommandType::kAddReceiveDestination,
        layout::DestinationCommand{
            cast.third.client.id(), cast.third.client.next_id(), subscription, named_control});
    cast.run(seconds(2));
    CHECK(cast.third.client.count(layout::EventType::kAvailableImage) == 0);
    cast.world.resolver.second = host(1);
    cast.third.await_image(cast.all());
    CHECK(moves(*cast.third.driver) == 1);
}

TEST_CASE("agent: names are looked up again as often as the driver is told to, or not at all") {
    for (const Duration interval : {Duration{}, seconds(10)}) {
        CAPTURE(interval.ns);
        Cast cast;
        DriverOptions options = small_options("/driver-with-interval");
        options.reresolution_check_interval = interval;
        cast.sending = cast.world.make_driver(0, std::move(options));
        RawClient client(cast.world, *cast.sending);
        client.add_publication(named_endpoint, kStream);
        (void)client.await_publication();
        cast.world.resolver.second = host(3);
        const auto run_for = [&](int seconds_in_all) {
            for (int second = 0; second < seconds_in_all; ++second) {
                client.keepalive();
                cast.world.run({cast.sending.get()}, seconds(1));
            }
        };
        run_for(7);
        CHECK(moves(*cast.sending) == 0);
        run_for(14);
        CHECK(moves(*cast.sending) == (interval == Duration{} ? 0 : 1));
    }
}

}  // namespace fulmar::agent
