// A driver with many busy streams reads its queues often enough that they do not overflow.
#include <limits>

#include "driver_harness.h"
#include "term/append.h"

namespace fulmar::agent {
namespace {

/// One driver on one thread, which sends to itself through queues that are shorter than its duty cycle.
class BusyStreams {
  public:
    BusyStreams(bool has_separate_queues, const CrowdOptions& crowd)
        : world_({.queue_capacity = 128, .separate_queues = has_separate_queues, .drop_when_full = true}),
          driver_(world_.make_driver(1, options(crowd))) {
        for (int i = 0; i < kCount; ++i) {
            client_.add_subscription(kUdp, kStream + i);
            client_.add_publication(kUdp, kStream + i);
            const layout::PublicationReady ready = client_.await_publication();
            streams_.emplace_back(ready, ClientLog::open(world_, ready.log_file_name));
            (void)client_.await(layout::EventType::kAvailableImage);
            client_.keepalive();
        }
        world_.run({driver_.get()}, milliseconds(50), microseconds(20));
    }

    /// Offers a few packets on every stream at once. Returns how many packets the queues drop.
    std::uint64_t drops_of_burst() {
        const std::uint64_t before = world_.network.dropped();
        const std::vector<std::byte> message(kLength);
        const std::span<const std::byte> part(message);
        for (auto& [ready, opened] : streams_) {
            const std::int64_t limit = counter_at(*driver_, ready.publisher_limit_counter_id).get_acquire();
            for (int i = 0; i < kPackets; ++i) {
                const std::int64_t position = term::append_concurrent(
                    opened.log, {ready.session_id, ready.stream_id}, limit, {&part, 1}, kLength, 0);
                REQUIRE(position > 0);
            }
            driver_->cnc().bell().ring(ready.registration_id);
        }
        world_.run({driver_.get()}, milliseconds(1), microseconds(20));
        return world_.network.dropped() - before;
    }

    [[nodiscard]] bool has_received_all() const {
        return system_counter(*driver_, layout::SystemCounter::kBytesReceived) >=
               std::int64_t{kCount} * kPackets * kLength;
    }

  private:
    static constexpr int kCount = 200;
    static constexpr int kPackets = 20;
    static constexpr std::int32_t kLength = 1000;

    static DriverOptions options(const CrowdOptions& crowd) {
        DriverOptions options = small_options("/driver");
        options.cnc_lengths.counter_values = 1024 * 1024;
        options.cnc_lengths.counter_metadata = 1024 * 1024 * layout::kCounterMetadataRatio;
        options.crowd = crowd;
        return options;
    }

    World world_;
    std::unique_ptr<DriverCore> driver_;
    RawClient client_{world_, *driver_};
    std::vector<std::pair<layout::PublicationReady, ClientLog>> streams_;
};

}  // namespace

TEST_CASE("agent: many busy streams lose no packet in short queues") {
    for (const bool has_separate_queues : {false, true}) {
        CAPTURE(has_separate_queues);
        BusyStreams streams(has_separate_queues, {});
        CHECK(streams.drops_of_burst() == 0);
        CHECK(streams.has_received_all());

        BusyStreams reading_once_a_cycle(
            has_separate_queues, {.streams_min = std::numeric_limits<std::size_t>::max()});
        CHECK(reading_once_a_cycle.drops_of_burst() > 1000);
    }
}

TEST_CASE("agent: a flood of packets does not keep an agent from its streams") {
    int bursts = 0;
    const int packets = read_bursts([&] { return ++bursts < 1000 ? 64 : 0; });
    CHECK(bursts <= 16);
    CHECK(packets == 64 * bursts);
}

}  // namespace fulmar::agent
