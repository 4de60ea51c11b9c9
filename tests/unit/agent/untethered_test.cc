// Untethered subscriptions: left behind when they lag, rested, and back where the others are.
#include <algorithm>
#include <array>

#include "config/aliases.h"
#include "driver_harness.h"
#include "term/append.h"

namespace fulmar::agent {
namespace {

const std::string kTimeouts =
    "|untethered-window-limit-timeout=2s|untethered-linger-timeout=3s|untethered-resting-timeout=8s";

/// What a client holds of its image.
struct Reader {
    std::int64_t subscription = 0;
    observe::Counter position;
};

/// A publication with a reader that keeps up and one that may not.
struct TetherScene {
    struct Channels {
        std::string publication;
        std::string subscription;
        int reading_port = 0;  ///< of the driver with the subscriptions
    };

    explicit TetherScene(const Channels& channels, const std::string& tether = "|tether=false")
        : sending(world.make_driver(0)),
          other(channels.reading_port == 0 ? nullptr : world.make_driver(channels.reading_port)),
          publisher(world, *sending),
          fast_client(world, reading()),
          slow_client(world, reading()) {
        publisher.add_publication(channels.publication, kStream, true);
        const auto ready = publisher.await_publication(true);
        log = ClientLog::open(world, ready.log_file_name);
        limit = counter_at(*sending, ready.publisher_limit_counter_id);
        appender = term::ExclusiveAppender(log.log, {ready.session_id, kStream});
        fast = subscribe(fast_client, channels.subscription);
        slow = subscribe(slow_client, channels.subscription + tether);
    }

    [[nodiscard]] DriverCore& reading() { return other == nullptr ? *sending : *other; }
    [[nodiscard]] std::vector<DriverCore*> all() const {
        return other == nullptr ? std::vector{sending.get()} : std::vector{sending.get(), other.get()};
    }
    Reader subscribe(RawClient& client, const std::string& channel) {
        client.forget();  // events go to all clients
        const std::int64_t id = client.add_subscription(channel, kStream);
        for (;;) {
            const auto image =
                client.await_as<layout::AvailableImage>(layout::EventType::kAvailableImage, all());
            if (image.subscription_registration_id == id) {
                return {id, counter_at(reading(), image.subscriber_position_counter_id)};
            }
        }
    }
    void offer_all() {
        const std::array<std::byte, 992> message{};
        for (std::int64_t end = 0; (end = appender.append(limit.get_acquire(), message)) > 0;) {
            sent = std::max(sent, end);
        }
    }
    /// Offers whatever fits; the fast one reads it all. Returns how far the stream moved.
    std::int64_t run(Duration duration) {
        const std::int64_t before = sent;
        for (Duration rest = duration; rest > Duration{}; rest = rest - milliseconds(100)) {
            for (RawClient* client : {&publisher, &fast_client, &slow_client}) {
                client->keepalive();
            }
            offer_all();
            world.run(all(), milliseconds(100));
            fast.position.set_release(arrived());
            if (slow_reads) {
                slow.position.set_release(arrived());
            }
        }
        return sent - before;
    }
    /// What readers may read: all that was offered, or that their driver has got.
    [[nodiscard]] std::int64_t arrived() {
        std::int64_t position = sent;
        if (other != nullptr) {
            observe::for_each_counter(other->cnc().counter_metadata(), other->cnc().counter_values(),
                [&](const observe::CounterView& counter) {
                    if (counter.type_id == layout::counter_type::kReceiverPosition) {
                        position = counter.value;
                    }
                });
        }
        return position;
    }
    /// Events about the slow one's image.
    [[nodiscard]] std::size_t ends() { return slow_client.count(layout::EventType::kUnavailableImage); }
    [[nodiscard]] std::size_t begins() { return slow_client.count(layout::EventType::kAvailableImage); }

