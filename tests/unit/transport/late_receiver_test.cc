// A receiver that joins a group while others are ahead of it.
#include <doctest/doctest.h>

#include "stream_pair.h"

using namespace fulmar;
using test::Datagram;
using test::StreamPair;

namespace {

constexpr std::int64_t kTerm = StreamPair::kTermLength;
constexpr std::int64_t kFramed = 1024;  ///< of each message

/// A publication with two receivers. The first one reads from the beginning; the second one has an image that
/// begins at the same position, but hears and says nothing until it joins.
struct LateJoin {
    LateJoin() {
        transport::NetworkPublicationOptions options = first.publication->options();
        options.group = true;
        options.is_exclusive = true;
        options.group_flow_control.emplace();
        options.group_flow_control->receivers = first.page.next();
        first.publication = std::make_unique<transport::NetworkPublication>(
            options, first.log, first.publication->counters(), first.system);
        transport::ImageOptions image_options = second.image->options();
        image_options.receiver_id = 100;
        second.image = std::make_unique<transport::Image>(
            image_options, second.image->log(), second.image->counters(), second.system, nullptr);
        second.image->add_subscriber(second.subscriber);
    }

    /// One turn of everybody. Data is what moves the stream for the first time.
    void turn(Duration length = microseconds(50)) {
        first.now = second.now = first.now + length;
        first.publication->update_publisher_limit();
        while (first.appender.position() < offered_until && first.offer(payload) > 0) {
        }
        for (const Datagram& datagram : first.sender_out()) {
            first.to_image(datagram);
            if (has_joined) {
                second.to_image(datagram);
            }
        }
        (void)first.read();
        answer(first);
        if (has_joined) {
            received += second_reads ? second.read().size() : 0;
            answer(second);
        }
    }
    /// The first receiver takes everything up to there.
    void run_to(std::int64_t position) {
        offered_until = position;
        for (int i = 0; i < 10'000 && first.image->rebuild_position() < position; ++i) {
            turn();
        }
        REQUIRE(first.image->rebuild_position() == position);
    }
    void join() {
        has_joined = true;
        answer(second);
    }
    /// False when the second receiver does not get there.
    bool catches_up(std::int64_t position) {
        for (int i = 0; i < 10'000 && second.image->rebuild_position() < position; ++i) {
            turn();
        }
        return second.image->rebuild_position() == position;
    }

    StreamPair first{0, true, kTerm / 2, true};
    StreamPair second{0};
    std::vector<std::byte> payload = std::vector<std::byte>(kFramed - wire::kDataHeaderLength);
    std::int64_t offered_until = 0;
    std::size_t received = 0;
    bool has_joined = false;
    bool second_reads = true;

  private:
    void answer(StreamPair& receiver) {
        for (const Datagram& datagram : receiver.receiver_out()) {
            first.to_publication(datagram);
        }
    }
};

}  // namespace

TEST_CASE(
    "group: a receiver that joins up to half a term behind gets everything, while data goes on or not") {
    for (const std::int64_t behind : {kTerm / 4, kTerm / 2}) {
        for (const std::int64_t more : {std::int64_t{0}, kFramed, 4 * kTerm}) {
            CAPTURE(behind);
            CAPTURE(more);
            LateJoin group;
            group.run_to(behind);
            group.join();
            group.offered_until = behind + more;
            CHECK(group.catches_up(behind + more));
            group.turn();
            CHECK(group.received == static_cast<std::size_t>((behind + more) / kFramed));
        }
    }
}

TEST_CASE("group: a receiver that joined behind and does not read for long is waited for") {
    LateJoin group;
    group.run_to(kTerm / 2);
    group.join();
    group.second_reads = false;
    group.offered_until = 2 * kTerm;
    for (int i = 0; i < 300; ++i) {
        group.turn(milliseconds(100));
    }
    CHECK(group.second.image->state() == transport::Image::State::kActive);
    group.second_reads = true;
    CHECK(group.catches_up(2 * kTerm));
    CHECK(group.received == static_cast<std::size_t>(2 * kTerm / kFramed));
}

