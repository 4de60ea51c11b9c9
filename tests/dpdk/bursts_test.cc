// What a driver with many streams gives its device in one call.
#include <algorithm>
#include <map>
#include <rte_ethdev.h>
#include <rte_malloc.h>
#include <vector>

#include "drivers/packet_dpdk/dpdk_port.h"
#include "fulmar/client.h"
#include "pmd_glue/eal.h"
#include "tests/dpdk/spec.h"
#include "tests/unit/agent/driver_harness.h"

namespace fulmar::bursts_test {
namespace {

constexpr int kStreams = 40;

/// Sees the bursts of a device, which takes only `room` packets of each.
struct Doorbell {
    static std::uint16_t ring(
        std::uint16_t, std::uint16_t, rte_mbuf** buffers, std::uint16_t count, void* self) {
        auto& bell = *static_cast<Doorbell*>(self);
        const auto taken = std::span(buffers, std::min(count, bell.room));
        const std::size_t before = bell.packets;
        for (const rte_mbuf* buffer : taken) {
            std::array<std::byte, wire::kDataHeaderLength + sizeof(std::int32_t)> copy{};
            const auto* frame = static_cast<const std::byte*>(
                ::rte_pktmbuf_read(buffer, net::kHeadersLength, copy.size(), copy.data()));
            if (frame != nullptr && wire::read_frame_header(frame).type == wire::FrameType::kData) {
                bell.numbers[wire::read_data_header(frame).stream_id].push_back(
                    base::load_le<std::int32_t>(frame, wire::kDataHeaderLength));
                ++bell.packets;
            }
        }
        if (bell.packets > before) {
            bell.bursts.push_back(bell.packets - before);
        }
        return static_cast<std::uint16_t>(taken.size());
    }

    std::uint16_t room = port::kBurstMax;
    std::size_t packets = 0;
    std::vector<std::size_t> bursts;
    std::map<std::int32_t, std::vector<std::int32_t>> numbers;  ///< by stream
};

/// Streams to a group on a null device. The driver subscribes too, so they are connected.
class Crowd {
  public:
    Crowd() {
        REQUIRE(pmd_glue::start_eal(test::test_eal_options()));
        drivers::DpdkPortOptions options;
        options.device = {pmd_glue::DeviceSpec::Kind::kNull, ""};
        options.ip = port::IpAddress::v4(10, 77, 0, 9);
        port_ = drivers::DpdkPort::open(options).value();
        agent::DriverOptions driver = agent::small_options("/driver");
        driver.cnc_lengths.counter_values *= 2;
        driver.cnc_lengths.counter_metadata *= 2;
        driver_ = world_.make_driver(*port_, std::move(driver), 1);
        step();
        ClientOptions client;
        client.dir = "/driver";
        client.on_wait = [this] { step(); };
        client_ = Client::try_connect(std::move(client), {&world_.memory, &world_.clock}).value();
        const std::string channel = "aeron:udp?endpoint=239.1.1.1:40123|interface=10.77.0.9";
        for (int stream = 0; stream < kStreams; ++stream) {
            subscriptions_.push_back(client_->add_subscription(channel, stream).value());
            publications_.push_back(client_->add_exclusive_publication(channel, stream).value());
        }
        world_.run({driver_.get()}, milliseconds(500));
        callback_ = ::rte_eth_add_tx_callback(port_->device().port_id(), 0, Doorbell::ring, &bell);
    }
    ~Crowd() {
        ::rte_eth_remove_tx_callback(port_->device().port_id(), 0, callback_);
        ::rte_free(const_cast<rte_eth_rxtx_callback*>(callback_));
    }
    Crowd(const Crowd&) = delete;
    Crowd& operator=(const Crowd&) = delete;

    /// Each stream gets one message, which fills a packet.
    void offer(std::int32_t number) {
        std::array<std::byte, 1376> message{};
        base::store_le(message.data(), 0, number);
        for (const auto& publication : publications_) {
            REQUIRE(publication->offer(message));
        }
    }
    void send_until(std::size_t packets) {
        for (int turn = 0; turn < 1000 && bell.packets < packets; ++turn) {
            step(microseconds(1));
        }
        REQUIRE(bell.packets == packets);
    }

    Doorbell bell;

  private:
    void step(Duration by = milliseconds(1)) {
        world_.clock.advance(by);
        driver_->poll_inline(world_.clock.now());
    }

    agent::World world_;
    std::unique_ptr<drivers::DpdkPort> port_;
    std::unique_ptr<agent::DriverCore> driver_;
    std::unique_ptr<Client> client_;
    std::vector<std::unique_ptr<Subscription>> subscriptions_;
    std::vector<std::unique_ptr<ExclusivePublication>> publications_;
    const rte_eth_rxtx_callback* callback_ = nullptr;
};

TEST_CASE("dpdk bursts: 40 streams share a burst, and the first one waits for none") {
    Crowd crowd;
    for (int number = 0; number < 10; ++number) {
        const std::size_t first = crowd.bell.bursts.size();
        crowd.offer(number);
        crowd.send_until(crowd.bell.packets + kStreams);
        CHECK(crowd.bell.bursts.at(first) == 1);
    }
    MESSAGE(crowd.bell.packets << " packets in " << crowd.bell.bursts.size() << " bursts");
    CHECK(crowd.bell.packets >= 8 * crowd.bell.bursts.size());
}

TEST_CASE("dpdk bursts: what a full device has not taken leaves later, once and in order") {
    Crowd crowd;
    crowd.bell.room = 3;
    const std::vector<std::int32_t> numbers{0, 1, 2, 3, 4};
    for (const std::int32_t number : numbers) {
        crowd.offer(number);
    }
    crowd.send_until(numbers.size() * kStreams);
    for (int stream = 0; stream < kStreams; ++stream) {
        CHECK(crowd.bell.numbers[stream] == numbers);
    }
}

}  // namespace
}  // namespace fulmar::bursts_test