    World world;
    std::unique_ptr<DriverCore> sending;
    std::unique_ptr<DriverCore> other;
    RawClient publisher;
    RawClient fast_client;
    RawClient slow_client;
    ClientLog log;
    observe::Counter limit;
    term::ExclusiveAppender appender;
    Reader fast;
    Reader slow;
    bool slow_reads = true;
    std::int64_t sent = 0;
};

/// The three ways of reading a stream; time-outs are the publication's where it is local, else the reader's.
struct Way {
    const char* name;
    TetherScene::Channels channels;
};
std::vector<Way> ways() {
    const std::string length = "|term-length=64k";
    return {{"image", {kUdp + length, kUdp + kTimeouts, 1}},
        {"IPC", {kIpc + "?term-length=64k" + kTimeouts, kIpc + "?alias=x", 0}},
        {"spy", {kUdp + length + kTimeouts + "|ssc=true", "aeron-spy:" + kUdp, 0}}};
}

}  // namespace

TEST_CASE("agent: a stream goes on without an untethered subscriber that lags, which rests and comes back") {
    for (const Way& way : ways()) {
        CAPTURE(std::string(way.name));
        TetherScene stage(way.channels);
        CHECK(stage.run(seconds(8)) > 200'000);
        CHECK(stage.ends() == 0);  // it keeps up
        stage.slow_reads = false;
        stage.slow_client.forget();
        stage.run(seconds(1));
        CHECK(stage.run(milliseconds(500)) == 0);
        CHECK(stage.ends() == 0);
        stage.run(seconds(3));
        CHECK(stage.ends() == 1);  // told, and still waited for
        CHECK(stage.run(milliseconds(500)) == 0);
        stage.run(seconds(3));
        CHECK(stage.run(seconds(1)) > 50'000);  // it rests
        CHECK(stage.begins() == 0);
        const std::int64_t left_at = stage.slow.position.get_relaxed();
        for (int i = 0; i < 100 && stage.begins() == 0; ++i) {
            stage.run(milliseconds(100));
        }
        REQUIRE(stage.begins() == 1);
        const auto image =
            stage.slow_client.await_as<layout::AvailableImage>(layout::EventType::kAvailableImage);
        CHECK(image.subscription_registration_id == stage.slow.subscription);
        CHECK(stage.slow.position.get_relaxed() > left_at);
        stage.slow_reads = true;
        stage.run(milliseconds(200));
        CHECK(stage.run(seconds(8)) > 200'000);
        CHECK(stage.ends() == 1);
    }
}

TEST_CASE("agent: an untethered subscriber that may not rejoin is gone when it was left behind") {
    for (Way way : ways()) {
        CAPTURE(std::string(way.name));
        way.channels.subscription += "|rejoin=false";
        TetherScene stage(way.channels);
        stage.slow_reads = false;
        stage.slow_client.forget();
        stage.run(seconds(20));
        CHECK(stage.ends() == 1);
        CHECK(stage.begins() == 0);
        CHECK(stage.run(seconds(1)) > 50'000);
        stage.slow_client.remove(layout::CommandType::kRemoveSubscription, stage.slow.subscription);
        (void)stage.slow_client.await(layout::EventType::kOperationSuccess, stage.all());
    }
}

TEST_CASE("agent: the end of a stream is not told again to who was left behind") {
    for (const Way& way : ways()) {
        CAPTURE(std::string(way.name));
        TetherScene stage(way.channels);
        stage.slow_reads = false;
        stage.slow_client.forget();
        for (int i = 0; i < 100 && stage.ends() == 0; ++i) {
            stage.run(milliseconds(100));
        }
        REQUIRE(stage.ends() == 1);  // and it is still waited for
        stage.fast_client.forget();
        stage.publisher.send(
            layout::CommandType::kClientClose, layout::ClientCommand{stage.publisher.id(), 0});
        stage.run(seconds(20));
        CHECK(stage.ends() == 2);  // the fast one's; events go to all clients
        CHECK(stage.sending->conductor().network_publication_count() == 0);
        CHECK(stage.sending->conductor().ipc_publication_count() == 0);
    }
}

TEST_CASE("agent: a tethered subscriber holds its stream for as long as it lags") {
    for (const Way& way : ways()) {
        CAPTURE(std::string(way.name));
        TetherScene stage(way.channels, "|tether=true");
        stage.slow_reads = false;
        stage.slow_client.forget();
        stage.run(seconds(20));
        CHECK(stage.ends() == 0);
        CHECK(stage.run(seconds(1)) == 0);
    }
}

TEST_CASE("agent: a subscriber with a patience is marked and left behind for good after two seconds") {
    for (Way way : ways()) {
        CAPTURE(std::string(way.name));
        std::string& channel = way.channels.subscription;
        channel = channel.starts_with(kIpc) ? kIpc + "?tether=true" : channel;
        TetherScene stage(way.channels, "|alias=" + std::string(config::kTopicLiveAlias));
        const auto reference = [&stage] {
            std::optional<std::int64_t> found;
            observe::for_each_counter(stage.reading().cnc().counter_metadata(),
                stage.reading().cnc().counter_values(), [&](const observe::CounterView& counter) {
                    found = counter.id == stage.slow.position.id() ? counter.reference_id : found;
                });
            return found;
        };
        CHECK(stage.run(seconds(8)) > 200'000);
        stage.slow_reads = false;
        stage.slow_client.forget();
        stage.run(seconds(1));
        CHECK(stage.run(milliseconds(400)) == 0);
        CHECK(reference() > 0);
        stage.run(milliseconds(1200));
        CHECK(stage.ends() == 1);
        CHECK(reference() == config::kLeftBehind);
        for (int second = 0; second < 15; ++second) {
            CHECK(stage.run(seconds(1)) > 50'000);
        }
        CHECK(stage.begins() == 0);

        stage.publisher.send(
            layout::CommandType::kClientClose, layout::ClientCommand{stage.publisher.id(), 0});
        stage.run(seconds(20));
        CHECK(reference().has_value() == (stage.other == nullptr));
        stage.slow_client.remove(layout::CommandType::kRemoveSubscription, stage.slow.subscription);
        (void)stage.slow_client.await(layout::EventType::kOperationSuccess, stage.all());
        CHECK(reference() == std::nullopt);
    }
}

TEST_CASE("agent: an image leaves its only subscriber behind if that has a patience") {
    TetherScene stage(ways().front().channels, "|alias=" + std::string(config::kTopicLiveAlias));
    stage.fast_client.remove(layout::CommandType::kRemoveSubscription, stage.fast.subscription);
    stage.fast.position = {};
    stage.slow_reads = false;
    stage.run(seconds(3));
    CHECK(stage.run(seconds(1)) > 50'000);
}

TEST_CASE("agent: the loss report has what an untethered subscriber has skipped") {
    TetherScene stage({"aeron:ipc?term-length=64k" + kTimeouts, "aeron:ipc?alias=reader"});
    stage.slow_reads = false;
    stage.run(seconds(18));
    CHECK(losses_in(stage.world, "/driver0", layout::loss_mark::kSkipped) ==
          std::vector{stage.slow.position.get_acquire()});
}

}  // namespace fulmar::agent
