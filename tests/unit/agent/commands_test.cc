// What the conductor answers to commands that are wrong, foreign or not built.
#include <array>
#include <cstring>

#include "driver_harness.h"

namespace fulmar::agent {
namespace {

std::int64_t errors(const DriverCore& driver) {
    return driver.system_counters()[layout::SystemCounter::kErrors].get_relaxed();
}

}  // namespace

TEST_CASE("agent: a conductor with long cycles takes more commands in each") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    (void)driver->poll_conductor(world.clock.now());
    for (int i = 0; i < 100; ++i) {
        (void)client.remove_publication(-5);
    }
    const auto answered_after = [&](Duration cycle) {
        world.clock.advance(cycle);
        (void)driver->poll_conductor(world.clock.now());
        return client.count(layout::EventType::kError);
    };
    CHECK(answered_after(milliseconds(1)) == 8);
    CHECK(answered_after(milliseconds(50)) == 8 + 64);
}

TEST_CASE("agent: a channel that cannot be is refused by its correlation id") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    struct Case {
        const char* channel;
        ErrorCode code;
        const char* names;
    };
    const Case cases[] = {
        {"", ErrorCode::kInvalidChannel, "channel"},
        {"aeron:tcp?endpoint=x:1", ErrorCode::kInvalidChannel, "tcp"},
        {"aeron:udp", ErrorCode::kInvalidChannel, "endpoint"},
        {"aeron:udp?endpoint=10.77.0.2:40123|mtu=33", ErrorCode::kInvalidChannel, "mtu"},
        {"aeron:udp?endpoint=10.77.0.2:40123|mtu=8k", ErrorCode::kInvalidChannel, "mtu"},
        {"aeron:udp?endpoint=10.77.0.2:40129|mtu=1056|so-sndbuf=1024", ErrorCode::kInvalidChannel,
            "send buffer of 1024"},
        {"aeron:udp?endpoint=10.77.0.2:40123|term-length=100k", ErrorCode::kInvalidChannel, "term-length"},
        {"aeron:udp?endpoint=10.77.0.2:0", ErrorCode::kInvalidChannel, "port"},
        {"aeron:udp?endpoint=192.168.7.7:40123", ErrorCode::kInvalidChannel, "192.168.7.7"},
        {"aeron:udp?endpoint=224.0.1.2:40123", ErrorCode::kInvalidChannel, "odd"},
        {"aeron:udp?endpoint=224.0.1.1:0", ErrorCode::kInvalidChannel, "port"},
        {"aeron:udp?endpoint=224.0.1.1:40123|control=10.77.0.1:40124", ErrorCode::kInvalidChannel, "control"},
        {"aeron:udp?endpoint=224.0.1.1:40123|control-mode=manual", ErrorCode::kInvalidChannel,
            "control-mode"},
        {"aeron:udp?endpoint=224.0.1.1:40123|interface=[::1]", ErrorCode::kInvalidChannel, "family"},
        {"aeron:udp?endpoint=224.0.1.1:40123|interface={eth0}", ErrorCode::kInvalidChannel, "eth0"},
        {"aeron:udp?endpoint=10.77.0.2:40123|control=224.0.1.1:40123", ErrorCode::kInvalidChannel, "control"},
        {"aeron:udp?endpoint=nowhere.test:40123", ErrorCode::kUnknownHost, "nowhere.test"},
        {"aeron:udp?control=10.77.0.1:40124", ErrorCode::kInvalidChannel, "control-mode"},
        {"aeron-spy:aeron:udp?endpoint=10.77.0.2:40123", ErrorCode::kInvalidChannel, "aeron-spy"},
        {"aeron:udp?endpoint=10.77.0.2:40123|interface={eth0}", ErrorCode::kInvalidChannel, "eth0"},
        {"aeron:udp?endpoint=10.77.0.2:40123|term-length=64k|init-term-id=1|term-id=2|term-offset=65568",
            ErrorCode::kInvalidChannel, "term-offset"},
    };
    std::int64_t expected_errors = 0;
    for (const Case& each : cases) {
        CAPTURE(each.channel);
        const std::int64_t correlation_id = client.add_publication(each.channel, 1001);
        const auto error = client.await_error();
        CHECK(error.offending_correlation_id == correlation_id);
        CHECK(error.error_code == code(each.code));
        CHECK(error.message.find(each.names) != std::string_view::npos);
        CHECK(errors(*driver) == ++expected_errors);
    }
    world.run({driver.get()}, milliseconds(10));
    CHECK(driver->conductor().network_publication_count() == 0);
    CHECK(driver->conductor().endpoint_count() == 0);
    layout::ErrorLogCursor cursor(driver->cnc().error_log());
    layout::ErrorRecord record;
    CHECK(cursor.next(record));
}

