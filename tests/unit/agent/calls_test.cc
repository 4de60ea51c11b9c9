// A publication with a call tag, and subscribers that call an address at which its driver receives.
#include <array>

#include "config/call_tag.h"
#include "driver_harness.h"
#include "term/append.h"

namespace fulmar::agent {
namespace {

constexpr std::int64_t kCallTag = config::make_call_tag(7);
constexpr std::int32_t kCalledSession = 5;
constexpr port::IpAddress called_host(std::uint8_t last) {
    return port::IpAddress::v4(10, 77, 0, last);
}
const port::Endpoint called_address{called_host(1), 20000};

/// A bare socket in a subscriber's place.
struct CallingPeer {
    CallingPeer(World& of, std::uint8_t index)
        : world(of), queue(of.network.port(index).queue(port::PacketPort::Role::kReceiver)) {
        port::BindRequest request;
        request.local = {called_host(static_cast<std::uint8_t>(index + 1)), 40123};
        binding = of.network.port(index).open(request).value();
        queue.add(*binding);
    }
    ~CallingPeer() { queue.remove(*binding); }

    void send(std::span<const std::byte> bytes, const port::Endpoint& to) {
        const port::TxPacket packet{
            bytes.data(), static_cast<std::uint32_t>(bytes.size()), binding.get(), to};
        REQUIRE(queue.send(world.clock.now(), {&packet, 1}) == 1);
    }
    void send(wire::StatusMessage message, std::int64_t tag, const port::Endpoint& to) {
        message.has_group_tag = true;
        message.group_tag = tag;
        std::array<std::byte, wire::kStatusMessageWithTagLength> bytes{};
        wire::write_status_message(bytes.data(), message);
        send(bytes, to);
    }
    void call(std::int64_t tag = kCallTag) { send({.flags = wire::flag::kSendSetup}, tag, called_address); }
    void report(const port::Endpoint& to = called_address, std::int64_t tag = kCallTag) {
        send({.session_id = kCalledSession, .stream_id = kStream, .receiver_window = 4096}, tag, to);
    }
    void nak() {
        std::array<std::byte, wire::kNakLength> bytes{};
        wire::write_nak(bytes.data(), {.session_id = kCalledSession, .stream_id = kStream, .length = 64});
        send(bytes, called_address);
    }
    void read() {
        packets = messages = 0;
        for (port::RxPacket packet; queue.receive(world.clock.now(), {&packet, 1}) == 1; ++packets) {
            messages +=
                wire::read_frame_header(packet.bytes).type == wire::FrameType::kData && packet.length > 32
                    ? 1
                    : 0;
            source = packet.source;
            queue.release({&packet, 1});
        }
    }

    World& world;
    port::PacketQueue& queue;
    std::unique_ptr<port::Binding> binding;
    int packets = 0;
    int messages = 0;
    port::Endpoint source;
};

struct CalledDriver {
    CalledDriver() {
        client.add_subscription("aeron:udp?endpoint=10.77.0.1:20000", kStream);
        (void)client.await(layout::EventType::kSubscriptionReady);
        run();
    }
    void publish(const std::string& channel = kUdp) {
        client.add_publication(channel + "|session-id=5|init-term-id=0|term-id=0|term-offset=0" +
                                   config::call_tag_parameter(kCallTag),
            kStream, true);
        log = ClientLog::open(world, client.await_publication(true).log_file_name);
        run();
    }
    /// Lets the driver read what was sent, and then offers a message.
    void offer() {
        run();
        term::ExclusiveAppender appender(log.log, {kCalledSession, kStream});
        const std::array<std::byte, 32> message{};
        REQUIRE(appender.append(kTermLength, message, 0) > 0);
        run();
    }
    void run(Duration duration = milliseconds(150)) {
        world.run({driver.get()}, duration);
        for (CallingPeer* peer : {&direct, &first, &second}) {
            peer->read();
        }
    }

    World world{{.port_count = 4}};
    std::unique_ptr<DriverCore> driver = world.make_driver(0);
    RawClient client{world, *driver};
    CallingPeer direct{world, 1};
    CallingPeer first{world, 2};
    CallingPeer second{world, 3};
    ClientLog log;
};

}  // namespace

TEST_CASE("agent: a caller gets its stream and repairs from the address that it has called") {
    CalledDriver at;
    at.first.call();
    at.second.call(kCallTag + 1);
    at.run();
    CHECK(at.first.packets == 0);
    SUBCASE("the channel's address has a route") {
        at.publish();
    }
    SUBCASE("it has none") {
        at.publish("aeron:udp?endpoint=172.17.0.2:40123");
    }
    CHECK(at.first.source == called_address);
    CHECK(at.second.packets == 0);
    at.first.report();
    at.offer();
    CHECK(at.first.messages == 1);
    CHECK(at.direct.messages == 0);
    at.second.nak();
    at.run();
    CHECK(at.first.messages + at.second.packets == 0);
    at.first.nak();
    at.run();
    CHECK(at.first.messages == 1);
    CHECK(system_counter(*at.driver, layout::SystemCounter::kInvalidPackets) == 0);
}

TEST_CASE("agent: a stream follows its caller after a silence, and sends messages only once it answers") {
    CalledDriver at;
    at.publish();
    at.first.report();
    at.second.report();
    at.offer();
    CHECK(at.first.messages == 1);
    CHECK(at.second.packets == 0);
    at.run(seconds(1));
    at.second.call();
    at.offer();
    CHECK(at.second.packets > 0);
    CHECK(at.second.messages + at.direct.messages + at.first.packets == 0);
    at.second.report();
    at.offer();
    CHECK(at.second.messages == 1);
}

TEST_CASE("agent: the direct way wins over a call, unless a stranger has that address") {
    CalledDriver at;
    at.publish();
    at.first.report();
    at.direct.report(at.direct.source, kCallTag + 1);
    at.offer();
    CHECK(at.first.messages == 1);
    CHECK(at.direct.messages == 0);
    at.direct.report(at.direct.source);
    at.offer();
    CHECK(at.first.packets == 0);
    CHECK(at.direct.messages == 1);
}

}  // namespace fulmar::agent
