// Images: who gets one, joining late, leaving, rejection, and coming back.
#include "driver_harness.h"
#include "term/append.h"

namespace fulmar::agent {
namespace {

/// A publication on the first driver, a client on the second.
struct Pair {
    Pair()
        : sender(world.make_driver(0)),
          receiver(world.make_driver(1)),
          publisher(world, *sender),
          subscriber(world, *receiver) {}

    layout::PublicationReady publish(const std::string& params = "", std::int32_t stream_id = 1001) {
        publisher.add_publication(kUdp + params, stream_id);
        return publisher.await_publication();
    }
    std::int64_t subscribe(const std::string& params = "", std::int32_t stream_id = 1001) {
        const std::int64_t id = subscriber.add_subscription(kUdp + params, stream_id);
        (void)subscriber.await(layout::EventType::kSubscriptionReady);
        return id;
    }
    layout::AvailableImage await_image() {
        return subscriber.await_as<layout::AvailableImage>(layout::EventType::kAvailableImage, both());
    }
    [[nodiscard]] std::vector<DriverCore*> both() const { return {sender.get(), receiver.get()}; }
    /// Both clients stay alive meanwhile.
    void run(Duration duration) {
        for (Duration rest = duration; rest > Duration{}; rest = rest - seconds(1)) {
            publisher.keepalive();
            subscriber.keepalive();
            world.run({sender.get(), receiver.get()}, rest < seconds(1) ? rest : seconds(1));
        }
    }