TEST_CASE(
    "agent: what a client is refused is logged in the words of a stock driver, and no error of the driver") {
    struct Heard final : ErrorListener {
        void on_new_error(ErrorCode, std::string_view text) override { texts.emplace_back(text); }
        std::vector<std::string> texts;
    } heard;
    World world;
    DriverParts parts;
    parts.options = small_options("/driver");
    parts.ports = {&world.network.port(0)};
    parts.memory = &world.memory;
    parts.clock = &world.clock;
    parts.resolver = &world.resolver;
    parts.error_listener = &heard;
    auto driver = DriverCore::create(std::move(parts)).value();
    RawClient client(world, *driver);
    client.add_publication("aeron:udp?endpoint=10.77.0.2:40123|mtu=33", 1001);
    CHECK(client.await_error().message.starts_with("channel key mtu"));
    client.remove_publication(12345);
    (void)client.await_error();

    layout::ErrorLogCursor cursor(driver->cnc().error_log());
    layout::ErrorRecord record;
    REQUIRE(cursor.next(record));
    CHECK(record.text.starts_with("(-1) invalid channel: channel key mtu"));
    CHECK(record.text.ends_with("channel=aeron:udp?endpoint=10.77.0.2:40123|mtu=33"));
    REQUIRE(cursor.next(record));
    CHECK(record.text.starts_with("(-3) unknown publication: "));
    CHECK(heard.texts.empty());
}

TEST_CASE("agent: an unknown channel key is kept unless the driver is strict") {
    World world;
    auto lenient = world.make_driver(0);
    RawClient client(world, *lenient);
    client.add_publication("aeron:udp?endpoint=10.77.0.2:40123|colour=blue", 1001);
    (void)client.await_publication();
    CHECK(errors(*lenient) == 0);
    CHECK(find_counter(*lenient, layout::counter_type::kFulmarFirst + 2, 0)->value == 1);

    DriverOptions options = small_options("/strict");
    options.strict_uri = true;
    auto strict = world.make_driver(1, options);
    RawClient other(world, *strict);
    other.add_publication("aeron:udp?endpoint=10.77.0.1:40123|mtv=1408", 1001);
    const auto error = other.await_error();
    CHECK(error.error_code == code(ErrorCode::kInvalidChannel));
    CHECK(error.message.find("mtu") != std::string_view::npos);  // the suggestion
}

TEST_CASE("agent: a subscription that cannot work, or not beside another, is refused when it is asked for") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    const std::string channel = "aeron:udp?endpoint=10.77.0.1:40123";
    client.add_subscription(channel + "|rcv-wnd=1056|so-rcvbuf=1024", 1001);
    const auto narrow = client.await_error();
    CHECK(narrow.error_code == code(ErrorCode::kInvalidChannel));
    CHECK(narrow.message.find("receive buffer of 1024") != std::string_view::npos);

    client.add_subscription(channel, 1001);
    (void)client.await(layout::EventType::kSubscriptionReady);
    for (const std::string option : {"control-mode=response", "reliable=false", "rejoin=false"}) {
        CAPTURE(option);
        client.add_subscription(channel + "|" + option, 1001);
        const auto conflict = client.await_error();
        CHECK(conflict.error_code == code(ErrorCode::kInvalidChannel));
        CHECK(conflict.message.starts_with("option conflicts with existing subscription: "));
        CHECK(conflict.message.find("existingChannel=" + channel + " channel=" + channel + "|" + option) !=
              std::string_view::npos);
    }
}

TEST_CASE("agent: channels that share an address agree on the times in its packets") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    const std::string channel = "aeron:udp?endpoint=10.77.0.1:40123|tags=7";
    client.add_subscription(channel + "|channel-rcv-ts-offset=reserved", 1001);
    (void)client.await(layout::EventType::kSubscriptionReady);
    for (const std::string option : {"", "|channel-rcv-ts-offset=8"}) {
        client.add_subscription(channel + option, 1001);
        CHECK(
            client.await_error().message.starts_with("option conflicts with an open channel to the same "
                                                     "address, which has channel-rcv-ts-offset=reserved"));
    }
    client.add_subscription("aeron:udp?tags=7", 1001);
    (void)client.await(layout::EventType::kSubscriptionReady);

    // What the receiver does is none of a publication's business.
    client.add_publication(channel + "|channel-rcv-ts-offset=8", 1001);
    (void)client.await_publication();
    client.add_publication(channel + "|channel-snd-ts-offset=8", 1002);
    CHECK(client.await_error().message.find("no channel-snd-ts-offset") != std::string_view::npos);
}

TEST_CASE("agent: commands about what does not exist name it") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    client.remove_publication(12345);
    CHECK(client.await_error().error_code == code(ErrorCode::kUnknownPublication));
    client.remove(layout::CommandType::kRemoveSubscription, 12345);
    CHECK(client.await_error().error_code == code(ErrorCode::kUnknownSubscription));
    client.remove(layout::CommandType::kRemoveCounter, 12345);
    CHECK(client.await_error().error_code == code(ErrorCode::kUnknownCounter));
    client.send(layout::CommandType::kRejectImage,
        layout::RejectImage{client.id(), client.next_id(), 12345, 0, "no"});
    CHECK(client.await_error().error_code == code(ErrorCode::kGeneric));
}

