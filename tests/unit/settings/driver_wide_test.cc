// Settings of the driver that hold where a channel says nothing, and keys of channels that had no effect.
#include "tests/unit/agent/cast.h"

namespace fulmar::agent {
namespace {

const std::string kManyReceivers = "aeron:udp?endpoint=224.20.30.39:40456";

/// How far a stream comes while one of its two receivers does not read.
std::int64_t reach(const DriverOptions& sender, const std::string& keys = "") {
    Cast cast(three_hosts(), sender);
    cast.second.subscribe(kManyReceivers);
    cast.third.subscribe(kManyReceivers);
    cast.publish(kManyReceivers + "|term-length=64k" + keys);
    cast.second.await_image(cast.all());
    cast.third.await_image(cast.all());
    cast.third.reads = false;
    return cast.flood(3000);
}

layout::LogMetadata image_of(const DriverOptions& receiver, const std::string& keys) {
    World world;
    auto sending = world.make_driver(0);
    auto receiving = world.make_driver(1, receiver);
    RawClient publisher(world, *sending);
    RawClient subscriber(world, *receiving);
    subscriber.add_subscription(kUdp + keys, kStream);
    publisher.add_publication(kUdp, kStream);
    const auto image = subscriber.await_as<layout::AvailableImage>(
        layout::EventType::kAvailableImage, {sending.get(), receiving.get()});
    return ClientLog::open(world, image.log_file_name).log.read_metadata();
}

/// A receiver of raw datagrams on the second host, which repeats one request: everything again.
class GreedyReceiver {
  public:
    explicit GreedyReceiver(World& world)
        : queue_(world.network.port(1).queue(port::PacketPort::Role::kReceiver)) {
        auto opened = world.network.port(1).open({.local = {port::IpAddress::v4(10, 77, 0, 2), 40123}});
        REQUIRE(opened);
        binding_ = std::move(*opened);
        queue_.add(*binding_);
    }
    ~GreedyReceiver() { queue_.remove(*binding_); }

    /// Takes what has come, and keeps the window open.
    void poll(Instant now) {
        std::array<port::RxPacket, port::kBurstMax> packets{};
        const std::size_t count = queue_.receive(now, packets);
        for (std::size_t i = 0; i < count; ++i) {
            on_packet(packets[i]);
        }
        queue_.release({packets.data(), count});
        if (source_.valid()) {
            std::array<std::byte, wire::kStatusMessageLength> message{};
            wire::write_status_message(message.data(), {.session_id = session_id_,
                                                           .stream_id = kStream,
                                                           .consumption_term_id = term_id_,
                                                           .consumption_term_offset = end_,
                                                           .receiver_window = 128 * 1024,
                                                           .receiver_id = 1});
            send(now, message);
        }
    }
    void ask_for_all(Instant now) {
        std::array<std::byte, wire::kNakLength> nak{};
        wire::write_nak(nak.data(), {.session_id = session_id_,
                                        .stream_id = kStream,
                                        .term_id = term_id_,
                                        .term_offset = 0,
                                        .length = end_});
        send(now, nak);
    }
    [[nodiscard]] std::int32_t end() const { return end_; }

  private:
    void on_packet(const port::RxPacket& packet) {
        source_ = packet.source;
        if (wire::read_frame_header(packet.bytes).type == wire::FrameType::kSetup) {
            const wire::Setup setup = wire::read_setup(packet.bytes);
            session_id_ = setup.session_id;
            term_id_ = setup.active_term_id;
        } else {
            const wire::DataHeader header = wire::read_data_header(packet.bytes);
            end_ =
                std::max(end_, header.term_offset +
                                   (header.frame_length > 0 ? static_cast<std::int32_t>(packet.length) : 0));
        }
    }
    void send(Instant now, std::span<const std::byte> bytes) {
        const port::TxPacket packet{
            bytes.data(), static_cast<std::uint32_t>(bytes.size()), binding_.get(), source_};
        CHECK(queue_.send(now, {&packet, 1}) == 1);
    }