    World world;
    std::unique_ptr<DriverCore> sender;
    std::unique_ptr<DriverCore> receiver;
    RawClient publisher;
    RawClient subscriber;
};

}  // namespace

TEST_CASE("agent: an image comes after its subscription, with counters and a source") {
    Pair pair;
    const auto publication = pair.publish();
    const std::int32_t session_id = publication.session_id;
    const std::int64_t subscription = pair.subscribe();
    const auto image = pair.await_image();
    CHECK(image.session_id == session_id);
    CHECK(image.stream_id == 1001);
    CHECK(image.subscription_registration_id == subscription);
    CHECK(image.source_identity.substr(0, 10) == "10.77.0.1:");
    const auto position =
        find_counter(*pair.receiver, layout::counter_type::kSubscriberPosition, subscription);
    REQUIRE(position);
    CHECK(position->id == image.subscriber_position_counter_id);
    CHECK(position->reference_id == image.image_correlation_id);
    CHECK(position->label.find(" @0") != std::string_view::npos);
    for (const auto type : {layout::counter_type::kReceiverHwm, layout::counter_type::kReceiverPosition,
             layout::counter_type::kReceiverNaksSent}) {
        const auto counter = find_counter(*pair.receiver, type, image.image_correlation_id);
        REQUIRE(counter);
        CHECK(counter->owner_id == pair.subscriber.id());
    }
}

TEST_CASE("agent: a subscription to one session sees no other") {
    Pair pair;
    pair.publish("|session-id=5");
    pair.subscribe("|session-id=6");
    pair.run(seconds(2));
    CHECK(pair.subscriber.count(layout::EventType::kAvailableImage) == 0);
    pair.subscribe("|session-id=5");
    CHECK(pair.await_image().session_id == 5);
}

TEST_CASE("agent: another subscriber joins the image that is there") {
    Pair pair;
    pair.publish();
    pair.subscribe();
    const std::int64_t image_id = pair.await_image().image_correlation_id;
    const std::int64_t second = pair.subscribe();
    const auto joined = pair.await_image();
    CHECK(joined.image_correlation_id == image_id);
    CHECK(joined.subscription_registration_id == second);
    CHECK(pair.receiver->conductor().image_count() == 1);
}

TEST_CASE("agent: an image without subscriptions goes, silently, and its endpoint with it") {
    Pair pair;
    pair.publish();
    const std::int64_t subscription = pair.subscribe();
    (void)pair.await_image();
    pair.subscriber.remove(layout::CommandType::kRemoveSubscription, subscription);
    (void)pair.subscriber.await(layout::EventType::kOperationSuccess);
    pair.run(seconds(15));
    CHECK(pair.subscriber.count(layout::EventType::kUnavailableImage) == 0);
    CHECK(pair.receiver->conductor().image_count() == 0);
    CHECK(pair.receiver->conductor().endpoint_count() == 0);
}

TEST_CASE("agent: an image without subscriptions makes way for a new subscription at once") {
    Pair pair;
    const std::int32_t session_id = pair.publish().session_id;
    const std::int64_t subscription = pair.subscribe();
    const std::int64_t first = pair.await_image().image_correlation_id;
    pair.subscriber.remove(layout::CommandType::kRemoveSubscription, subscription);
    pair.run(milliseconds(20));
    std::string params;
    SUBCASE("to any session") {}
    SUBCASE("to its session") {
        params = "|session-id=" + std::to_string(session_id);
    }
    (void)pair.subscribe(params);
    pair.run(milliseconds(120));  // An idle sender is heard every 100 ms.
    REQUIRE(pair.subscriber.count(layout::EventType::kAvailableImage) == 1);
    CHECK(pair.await_image().image_correlation_id != first);
}

TEST_CASE("agent: a rejected image ends at both sides, and the publisher hears why") {
    Pair pair;
    const auto publication = pair.publish();
    const std::int64_t registration_id = publication.registration_id;
    pair.subscribe();
    const std::int64_t image_id = pair.await_image().image_correlation_id;
    const std::int64_t correlation_id = pair.subscriber.next_id();
    pair.subscriber.send(layout::CommandType::kRejectImage,
        layout::RejectImage{pair.subscriber.id(), correlation_id, image_id, 0, "not today"});
    const auto done =
        pair.subscriber.await_as<layout::OperationSuccess>(layout::EventType::kOperationSuccess, pair.both());
    CHECK(done.correlation_id == correlation_id);
    const auto error =
        pair.publisher.await_as<layout::PublicationError>(layout::EventType::kPublicationError, pair.both());
    CHECK(error.registration_id == registration_id);
    CHECK(error.error_code == static_cast<std::int32_t>(ErrorCode::kImageRejected));
    CHECK(error.message.substr(0, 9) == "not today");
    const auto gone =
        pair.subscriber.await_as<layout::UnavailableImage>(layout::EventType::kUnavailableImage, pair.both());
    CHECK(gone.image_correlation_id == image_id);
}

TEST_CASE("agent: the longest reason arrives whole, and a second one does not replace it") {
    Pair pair;
    pair.publish();
    pair.subscribe();
    const std::int64_t image_id = pair.await_image().image_correlation_id;
    std::string reason(layout::kReasonTextMax, 'r');
    reason.back() = '!';
    for (const std::string& text : {reason, std::string("too late")}) {
        pair.subscriber.send(layout::CommandType::kRejectImage,
            layout::RejectImage{pair.subscriber.id(), pair.subscriber.next_id(), image_id, 0, text});
    }
    const auto error =
        pair.publisher.await_as<layout::PublicationError>(layout::EventType::kPublicationError, pair.both());
    CHECK(error.message == reason);
    CHECK(error.group_tag == -1);
    pair.run(seconds(2));
    CHECK(pair.publisher.count(layout::EventType::kPublicationError) == 0);
}

TEST_CASE("agent: a stream without a linger announces its end, so its session id can come back") {
    for (const std::uint64_t flags : {std::uint64_t{0}, layout::kRemovePublicationFlagRevoke}) {
        CAPTURE(flags);
        Pair pair;
        pair.subscribe();
        for (int round = 0; round < 2; ++round) {
            pair.publisher.add_publication(kUdp + "|linger=0|session-id=1", kStream, true);
            const std::int64_t id = pair.publisher.await_publication(true).registration_id;
            const auto image = ClientLog::open(pair.world, pair.await_image().log_file_name);
            pair.run(milliseconds(10));
            pair.publisher.remove_publication(id, flags);
            pair.run(milliseconds(110));
            CHECK(image.log.end_of_stream_position() == 0);
            CHECK_FALSE(find_counter(*pair.sender, layout::counter_type::kSenderPosition, id));
            pair.run(milliseconds(1100));
            REQUIRE(pair.subscriber.count(layout::EventType::kUnavailableImage) == 1);
            pair.subscriber.forget();
        }
    }
}

TEST_CASE(
    "agent: a revocation is announced without a linger and with eos=false, however late the sender is") {
    Pair pair;
    pair.subscribe();
    pair.publisher.add_publication(kUdp + "|linger=0|eos=false", kStream, true);
    const std::int64_t id = pair.publisher.await_publication(true).registration_id;
    const auto image = ClientLog::open(pair.world, pair.await_image().log_file_name);
    pair.run(milliseconds(10));
    pair.publisher.remove_publication(id, layout::kRemovePublicationFlagRevoke);
    for (int turn = 0; turn < 3; ++turn) {
        pair.world.clock.advance(milliseconds(500));
        pair.sender->poll_conductor(pair.world.clock.now());
    }
    pair.run(milliseconds(110));
    CHECK(image.log.end_of_stream_position() == 0);
    CHECK_FALSE(find_counter(*pair.sender, layout::counter_type::kSenderPosition, id));
}

TEST_CASE("agent: after a partition the stream comes back as a new image") {
    Pair pair;
    pair.publish();
    pair.subscribe();
    const std::int64_t first = pair.await_image().image_correlation_id;
    // Only the receiver runs: the sender is silent, as if cut off.
    for (int second = 0; second < 14; ++second) {
        pair.subscriber.keepalive();
        pair.publisher.keepalive();
        pair.world.run({pair.receiver.get()}, seconds(1));
    }
    CHECK(pair.subscriber.await_as<layout::UnavailableImage>(layout::EventType::kUnavailableImage)
              .image_correlation_id == first);
    CHECK(pair.await_image().image_correlation_id != first);
}

TEST_CASE("agent: without space no image comes, and it is logged and tried again") {
    Pair pair;
    pair.subscribe();
    pair.publish();
    const std::int64_t used = INT64_MAX - pair.world.memory.usable_space("/");
    pair.world.memory.set_space_max(used + 2 * kTermLength);  // enough for the error log
    pair.run(seconds(2));
    CHECK(pair.subscriber.count(layout::EventType::kAvailableImage) == 0);
    CHECK(pair.receiver->system_counters()[layout::SystemCounter::kErrors].get_relaxed() > 0);
    layout::ErrorLogCursor errors(pair.receiver->cnc().error_log());
    layout::ErrorRecord error;
    REQUIRE(errors.next(error));
    CHECK(error.observation_count > 1);
    CHECK_FALSE(errors.next(error));
    pair.world.memory.set_space_max(INT64_MAX);
    (void)pair.await_image();
}

TEST_CASE(
    "agent: both drivers show that the receiver lacks space, and no client takes that for a rejection") {
    Pair pair;
    const auto counter = [](const DriverCore& driver, std::int32_t type) {
        return find_counter(driver, type, 0).value();
    };
    using layout::counter_type::kPeerLacksSpace, layout::counter_type::kSpaceLacking;
    pair.subscribe();
    pair.publish();
    SUBCASE("it cannot make the image") {
        pair.world.memory.set_space_max(0);
    }
    SUBCASE("it has the image, and cannot make a stream back") {
        (void)pair.await_image();
        pair.world.memory.set_space_max(0);
        pair.subscriber.add_publication("aeron:udp?endpoint=10.77.0.1:40124", kStream);
    }
    pair.run(seconds(2));
    CHECK(counter(*pair.receiver, kSpaceLacking).value > 3 * kTermLength);
    CHECK(layout::directory_in_label(counter(*pair.receiver, kSpaceLacking).label) == "/driver1");
    CHECK(counter(*pair.sender, kSpaceLacking).value == 0);
    CHECK(counter(*pair.sender, kPeerLacksSpace).value == 1);
    CHECK(counter(*pair.sender, kPeerLacksSpace).label.starts_with("the driver at 10.77.0.2:40123 says"));
    CHECK(pair.publisher.count(layout::EventType::kPublicationError) == 0);

    pair.world.memory.set_space_max(INT64_MAX);
    pair.run(Shortages::kShownFor + seconds(4));
    CHECK(counter(*pair.receiver, kSpaceLacking).value == 0);
    CHECK(counter(*pair.sender, kPeerLacksSpace).value == 0);
}

TEST_CASE("agent: a window larger than asked for is never advertised") {
    Pair pair;
    pair.publish("|term-length=64k");
    pair.subscribe("|rcv-wnd=8k");
    const auto image = pair.await_image();
    const auto log = ClientLog::open(pair.world, image.log_file_name);
    CHECK(log.log.read_metadata().receiver_window_length == 8 * 1024);
}

TEST_CASE("agent: a sender's mtu beyond the receiver's window is refused and logged") {
    Pair pair;
    pair.publish("|mtu=1408");
    pair.subscribe("|rcv-wnd=1k");
    pair.run(seconds(2));
    CHECK(pair.subscriber.count(layout::EventType::kAvailableImage) == 0);
    CHECK(pair.receiver->system_counters()[layout::SystemCounter::kErrors].get_relaxed() > 0);
}

}  // namespace fulmar::agent
