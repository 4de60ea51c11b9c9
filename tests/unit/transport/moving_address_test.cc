#include <doctest/doctest.h>

#include "tests/unit/transport/stream_pair.h"
#include "transport/destination_tracker.h"

namespace fulmar::test {
namespace {

constexpr port::Endpoint kOldMapping{port::IpAddress::v4(10, 0, 0, 1), 4000};
constexpr port::Endpoint kNewMapping{port::IpAddress::v4(10, 0, 0, 2), 4000};

/// `hear` takes a status message, and returns where packets go afterwards.
template <class Hear>
void check_moves_after_silence(const Hear& hear) {
    const Instant start = Instant{} + seconds(10);
    CHECK(hear(start, kOldMapping) == kOldMapping);
    CHECK(hear(start + milliseconds(900), kOldMapping) == kOldMapping);
    CHECK(hear(start + milliseconds(1800), kNewMapping) == kOldMapping);
    CHECK(hear(start + milliseconds(2000), kNewMapping) == kNewMapping);
    CHECK(hear(start + milliseconds(2200), kOldMapping) == kNewMapping);
}

}  // namespace

TEST_CASE("moving address: a dynamic destination moves when its old address is silent") {
    CounterPage page;
    transport::DestinationTracker tracker(transport::DestinationTracker::Mode::kDynamic, page.next());
    check_moves_after_silence([&](Instant now, const port::Endpoint& source) {
        tracker.on_status_message(now, 1, source);
        REQUIRE(tracker.all().size() == 1);
        return tracker.all().front().address;
    });
}

TEST_CASE("moving address: a response moves when its old address is silent") {
    StreamPair pair(0);
    auto options = pair.publication->options();
    options.is_response = true;
    transport::NetworkPublication response(options, pair.log, pair.publication->counters(), pair.system);
    wire::StatusMessage message;
    message.flags = wire::flag::kSendSetup;
    check_moves_after_silence([&](Instant now, const port::Endpoint& source) {
        REQUIRE(response.on_status_message(now, message, source));
        message.flags = 0;
        transport::TransmitBatch batch;
        response.poll_transmit(now, batch);
        REQUIRE(!batch.empty());
        return batch.packets().front().destination;
    });
}

}  // namespace fulmar::test