TEST_CASE("agent: a client cannot remove what belongs to another") {
    World world;
    auto driver = world.make_driver();
    RawClient owner(world, *driver);
    RawClient stranger(world, *driver);
    const std::int64_t publication = owner.add_publication("aeron:ipc", 1001);
    (void)owner.await_publication();
    stranger.forget();
    stranger.remove_publication(publication);
    CHECK(stranger.await_error().error_code == code(ErrorCode::kUnknownPublication));
    CHECK(driver->conductor().ipc_publication_count() == 1);
}

TEST_CASE("agent: malformed commands are answered where they hold a correlation id, and logged in any case") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    std::array<std::byte, 24> record{};
    std::memcpy(record.data() + 8, "\x55\0\0\0\0\0\0\0", 8);
    const std::int32_t length = 1'000'000;
    std::memcpy(record.data() + 20, &length, sizeof length);  // a channel beyond the record
    client.send_raw(static_cast<std::int32_t>(layout::CommandType::kAddPublication), record);
    const auto error = client.await_error();
    CHECK(error.offending_correlation_id == 0x55);
    CHECK(error.error_code == code(ErrorCode::kMalformedCommand));

    const std::int64_t before = errors(*driver);
    for (std::int32_t type = 1; type <= 0x12; ++type) {
        client.send_raw(type, std::span<const std::byte>(record).first(8));
    }
    client.send_raw(0x77, record);  // no such command
    world.run({driver.get()}, milliseconds(10));
    CHECK(errors(*driver) == before + 0x12 + 1);
    CHECK(client.count(layout::EventType::kError) == 0);
}

TEST_CASE(
    "agent: a channel longer than 4095 characters is refused, and the refusal begins as the channel does") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    const std::string channel = "aeron:ipc?alias=" + std::string(layout::kChannelMax, 'x');
    const auto quotes_channel = [&] {
        const auto error = client.await_error();
        return error.error_code == code(ErrorCode::kInvalidChannel) &&
               error.message.ends_with(channel.substr(0, layout::kChannelMax));
    };
    client.add_publication(channel, 1001);
    CHECK(quotes_channel());
    client.add_subscription(channel, 1001);
    CHECK(quotes_channel());
    for (const auto type : {layout::CommandType::kAddDestination, layout::CommandType::kRemoveDestination}) {
        client.send(type, layout::DestinationCommand{client.id(), client.next_id(), 1, channel});
        CHECK(quotes_channel());
    }
    client.add_publication(channel.substr(0, layout::kChannelMax), 1001);
    (void)client.await_publication();
}

TEST_CASE("agent: a command that was claimed before the driver's first look stays its client's") {
    World world;
    world.clock.advance(seconds(3600));  // The machine has been up for longer than any time-out.
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    const layout::AddPublication command{client.id(), client.next_id(), 1001, "aeron:ipc"};
    const auto claim = client.ring().try_claim(
        static_cast<std::int32_t>(layout::CommandType::kAddPublication), command.encoded_length());
    REQUIRE(claim.valid());
    world.run({driver.get()}, milliseconds(20));
    command.encode(claim.body());
    ring::ShmMpscRing::commit(claim);
    CHECK(client.await_publication().correlation_id == command.correlation_id);
    CHECK(system_counter(*driver, layout::SystemCounter::kUnblockedCommands) == 0);
}

TEST_CASE("agent: a driver ends on request only where that is allowed") {
    World world;
    auto careful = world.make_driver(0);
    DriverOptions options = small_options("/obliging");
    options.allow_terminate = true;
    auto obliging = world.make_driver(1, options);
    for (DriverCore* driver : {careful.get(), obliging.get()}) {
        RawClient client(world, *driver);
        client.send(layout::CommandType::kTerminateDriver,
            layout::TerminateDriver{client.id(), client.next_id(), {}});
        world.run({driver}, milliseconds(2));
    }
    CHECK_FALSE(careful->terminate_requested());
    CHECK(obliging->terminate_requested());
}

TEST_CASE("agent: a command abandoned in mid-write is passed over after the client liveness time-out") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    const auto claim = client.ring().try_claim(1, 100);
    REQUIRE(claim.valid());
    client.send(layout::CommandType::kGetNextAvailableSessionId,
        layout::GetNextAvailableSessionId{client.id(), client.next_id(), 7});
    world.run({driver.get()}, seconds(9), milliseconds(100));
    CHECK(client.count(layout::EventType::kNextAvailableSessionId) == 0);
    world.run({driver.get()}, seconds(3), milliseconds(100));
    CHECK(client.count(layout::EventType::kNextAvailableSessionId) == 1);
    CHECK(driver->system_counters()[layout::SystemCounter::kUnblockedCommands].get_relaxed() == 1);
}

TEST_CASE("agent: a name is resolved while other work goes on") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    client.add_publication("aeron:udp?endpoint=second.test:40123", 1001);
    (void)client.await_publication();
    const std::size_t before = driver->conductor().endpoint_count();
    client.add_publication("aeron:udp?endpoint=10.77.0.2:40123", 1002);
    (void)client.await_publication();
    CHECK(driver->conductor().endpoint_count() == before);  // the same address, the same endpoint
}

}  // namespace fulmar::agent