TEST_CASE("group: an image that begins more than a term behind gives way to the next, and holds nobody up") {
    for (const std::int64_t more : {std::int64_t{0}, 4 * kTerm}) {
        CAPTURE(more);
        LateJoin group;
        group.run_to(2 * kTerm);
        group.join();
        group.run_to(2 * kTerm + more);
        // Where no data comes, a heartbeat tells.
        group.turn(milliseconds(100));
        CHECK(group.second.image->state() == transport::Image::State::kActive);
        for (int i = 0; i < 40; ++i) {
            group.turn(milliseconds(100));
        }
        CHECK(group.second.image->state() == transport::Image::State::kLinger);
        CHECK(group.received == 0);
    }
}

TEST_CASE("group: an image that has something to be read does not end before it is silent for long") {
    LateJoin group;
    group.run_to(kTerm / 4);
    group.join();
    REQUIRE(group.catches_up(kTerm / 4));
    group.has_joined = false;
    for (int i = 0; i < 60; ++i) {
        group.turn(milliseconds(100));  // the group gives it up
    }
    group.run_to(4 * kTerm);
    group.has_joined = true;
    group.run_to(5 * kTerm);
    CHECK(group.second.image->state() == transport::Image::State::kActive);
    for (int i = 0; i < 120; ++i) {
        group.turn(milliseconds(100));
    }
    CHECK(group.second.image->state() != transport::Image::State::kActive);
}

TEST_CASE("image: a forged packet from far beyond does not end the image of an idle stream") {
    LateJoin group;
    group.join();
    wire::DataHeader header;
    header.frame_length = 64;
    header.flags = wire::flag::kUnfragmented;
    header.type = wire::FrameType::kData;
    header.session_id = StreamPair::kSession;
    header.stream_id = StreamPair::kStream;
    header.term_id = 5;
    Datagram forged{std::vector<std::byte>(64)};
    wire::write_data_header(forged.bytes.data(), header);
    for (int i = 0; i < 100; ++i) {
        group.turn(milliseconds(100));
        group.second.to_image(forged);
        (void)group.second.receiver_out();
    }
    CHECK(group.second.image->state() == transport::Image::State::kActive);
}

TEST_CASE(
    "image: one that a sender has left behind by itself ends soon, although it hears nothing but SETUPs") {
    StreamPair pair;
    const Duration timeout = pair.image->options().liveness_timeout / 2;
    const Instant start = pair.now;
    while (pair.now - start < timeout) {
        pair.image->on_setup(pair.now, {nullptr, pair.sender_address}, 3 * kTerm);
        pair.now = pair.now + milliseconds(100);
        pair.image->on_timer(pair.now);
    }
    CHECK(pair.image->state() != transport::Image::State::kActive);
}

TEST_CASE("image: a sender that waits behind padding has not left it behind, although repairs are lost") {
    StreamPair pair;
    wire::DataHeader header;
    header.flags = wire::flag::kUnfragmented;
    header.type = wire::FrameType::kData;
    header.session_id = StreamPair::kSession;
    header.stream_id = StreamPair::kStream;
    header.term_id = base::wrapping_add(pair.image->options().initial_term_id, 1);
    Datagram heartbeat{std::vector<std::byte>(wire::kDataHeaderLength)};
    wire::write_data_header(heartbeat.bytes.data(), header);
    for (const Instant end = pair.now + pair.image->options().liveness_timeout / 2; pair.now < end;) {
        pair.to_image(heartbeat);
        pair.now = pair.now + milliseconds(100);
        pair.image->on_timer(pair.now);
    }
    CHECK(pair.image->counters().receiver_hwm.get_acquire() == kTerm);
    CHECK(pair.image->state() == transport::Image::State::kActive);
}
