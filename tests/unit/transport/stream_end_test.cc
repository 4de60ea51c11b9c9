// When a receiver learns that a stream has ended.
#include <algorithm>

#include <doctest/doctest.h>

#include "stream_steps.h"

using namespace fulmar;
using test::Datagram;
using test::message;
using test::StreamPair;

TEST_CASE("network_publication: a reader can look at the last data before the stream ends") {
    StreamPair pair;
    connect(pair);
    REQUIRE(pair.offer(message(1, 100)) > 0);
    (void)pair.sender_out();  // Lost.
    pair.publication->close(pair.now);
    const Instant sent = pair.now;
    Instant repaired;
    Instant ended;
    for (int i = 0; i < 4000 && ended == Instant(); ++i) {
        pair.now = pair.now + microseconds(50);
        pair.publication->on_timer(pair.now);
        for (const auto& datagram : pair.sender_out()) {
            pair.to_image(datagram);
        }
        for (const auto& datagram : pair.receiver_out()) {
            pair.to_publication(datagram);
        }
        if (repaired == Instant() && pair.image->rebuild_position() > 0) {
            repaired = pair.now;
        }
        if (pair.image->is_end_of_stream()) {
            ended = pair.now;
        }
    }
    REQUIRE(repaired != Instant());
    CHECK(repaired - sent < milliseconds(2));
    REQUIRE(ended != Instant());
    CHECK(ended - sent >= pair.publication->options().heartbeat_interval);
    CHECK(ended - sent < pair.publication->options().heartbeat_interval + milliseconds(1));
}

TEST_CASE("network_publication: a stream that is revoked ends at once, whether or not it signals its end") {
    for (const bool signal_eos : {true, false}) {
        StreamPair pair;
        transport::NetworkPublicationOptions options = pair.publication->options();
        options.signal_eos = signal_eos;
        pair.publication = std::make_unique<transport::NetworkPublication>(
            options, pair.log, pair.publication->counters(), pair.system);
        connect(pair);
        pair.publication->revoke(pair.now);
        for (const auto& datagram : pair.sender_out()) {
            pair.to_image(datagram);
        }
        CHECK(pair.image->is_end_of_stream());
    }
}

TEST_CASE("network_publication: a stream that closes during an outage ends only after its last message") {
    StreamPair pair(0, true, 4096);
    connect(pair);
    for (std::uint64_t i = 0; i < 20; ++i) {
        REQUIRE(pair.offer(message(i, 1000)) > 0);
    }
    pair.publication->close(pair.now);
    std::size_t delivered = 0;
    for (int tenths = 0; tenths < 100; ++tenths) {
        pair.now = pair.now + milliseconds(100);
        pair.publication->on_timer(pair.now);
        const std::vector<Datagram> sent = pair.sender_out();
        if (tenths >= 60) {
            std::ranges::for_each(sent, [&](const Datagram& datagram) { pair.to_image(datagram); });
            delivered += pair.read().size();
            REQUIRE((delivered == 20 || !pair.image->is_end_of_stream()));
            connect(pair);
        }
    }
    CHECK(pair.image->is_end_of_stream());
}
