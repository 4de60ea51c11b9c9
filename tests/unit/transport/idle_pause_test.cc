// Both ends of an idle stream agree on pauses, and only then send less.
#include <doctest/doctest.h>

#include "stream_steps.h"

using namespace fulmar;

namespace {

struct PausingPair : test::StreamPair {
    explicit PausingPair(bool may_pause) {
        transport::NetworkPublicationOptions options = publication->options();
        options.may_pause = may_pause;
        publication =
            std::make_unique<transport::NetworkPublication>(options, log, publication->counters(), system);
        connect(*this);
        run(seconds(1));
    }

    /// Counts the frames of this run only.
    void run(Duration length) {
        sent = answered = 0;
        for (const Instant end = now + length; now < end; now = now + milliseconds(1)) {
            for (test::Datagram& datagram : sender_out()) {
                ++sent;
                if (has_stock_receiver) {
                    base::store_le<std::int64_t>(datagram.bytes.data(), wire::field::kReservedValue, 0);
                }
                if (!is_cut) {
                    to_image(datagram);
                }
            }
            for (const test::Datagram& datagram : receiver_out()) {
                answered +=
                    wire::read_frame_header(datagram.bytes.data()).type == wire::FrameType::kStatusMessage
                        ? 1
                        : 0;
                to_publication(datagram);
            }
        }
    }

    bool has_stock_receiver = false;
    bool is_cut = false;
    int sent = 0;
    int answered = 0;
};

}  // namespace

TEST_CASE("network_publication: an idle stream that may pause has two frames a second in each direction") {
    PausingPair pair(true);
    pair.run(seconds(20));
    CHECK(pair.sent == 40);
    CHECK(pair.answered == 40);
    CHECK(pair.publication->is_connected());
    CHECK((pair.image->state() == transport::Image::State::kActive));
}

TEST_CASE("network_publication: a stream keeps its pace unless both ends agree to pause") {
    for (const bool may_pause : {false, true}) {
        PausingPair pair(may_pause);
        pair.has_stock_receiver = may_pause;
        pair.run(seconds(1));
        pair.run(seconds(2));
        CHECK(pair.sent == 20);
        CHECK(pair.answered == 10);
    }
}

TEST_CASE("network_publication: a pause delays no repair, and ends when the heartbeats are lost") {
    PausingPair pair(true);
    REQUIRE(pair.offer(test::message(1, 100)) > 0);
    REQUIRE(pair.sender_out().size() == 1);  // Lost.
    pair.run(milliseconds(10));
    CHECK(pair.read().size() == 1);

    pair.run(seconds(1));
    pair.is_cut = true;
    pair.run(seconds(1));
    pair.run(seconds(2));
    CHECK(pair.sent == 20);
    CHECK(pair.answered == 10);
}

TEST_CASE("network_publication: a stream also pauses while its subscriber leaves data unread") {
    PausingPair pair(true);
    REQUIRE(pair.offer(test::message(1, 100)) > 0);
    pair.run(seconds(1));
    pair.run(seconds(10));
    CHECK(pair.sent == 20);
    CHECK(pair.answered == 20);
}
