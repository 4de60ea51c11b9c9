// A burst's datagrams get one length, for receivers that offer to take that.
#include "transport/filling.h"

#include <doctest/doctest.h>

#include "base/prng.h"
#include "shared_path.h"
#include "stream_steps.h"
#include "transport/destination_tracker.h"

using namespace fulmar;

namespace {

std::vector<int> zeros_for(const std::vector<std::uint32_t>& lengths) {
    std::vector<port::TxPacket> packets(lengths.size());
    for (std::size_t i = 0; i < lengths.size(); ++i) {
        packets[i].length = lengths[i];
    }
    transport::plan_zeros(packets);
    std::vector<int> zeros(lengths.size());
    std::ranges::transform(packets, zeros.begin(), &port::TxPacket::zeros);
    return zeros;
}

}  // namespace

TEST_CASE("filling: zeros add at most a quarter to a run, and the last packet gets none") {
    CHECK(zeros_for({1200, 1400, 1300, 64}) == std::vector{200, 0, 100, 0});
    CHECK(zeros_for({400, 1400}) == std::vector{0, 0});
    CHECK(zeros_for({400, 1400, 1400, 1400}) == std::vector{1000, 0, 0, 0});
    CHECK(zeros_for({1400, 100, 96, 128, 128}) == std::vector{0, 0, 32, 0, 0});
}

TEST_CASE("filling: mixed lengths arrive whole across terms, in few runs and with few zeros") {
    test::StreamPair pair;
    connect(pair);
    base::Prng lengths(1);
    std::size_t bytes = 0;
    std::size_t zeros = 0;
    std::size_t datagrams = 0;
    std::size_t runs = 0;
    for (int round = 0; round < 400; ++round) {
        std::vector<std::vector<std::byte>> sent;
        (void)pair.publication->update_publisher_limit();
        for (int i = 0; i < 64; ++i) {
            if (auto message = test::message(1, static_cast<std::size_t>(lengths.between(144, 431)));
                pair.offer(message) > 0) {
                sent.push_back(std::move(message));
            }
        }
        std::vector<test::Datagram> out = pair.sender_out();
        pair.batch.fill(pair.publication->offers());
        for (std::size_t i = 0; i < out.size(); ++i, ++datagrams) {
            bytes += out[i].bytes.size();
            zeros += pair.batch.packets()[i].zeros;
            out[i].bytes.resize(out[i].bytes.size() + pair.batch.packets()[i].zeros);
            runs += i == 0 || out[i].bytes.size() > out[i - 1].bytes.size() ? 1 : 0;
            pair.to_image(out[i]);
        }
        REQUIRE((pair.read() == sent));
        for (const test::Datagram& status : pair.receiver_out()) {
            pair.to_publication(status);
        }
    }
    CHECK(bytes > 100 * std::size_t{test::StreamPair::kTermLength});
    CHECK(datagrams >= 10 * runs);
    CHECK(zeros * 100 <= bytes * 15);
}

TEST_CASE("filling: a receiver behind a bottleneck withdraws its offer") {
    const auto offers_zeros = [](const test::SharedPath::Options& options) {
        test::SharedPath path(options);
        path.run(milliseconds(2'500));  // It takes two slow probes.
        return (path.pairs.front().publication->offers() & transport::kSmTakesZeros) != 0;
    };
    CHECK(offers_zeros({.queue = 400'000, .bytes_per_s = 40'000'000}));
    CHECK_FALSE(offers_zeros({.streams = 50}));
    CHECK_FALSE(offers_zeros({.queue = 400'000, .bytes_per_s = 2'500'000}));
}

TEST_CASE("filling: a receiver that is half a window behind gets no zeros, except on loopback") {
    test::StreamPair pair;
    connect(pair);
    (void)pair.publication->update_publisher_limit();
    REQUIRE(pair.offer(test::message(1, 992)) == 1024);
    REQUIRE_FALSE(pair.sender_out().empty());
    const auto gets_zeros = [&](std::int32_t window, const port::IpAddress& from) {
        wire::StatusMessage message;
        message.flags = transport::kSmOffers;
        message.consumption_term_id = pair.publication->options().initial_term_id;
        message.receiver_window = window;
        transport::decline_zeros_if_behind(message, {from, 1}, *pair.publication);
        return message.flags == transport::kSmOffers;
    };
    CHECK(gets_zeros(2048, port::IpAddress::v4(10, 0, 0, 1)));
    CHECK_FALSE(gets_zeros(2000, port::IpAddress::v4(10, 0, 0, 1)));
    CHECK(gets_zeros(2000, port::IpAddress::v4(127, 0, 0, 1)));
}

TEST_CASE("filling: another driver at a destination's address ends the offer of the one before") {
    const port::Endpoint address{port::IpAddress::v4(10, 0, 0, 1), 1};
    test::CounterPage page;
    transport::DestinationTracker tracker(transport::DestinationTracker::Mode::kManual, page.next());
    tracker.add({}, address, nullptr, 1, false);
    tracker.on_status_message({}, 7, address, transport::kSmOffers);
    CHECK(tracker.all().front().offers == transport::kSmOffers);
    tracker.on_status_message({}, 8, address, 0);
    CHECK(tracker.all().front().offers == 0);
}
