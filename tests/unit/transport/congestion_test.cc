#include <doctest/doctest.h>

#include "shared_path.h"

using namespace fulmar;
using test::SharedPath;
using Hindrance = transport::Image::Hindrance;

namespace {
constexpr std::int32_t kLongTerm = 8 * 1024 * 1024;
}

TEST_CASE("congestion: streams fill a bottleneck, share it, and do not flood it") {
    for (const SharedPath::Options& options :
        {SharedPath::Options{.queue = 64'000}, {.streams = 8}, {.streams = 50}}) {
        CAPTURE(options.streams);
        SharedPath path(options);
        path.run(milliseconds(700));
        const SharedPath::Outcome outcome = path.run(seconds(1));
        CHECK(outcome.of_link >= 0.85);
        CHECK(outcome.sent_per_delivered <= 1.3);
        CHECK(outcome.slowest >= 0.2);
        for (const test::StreamPair& pair : path.pairs) {
            CHECK(pair.image->hindrance() == Hindrance::kNone);
        }
    }
}

TEST_CASE("congestion: a fixed window stays, and repeats no repair that waits in a queue") {
    SharedPath path({.queue = 64'000, .is_fixed = true});
    CHECK(path.run(milliseconds(500)).sent_per_delivered < 2);
    CHECK(path.window() == SharedPath::kUsual);
}

TEST_CASE("congestion: random loss is no bottleneck") {
    SharedPath path({.each_way = milliseconds(5), .loss = 0.01, .term_length = kLongTerm});
    CHECK(path.run(seconds(1)).of_link >= 0.7);
    CHECK(path.image().hindrance() == Hindrance::kNone);
}

TEST_CASE("congestion: a window does not grow into a queue, and costs one probe a second") {
    SharedPath path({.queue = 4'000'000, .term_length = kLongTerm});
    path.run(milliseconds(2500));
    CHECK(path.window() == SharedPath::kUsual);
    CHECK(path.probes == 3);
}

TEST_CASE("congestion: a short and fast path gets a longer window") {
    SharedPath path({.queue = 4'000'000, .bytes_per_s = 100'000'000, .term_length = kLongTerm});
    path.run(milliseconds(200));
    CHECK(path.window() > 4 * SharedPath::kUsual);
    CHECK(path.window() <= 2 << 20);
}

TEST_CASE("congestion: streams leave a queue that is seconds deep") {
    SharedPath path({.streams = 2, .queue = 1'500'000, .bytes_per_s = 125'000});
    path.run(seconds(14));
    CHECK(path.run(seconds(2)).of_link >= 0.85);
    CHECK(Duration{path.image().counters().round_trip.get_relaxed()} < milliseconds(400));
}

TEST_CASE("congestion: a path that gets longer is not taken for a queue for ever") {
    SharedPath path({.bytes_per_s = 1'250'000});
    path.run(milliseconds(100));
    path.options.each_way = milliseconds(125);
    path.run(seconds(30));
    CHECK(path.window() == SharedPath::kUsual);
}

TEST_CASE("congestion: a device's large window opens only on a fast link") {
    constexpr std::int32_t kLarge = 2 * 1024 * 1024;
    for (const auto& [pace, flight] :
        {std::pair(microseconds(30), kLarge), {milliseconds(250), SharedPath::kUsual}}) {
        transport::ReceiveWindow window({.shrinks = true, .first = SharedPath::kUsual}, kLarge, 1408, {}, 0);
        for (std::int64_t step = 1; step < 100; ++step) {
            window.on_progress(Instant{} + pace * step, step * 32'000, microseconds(20));
        }
        CHECK(window.flight() == flight);
    }
}

TEST_CASE("congestion: a window grows on a long path, or says what stops it") {
    SharedPath::Options far{.queue = 2'000'000, .each_way = milliseconds(40), .term_length = kLongTerm};
    SharedPath unbounded(far);
    unbounded.run(seconds(1));
    CHECK(unbounded.run(seconds(1)).of_link >= 0.9);
    CHECK(unbounded.image().hindrance() == Hindrance::kNone);

    far.flight_max = 212'992;
    SharedPath bounded(far);
    bounded.run(seconds(1));
    CHECK(bounded.window() == far.flight_max);
    CHECK(bounded.image().hindrance() == Hindrance::kFlightMax);
    const Duration shown{bounded.image().counters().round_trip.get_relaxed()};
    CHECK(shown >= milliseconds(80));
    CHECK(shown <= milliseconds(92));  // The first window takes 11 ms to pass the link.
}

TEST_CASE("congestion: a subscriber can look a whole window ahead, however small the flight") {
    SharedPath path({.queue = 8'000});
    path.reads = false;
    path.run(milliseconds(500));
    CHECK(path.window() < SharedPath::kUsual / 4);
    CHECK(path.image().rebuild_position() > SharedPath::kUsual - 1408);
    CHECK(path.image().rebuild_position() <= SharedPath::kUsual);
}

TEST_CASE("congestion: a stream regains its rate after an outage, which is not blamed on the MTU") {
    SharedPath path({.queue = 64'000});
    path.run(milliseconds(200));
    path.options.loss = 1;
    path.run(seconds(4));
    CHECK(path.image().hindrance() == Hindrance::kNone);
    path.options.loss = 0;
    path.run(milliseconds(300));
    CHECK(path.run(milliseconds(200)).of_link >= 0.85);
}

TEST_CASE("congestion: an image notices that only long packets are lost") {
    SharedPath path({.payload_max = 1372});
    path.run(seconds(2));
    CHECK(path.image().hindrance() == Hindrance::kLongPacketsLost);
    path.options.payload_max = 1472;
    CHECK(path.run(milliseconds(500)).of_link > 0.5);
    CHECK(path.image().hindrance() == Hindrance::kNone);
}

TEST_CASE("round_trip: only the first answer to a probe that was sent counts") {
    const Instant start{1000};
    transport::RoundTrip trip(start);
    trip.on_probe(start);
    for (const std::int64_t forged : {INT64_MIN, start.ns - 1, start.ns + 1, INT64_MAX}) {
        trip.on_answer(start + milliseconds(1), Instant{forged});
    }
    CHECK_FALSE(trip.is_known());
    for (const int late : {2, 3, 4}) {
        trip.on_answer(start + milliseconds(late), start);
    }
    CHECK(trip.recent() == milliseconds(2));
}

TEST_CASE("image: it follows its sender to a new address, once the old one is silent") {
    test::StreamPair pair;
    const port::Endpoint old = pair.sender_address;
    const port::Endpoint moved{port::IpAddress::v4(10, 0, 0, 9), 9};
    const auto answered_after = [&](int tenths, const std::vector<port::Endpoint>& senders) {
        port::Endpoint answered;
        for (int i = 0; i < tenths; ++i) {
            pair.now = pair.now + milliseconds(100);
            for (const test::Datagram& status : pair.receiver_out()) {
                answered = pair.batch.packets().back().destination;
                pair.to_publication(status);
            }
            for (const test::Datagram& heartbeat : pair.sender_out()) {
                for (const port::Endpoint& sender : senders) {
                    pair.sender_address = sender;
                    pair.to_image(heartbeat);
                }
            }
        }
        return answered;
    };
    CHECK(answered_after(30, {moved, old}) == old);
    CHECK(answered_after(9, {moved}) == old);
    CHECK(answered_after(6, {moved}) == moved);
}