    port::PacketQueue& queue_;
    std::unique_ptr<port::Binding> binding_;
    port::Endpoint source_;
    std::int32_t session_id_ = 0;
    std::int32_t term_id_ = 0;
    std::int32_t end_ = 0;
};

/// Bytes that the driver sends again for one NAK of `asked` bytes and more.
std::int64_t resent(const std::string& keys, std::int32_t asked) {
    World world;
    auto driver = world.make_driver(0);
    GreedyReceiver receiver(world);
    RawClient client(world, *driver);
    client.add_publication(kUdp + "|term-length=1m" + keys, kStream, true);
    const auto ready = client.await_publication(true);
    const ClientLog log = ClientLog::open(world, ready.log_file_name);
    const observe::Counter limit = counter_at(*driver, ready.publisher_limit_counter_id);
    term::ExclusiveAppender appender(log.log, {ready.session_id, kStream});
    const std::array<std::byte, 992> message{};
    for (int i = 0; i < 10'000 && receiver.end() < asked; ++i) {
        (void)appender.append(limit.get_acquire(), message);
        world.run({driver.get()}, microseconds(100), microseconds(100));
        receiver.poll(world.clock.now());
    }
    REQUIRE(receiver.end() >= asked);
    receiver.ask_for_all(world.clock.now());
    for (int i = 0; i < 1000; ++i) {
        world.run({driver.get()}, microseconds(100), microseconds(100));
        receiver.poll(world.clock.now());
    }
    return system_counter(*driver, layout::SystemCounter::kRetransmittedBytes);
}

}  // namespace

TEST_CASE("agent: a driver that is told min waits for the slowest, unless a channel says otherwise") {
    constexpr std::int64_t kHeld = 128 * 1024;
    DriverOptions options = small_options("/driver0");
    CHECK(reach(options) > kHeld);
    options.group_flow_control = config::FlowControlKind::kMin;
    CHECK(reach(options) < kHeld);
    CHECK(reach(options, "|fc=max") > kHeld);
    // Nobody has the tag, so that nobody is waited for.
    options.group_flow_control = config::FlowControlKind::kTagged;
    CHECK(reach(options) > kHeld);
    options.flow_control_group_min_size = 1;
    CHECK(reach(options) < kHeld);
}

TEST_CASE("agent: receivers bear the driver's group tag, unless their channel says otherwise") {
    DriverOptions sender = small_options("/driver0");
    sender.group_flow_control = config::FlowControlKind::kTagged;
    sender.flow_control_group_tag = 7;
    for (const bool is_tagged : {true, false}) {
        CAPTURE(is_tagged);
        Cast cast(three_hosts(), sender);
        DriverOptions slow = small_options("/driver3");
        slow.receiver_group_tag = 7;
        Listener listener(cast.world, cast.world.make_driver(2, slow));
        cast.third.driver.reset();
        listener.subscribe(kManyReceivers + (is_tagged ? "" : "|gtag=8"));
        cast.second.subscribe(kManyReceivers);
        cast.publish(kManyReceivers + "|term-length=64k");
        const std::vector<DriverCore*> all{
            cast.sending.get(), cast.second.driver.get(), listener.driver.get()};
        cast.second.await_image(all);
        listener.await_image(all);
        std::int64_t sent = 0;
        for (int i = 0; i < 3000; ++i) {
            sent = std::max(sent, cast.offer());
            if (i % 100 == 0) {
                cast.world.run(all, milliseconds(10));
                cast.second.consume();
            }
        }
        CHECK((sent < 128 * 1024) == is_tagged);
    }
}

TEST_CASE("agent: ports come from the driver's range where a channel names none") {
    World world;
    DriverOptions options = small_options("/driver0");
    options.receiver_ports = {20'000, 20'001};
    options.sender_ports = {30'000, 30'000};
    auto driver = world.make_driver(0, options);
    RawClient client(world, *driver);
    const auto bound = [&](std::int32_t status_id) {
        std::string label;
        observe::for_each_counter(driver->cnc().counter_metadata(), driver->cnc().counter_values(),
            [&](const observe::CounterView& view) {
                if (view.type_id == layout::counter_type::kLocalSockaddr && view.id > status_id) {
                    label = view.label;
                }
            });
        return label;
    };
    for (const char* port : {":20000", ":20001"}) {
        client.add_subscription("aeron:udp?endpoint=10.77.0.1:0|alias=" + std::string(port + 1), kStream);
        const auto ready = client.await_as<layout::SubscriptionReady>(layout::EventType::kSubscriptionReady);
        CHECK(bound(ready.channel_status_counter_id).find(port) != std::string::npos);
    }
    client.add_subscription("aeron:udp?endpoint=10.77.0.1:0|alias=third", kStream);
    const auto error = client.await_error();
    CHECK(std::string(error.message).find("no available ports in range 20000 20001") != std::string::npos);
    client.add_publication("aeron:udp?control-mode=dynamic|control=10.77.0.1:0", kStream);
    CHECK(bound(client.await_publication().channel_status_counter_id).find(":30000") != std::string::npos);
}

TEST_CASE("agent: logs of ended streams are deleted as many at a time as the driver is told") {
    for (const std::int32_t limit : {1, 3}) {
        World world;
        ring::SpscSlotRing<ResourceTask*> requests(16);
        ring::SpscSlotRing<ResourceTask*> results(16);
        Resource resource({&requests, &results, &world.memory, &world.resolver});
        ResourceClient client(&requests, &results);
        for (int i = 0; i < 4; ++i) {
            auto task = std::make_unique<ResourceTask>();
            task->kind = ResourceTask::Kind::kDeleteLog;
            task->path = "/log" + std::to_string(i);
            task->delete_max = limit;
            (void)client.submit(std::move(task));
        }
        CHECK(resource.poll(world.clock.now()) == limit);
        CHECK(resource.poll(world.clock.now()) == 1);
    }
}

TEST_CASE("agent: a subscription says whether its images take their memory at once") {
    const DriverOptions options = small_options("/driver1");
    CHECK(image_of(options, "|sparse=true").sparse);
    CHECK_FALSE(image_of(options, "|sparse=false").sparse);
    CHECK_FALSE(image_of(options, "").sparse);
}

TEST_CASE("agent: subscriptions are tethered as the driver is told, unless the channel says otherwise") {
    DriverOptions options = small_options("/driver1");
    options.tether = false;
    CHECK_FALSE(image_of(options, "").tether);
    CHECK(image_of(options, "|tether=true").tether);
}

TEST_CASE("agent: rrwm bounds what is sent again for one NAK") {
    constexpr std::int32_t kAsked = 300 * 1024;
    CHECK(resent("", kAsked) >= kAsked);
    const std::int64_t bounded = resent("|fc=max,rrwm:1", kAsked);
    CHECK(bounded > 0);
    CHECK(bounded <= 128 * 1024);
    CHECK(resent("|fc=max,rrwm:2", kAsked) > 128 * 1024);
}

}  // namespace fulmar::agent
