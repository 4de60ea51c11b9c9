// Streams on which nobody sends cost a duty cycle nothing, and yet their first message does not wait.
#include "driver_harness.h"
#include "term/append.h"

namespace fulmar::agent {
namespace {

constexpr int kStreams = 200;
/// Cycles in which the sender looks at the logs of so many streams once, and one to end the round it is in.
constexpr int kRound = kStreams / 64 + 2;

struct IdleStreams {
    explicit IdleStreams(int count = kStreams) {
        for (int i = 0; i < count; ++i) {
            subscriber.add_subscription(kUdp, kStream + i);
            (void)subscriber.await(layout::EventType::kSubscriptionReady, {sender.get()});
            publisher.add_publication(kUdp, kStream + i);
            ready.push_back(publisher.await_publication());
            logs.push_back(ClientLog::open(world, ready.back().log_file_name));
        }
        for (int i = 0; i < 1000; ++i) {
            world.run({sender.get(), receiver.get()}, milliseconds(1));
            publisher.keepalive();
            subscriber.keepalive();
        }
    }

    std::unique_ptr<DriverCore> make_driver(int port) {
        DriverOptions options = small_options("/driver" + std::to_string(port));
        options.cnc_lengths.counter_values = 1024 * 1024;
        options.cnc_lengths.counter_metadata = 1024 * 1024 * layout::kCounterMetadataRatio;
        return world.make_driver(port, options);
    }
    void offer(std::size_t which, std::int32_t length = 100) {
        const std::vector<std::byte> message(static_cast<std::size_t>(length), std::byte{7});
        const std::span<const std::byte> part(message);
        const std::int64_t limit = counter_at(*sender, ready[which].publisher_limit_counter_id).get_acquire();
        REQUIRE(term::append_concurrent(logs[which].log, {ready[which].session_id, ready[which].stream_id},
                    limit, {&part, 1}, length, 0) > 0);
    }
    /// Duty cycles until the sender has sent all of that stream.
    int cycles_until_sent(std::size_t which) {
        const auto position =
            find_counter(*sender, layout::counter_type::kSenderPosition, ready[which].registration_id);
        REQUIRE(position);
        int cycles = 0;
        while (counter_at(*sender, position->id).get_acquire() < logs[which].log.producer_position()) {
            world.clock.advance(microseconds(1));
            sender->poll_sender(world.clock.now());
            REQUIRE(++cycles < 10 * kRound);
        }
        return cycles;
    }

    World world;
    std::unique_ptr<DriverCore> sender = make_driver(0);
    std::unique_ptr<DriverCore> receiver = make_driver(1);
    RawClient publisher{world, *sender};
    RawClient subscriber{world, *receiver};
    std::vector<layout::PublicationReady> ready;
    std::vector<ClientLog> logs;
};

}  // namespace

TEST_CASE("agent: the first message of an idle stream leaves at once, or within a round if nobody rings") {
    IdleStreams streams;
    int most = 0;
    for (std::size_t i = 0; i < kStreams; i += 7) {
        streams.offer(i);
        most = std::max(most, streams.cycles_until_sent(i));
    }
    CHECK(most <= kRound);
    CHECK(most > 1);  // else the bell would prove nothing

    for (std::size_t i = 1; i < kStreams; i += 7) {
        CHECK(streams.logs[i].log.is_resting());
        streams.offer(i);
        streams.sender->cnc().bell().ring(streams.ready[i].registration_id);
        CHECK(streams.cycles_until_sent(i) == 1);
    }
}

TEST_CASE("agent: a sender without an active stream finds a first message in fewer cycles") {
    IdleStreams streams;
    for (std::size_t i = 0; i < kStreams; i += 37) {
        streams.world.run({streams.sender.get(), streams.receiver.get()}, milliseconds(20));
        // A cycle serves only a few of the timers that those long steps have made late.
        streams.world.run({streams.sender.get(), streams.receiver.get()}, milliseconds(2), microseconds(10));
        streams.offer(i);
        CHECK(streams.cycles_until_sent(i) == 1);
    }
}

TEST_CASE("agent: the receiver posts data for a resting reader once, and no heartbeat") {
    IdleStreams streams;
    const auto image =
        streams.subscriber.await_as<layout::AvailableImage>(layout::EventType::kAvailableImage);
    const ClientLog resting = ClientLog::open(streams.world, image.log_file_name);
    const auto found =
        std::ranges::find(streams.ready, image.stream_id, &layout::PublicationReady::stream_id);
    const auto which = static_cast<std::size_t>(found - streams.ready.begin());
    REQUIRE(resting.log.rings_bell());
    resting.log.set_resting(true);

    layout::Arrivals::Reader reader(streams.receiver->cnc().arrivals());
    const auto posts_within = [&](Duration length) {
        streams.world.run({streams.sender.get(), streams.receiver.get()}, length);
        std::vector<std::int64_t> posted;
        CHECK(reader.read([&](std::int64_t log_id) { posted.push_back(log_id); }));
        return posted;
    };
    CHECK(posts_within(milliseconds(250)).empty());
    streams.offer(which);
    CHECK(posts_within(milliseconds(5)) == std::vector{image.image_correlation_id});
    streams.offer(which);
    CHECK(posts_within(milliseconds(5)).empty());
}

TEST_CASE("agent: a flush sends what was offered since the last duty cycle, and nothing twice") {
    IdleStreams streams;
    streams.offer(0);
    (void)streams.cycles_until_sent(0);
    CHECK(streams.sender->flush_inline() == 0);
    streams.offer(0);
    CHECK(streams.sender->flush_inline() == 1);
    CHECK(streams.cycles_until_sent(0) == 0);
}

TEST_CASE("agent: a flush sends more packets than one turn holds") {
    IdleStreams streams;
    streams.offer(0);
    (void)streams.cycles_until_sent(0);
    const int packets = 20;  // A turn sends 16.
    for (int i = 0; i < packets; ++i) {
        streams.offer(0, 1000);
    }
    CHECK(streams.sender->flush_inline() == packets);
}

TEST_CASE("agent: a heartbeat that falls due after a flush waits for the next flush, or for 10 us") {
    IdleStreams streams(2);
    DriverCore& sender = *streams.sender;
    const auto heartbeats_after = [&](Duration pause) {
        const auto& sent = sender.system_counters()[layout::SystemCounter::kHeartbeatsSent];
        const std::int64_t before = sent.get_acquire();
        streams.world.clock.advance(pause);
        sender.poll_inline(streams.world.clock.now());
        return sent.get_acquire() - before;
    };
    const auto flush_a_message = [&] {
        streams.offer(0);
        REQUIRE(sender.flush_inline() == 1);
    };
    const Duration interval = DriverOptions().heartbeat_interval;
    REQUIRE(heartbeats_after(interval) == 2);
    streams.offer(0);
    REQUIRE(heartbeats_after(interval - microseconds(2)) == 0);
    flush_a_message();
    REQUIRE(heartbeats_after({}) == 0);

    CHECK(heartbeats_after(microseconds(5)) == 0);
    SUBCASE("another flush") {
        flush_a_message();
        CHECK(heartbeats_after({}) == 1);
    }
    SUBCASE("no answer") {
        CHECK(heartbeats_after(microseconds(5)) == 1);
    }
}

}  // namespace fulmar::agent
