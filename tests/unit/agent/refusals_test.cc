// Whatever a driver refuses or doubts is in its error log.
#include <array>
#include <map>

#include "driver_harness.h"

namespace fulmar::agent {
namespace {

/// Returns how many distinct entries of the driver's error log have these words.
int entries_with(const DriverCore& driver, std::string_view words) {
    layout::ErrorLogCursor cursor(driver.cnc().error_log());
    int entries = 0;
    for (layout::ErrorRecord record; cursor.next(record);) {
        entries += record.text.find(words) != std::string_view::npos ? 1 : 0;
    }
    return entries;
}

/// Sends frames from the second host's network port, without a driver there.
class BareHost {
  public:
    explicit BareHost(World& world)
        : world_(world), queue_(world.network.port(1).queue(port::PacketPort::Role::kSender)) {
        port::BindRequest request;
        request.local = {world.resolver.second, 5000};
        binding_ = world.network.port(1).open(request).value();
    }

    void send(DriverCore& driver, std::span<const std::byte> frame, Duration pause = microseconds(10)) {
        const port::TxPacket packet{frame.data(), static_cast<std::uint32_t>(frame.size()), binding_.get(),
            {world_.resolver.first, 40123}};
        REQUIRE(queue_.send(world_.clock.now(), {&packet, 1}) == 1);
        world_.run({&driver}, pause, pause);
    }

  private:
    World& world_;
    port::PacketQueue& queue_;
    std::unique_ptr<port::Binding> binding_;
};

}  // namespace

TEST_CASE("agent: senders beyond the stream-session-limit are logged once, and come in when there is room") {
    World world;
    DriverOptions options = small_options("/driver1");
    options.stream_session_limit = 1;
    auto sending = world.make_driver(0);
    auto receiving = world.make_driver(1, options);
    RawClient publisher(world, *sending);
    RawClient subscriber(world, *receiving);
    std::map<std::int32_t, std::int64_t> by_session;
    for (int i = 0; i < 3; ++i) {
        publisher.add_publication(kUdp, kStream, true);
        const auto ready = publisher.await_publication(true);
        by_session[ready.session_id] = ready.registration_id;
    }
    subscriber.add_subscription(kUdp, kStream);
    const auto first =
        subscriber.await_as<layout::AvailableImage>(layout::EventType::kAvailableImage, {sending.get()});
    world.run({sending.get(), receiving.get()}, seconds(1));
    CHECK(subscriber.count(layout::EventType::kAvailableImage) == 0);
    CHECK(entries_with(*receiving,
              "10.77.0.1 was refused, because stream 1001 has reached the session limit of 1") == 1);
    publisher.remove_publication(by_session.at(first.session_id));
    (void)subscriber.await(layout::EventType::kAvailableImage, {sending.get()});
}

TEST_CASE("agent: a sender is logged for which its stream's table of sessions has no room") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    client.add_subscription("aeron:udp?endpoint=10.77.0.1:40123", kStream);
    (void)client.await(layout::EventType::kSubscriptionReady);
    BareHost host(world);
    wire::DataHeader heartbeat;
    heartbeat.type = wire::FrameType::kData;
    heartbeat.stream_id = kStream;
    for (; heartbeat.session_id < 8300; ++heartbeat.session_id) {
        std::array<std::byte, wire::kDataHeaderLength> frame{};
        wire::write_data_header(frame.data(), heartbeat);
        host.send(*driver, frame, microseconds(1));
    }
    wire::Setup setup;
    setup.session_id = -1;
    setup.stream_id = kStream;
    setup.term_length = kTermLength;
    setup.mtu = 1408;
    std::array<std::byte, wire::kSetupLength> frame{};
    wire::write_setup(frame.data(), setup);
    host.send(*driver, frame);
    world.run({driver.get()}, milliseconds(2));
    CHECK(entries_with(*driver, "stream 1001 has the limit of 8192 sessions") == 1);
}

TEST_CASE("agent: a receiver is logged for which a control address has no room") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    client.add_publication("aeron:udp?control=10.77.0.1:40123|control-mode=dynamic", kStream);
    (void)client.await_publication();
    BareHost host(world);
    wire::StatusMessage message;
    message.flags = wire::flag::kSendSetup;
    for (; message.receiver_id <= 256; ++message.receiver_id) {
        CHECK(entries_with(*driver, "") == 0);
        std::array<std::byte, wire::kStatusMessageLength> frame{};
        wire::write_status_message(frame.data(), message);
        host.send(*driver, frame);
    }
    world.run({driver.get()}, milliseconds(2));
    CHECK(entries_with(*driver, "10.77.0.1:40123 has the limit of 256 receivers") == 1);
    const auto full_port = [&driver] {
        return find_counter(*driver, layout::counter_type::kFullControlPort, 0).value().value;
    };
    CHECK(full_port() == 40123);
    world.run({driver.get()}, Shortages::kShownFor + seconds(3), milliseconds(100));
    CHECK(full_port() == 0);
}

TEST_CASE("agent: the sender's driver logs why an image was rejected, in one line") {
    for (const bool is_ipc : {false, true}) {
        CAPTURE(is_ipc);
        World world;
        auto first = world.make_driver(0);
        auto receiving = world.make_driver(1);
        DriverCore& sending = is_ipc ? *receiving : *first;
        RawClient publisher(world, sending);
        RawClient subscriber(world, *receiving);
        publisher.add_publication(is_ipc ? kIpc : kUdp, kStream);
        (void)publisher.await_publication();
        subscriber.add_subscription(is_ipc ? kIpc : kUdp, kStream);
        const auto image =
            subscriber.await_as<layout::AvailableImage>(layout::EventType::kAvailableImage, {&sending});
        subscriber.send(
            layout::CommandType::kRejectImage, layout::RejectImage{subscriber.id(), subscriber.next_id(),
                                                   image.image_correlation_id, 0, "not\ntoday"});
        (void)publisher.await(layout::EventType::kPublicationError, {receiving.get()});
        CHECK(entries_with(*receiving, "stream 1001: not\\x0atoday") == (is_ipc ? 1 : 0));
        CHECK(entries_with(sending, "stream 1001: not\\x0atoday") == 1);
    }
}

TEST_CASE("agent: a request to terminate that is not allowed is logged") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    client.send(
        layout::CommandType::kTerminateDriver, layout::TerminateDriver{client.id(), client.next_id(), {}});
    world.run({driver.get()}, milliseconds(2));
    CHECK(entries_with(*driver, "termination-validator=allow") == 1);
}

TEST_CASE("agent: a channel whose socket-tos has ECN bits is taken, with a warning") {
    World world;
    auto driver = world.make_driver();
    RawClient client(world, *driver);
    for (const std::string rest : {"1|socket-tos=184", "2|socket-tos=46", "3|socket-tos=185"}) {
        client.add_publication("aeron:udp?endpoint=10.77.0.2:4000" + rest, kStream);
        (void)client.await_publication();
    }
    CHECK(entries_with(*driver, "WARNING") == 2);
    CHECK(entries_with(*driver, "for DSCP 46 write 184") == 2);
    CHECK(system_counter(*driver, layout::SystemCounter::kErrors) == 0);
}

}  // namespace fulmar::agent
