// Devices that ask to be reset. No virtual device does, so the test asks in their name by the device
// library's own event, and plays the driver's part of a reset.
#include <algorithm>
#include <array>
#include <atomic>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <mutex>
#include <rte_ethdev.h>
#include <rte_flow.h>
#include <rte_lcore.h>
#include <rte_timer.h>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "drivers/packet_dpdk/dpdk_port.h"
#include "pmd_glue/device_reset.h"
#include "pmd_glue/eal.h"
#include "pmd_glue/frame_queue.h"
#include "tests/dpdk/echo.h"
#include "tests/dpdk/library.h"
#include "tests/dpdk/spec.h"

using namespace fulmar;
using drivers::DpdkPort;
using drivers::DpdkPortOptions;
using pmd_glue::Device;
using pmd_glue::DeviceSpec;
using test::library;
using Role = port::PacketPort::Role;

// What drivers call, which the library's headers do not tell programs.
extern "C" {
struct rte_eth_dev;
rte_eth_dev* rte_eth_dev_allocated(const char* name);
int rte_eth_dev_callback_process(rte_eth_dev* device, rte_eth_event_type event, void* more);
}

namespace {

constexpr auto kOurIp = port::IpAddress::v4(10, 77, 0, 9);

/// What the device library was told, in order, and what it answers to a reset.
struct Told {
    void add(std::string call) {
        const std::lock_guard lock(mutex);
        calls.push_back(std::move(call));
    }
    std::vector<std::string> take() {
        const std::lock_guard lock(mutex);
        return std::exchange(calls, {});
    }
    std::mutex mutex;
    std::vector<std::string> calls;
    std::vector<int> answers;  ///< to resets; then 0
    std::atomic<int> resets{0};
    std::byte rule{};  // what all handles of rules point to
};

Told& told() {
    static Told instance;
    return instance;
}

}  // namespace

// The program's own functions come before the library's.
extern "C" {

int rte_eth_dev_reset(uint16_t port) {
    const auto number = static_cast<std::size_t>(told().resets.load());
    const int answer = number < told().answers.size() ? told().answers[number] : 0;
    if (answer == 0) {
        ::rte_eth_dev_stop(port);
        told().add("reset");
    }
    told().resets.fetch_add(1);
    return answer;
}

int rte_eth_dev_configure(uint16_t port, uint16_t rx, uint16_t tx, const rte_eth_conf* configuration) {
    told().add(fmt::format(
        "configure {} {} {:x} {:x}", rx, tx, configuration->rxmode.offloads, configuration->txmode.offloads));
    return library<decltype(rte_eth_dev_configure)>("rte_eth_dev_configure")(port, rx, tx, configuration);
}

int rte_eth_rx_queue_setup(uint16_t port, uint16_t queue, uint16_t descriptors, unsigned node,
    const rte_eth_rxconf* configuration, rte_mempool* pool) {
    told().add(fmt::format("rx queue {} {} {}", queue, descriptors, static_cast<const void*>(pool)));
    return library<decltype(rte_eth_rx_queue_setup)>("rte_eth_rx_queue_setup")(
        port, queue, descriptors, node, configuration, pool);
}

int rte_eth_tx_queue_setup(
    uint16_t port, uint16_t queue, uint16_t descriptors, unsigned node, const rte_eth_txconf* configuration) {
    told().add(fmt::format("tx queue {} {}", queue, descriptors));
    return library<decltype(rte_eth_tx_queue_setup)>("rte_eth_tx_queue_setup")(
        port, queue, descriptors, node, configuration);
}

int rte_eth_dev_start(uint16_t port) {
    told().add("start");
    return library<decltype(rte_eth_dev_start)>("rte_eth_dev_start")(port);
}

int rte_eth_dev_set_mc_addr_list(uint16_t, rte_ether_addr* addresses, uint32_t count) {
    std::string call = "groups";
    for (const rte_ether_addr& address : std::span(addresses, count)) {
        call += fmt::format(" {:02x}", fmt::join(address.addr_bytes, ":"));
    }
    told().add(std::move(call));
    return 0;
}

rte_flow* rte_flow_create(
    uint16_t, const rte_flow_attr*, const rte_flow_item* pattern, const rte_flow_action*, rte_flow_error*) {
    const auto* const udp = static_cast<const rte_flow_item_udp*>(pattern[2].spec);
    told().add(fmt::format("rule for {}", rte_be_to_cpu_16(udp->hdr.dst_port)));
    return reinterpret_cast<rte_flow*>(&told().rule);
}

int rte_flow_destroy(uint16_t, rte_flow*, rte_flow_error*) {
    told().add("no rule");
    return 0;
}
}

namespace {

void need_eal() {
    const auto mode = pmd_glue::start_eal(test::test_eal_options());
    REQUIRE_MESSAGE(mode.has_value(), (mode ? "" : mode.error().message));
}

void ask_for_reset(const char* name) {
    auto* const device = ::rte_eth_dev_allocated(name);
    REQUIRE(device != nullptr);
    ::rte_eth_dev_callback_process(device, RTE_ETH_EVENT_INTR_RESET, nullptr);
}

/// Polls until `is_done`, within a time that no machine needs.
template <class Condition>
void poll_until(std::initializer_list<port::PacketQueue*> queues, Condition is_done) {
    const auto deadline = test::monotonic_now() + seconds(30);
    while (!is_done()) {
        REQUIRE(test::monotonic_now() < deadline);
        for (port::PacketQueue* queue : queues) {
            std::array<port::RxPacket, 8> packets;
            queue->release(std::span(packets).first(queue->receive(test::monotonic_now(), packets)));
        }
        ::sched_yield();
    }
}

bool contains(const std::vector<std::string>& calls, const std::string& call) {
    return std::find(calls.begin(), calls.end(), call) != calls.end();
}

}  // namespace

TEST_CASE("dpdk reset: once both queues have stopped, the device gets back all that it had") {
    need_eal();
    told().resets = 0;
    told().answers.clear();
    (void)told().take();
    DpdkPortOptions options;
    options.device = {DeviceSpec::Kind::kVdev, "net_null81"};
    options.ip = kOurIp;
    options.queue_pairs = 2;
    options.two_threads = true;
    auto opened = DpdkPort::open(options);
    REQUIRE_MESSAGE(opened.has_value(), (opened ? "" : opened.error().message));
    auto& port = **opened;
    REQUIRE(port.queue_pairs() == 2);
    auto& sender = port.queue(Role::kSender);
    auto& receiver = port.queue(Role::kReceiver);
    auto group = port.open({.local = {port::IpAddress::v4(239, 1, 2, 3), 4000}, .ttl = 1});
    REQUIRE(group);
    auto steered = port.open({.local = {{}, 5000}, .is_for_sender = true});
    REQUIRE(steered);
    std::vector<std::string> first;
    const auto tells_of_group = [](const std::vector<std::string>& calls) {
        return contains(calls, "groups 01:00:5e:00:00:01 01:00:5e:01:02:03");
    };
    const auto collect = [&](std::vector<std::string>& calls) {
        const auto more = told().take();
        calls.insert(calls.end(), more.begin(), more.end());
        return tells_of_group(calls) && contains(calls, "rule for 5000");
    };
    poll_until({&sender, &receiver}, [&] { return collect(first) && port.is_link_up(); });

    ask_for_reset("net_null81");
    const auto deadline = test::monotonic_now() + milliseconds(50);  // five times as long as the sender needs
    poll_until({&sender}, [&] { return test::monotonic_now() > deadline; });
    CHECK(told().resets == 0);

    std::vector<std::string> again;
    poll_until({&sender, &receiver}, [&] { return collect(again) && port.is_link_up(); });
    CHECK(told().resets == 1);
    REQUIRE(again.front() == "reset");
    again.erase(again.begin());
    // The first time, groups and rules came one by one.
    const auto is_about_groups = [](const std::string& call) { return call.starts_with("groups"); };
    std::erase_if(first, is_about_groups);
    std::erase_if(again, is_about_groups);
    CHECK(again == first);
    CHECK(port.device().resets() == 1);

    // A rule that the device has lost is not taken back, a new one is.
    steered.value().reset();
    std::vector<std::string> last;
    poll_until({&sender, &receiver}, [&] { return !(last = told().take()).empty(); });
    CHECK(last == std::vector<std::string>{"no rule"});
}

TEST_CASE("dpdk reset: one that fails says why, and is tried until it works") {
    need_eal();
    told().resets = 0;
    told().answers = {-EAGAIN, -EIO};
    DpdkPortOptions options;
    options.device = {DeviceSpec::Kind::kVdev, "net_null82"};
    options.ip = kOurIp;
    auto opened = DpdkPort::open(options);
    REQUIRE_MESSAGE(opened.has_value(), (opened ? "" : opened.error().message));
    auto& port = **opened;
    auto& queue = port.queue(Role::kReceiver);
    poll_until({&queue}, [&] { return port.is_link_up(); });
    CHECK(port.trouble().empty());
    ask_for_reset("net_null82");
    std::string trouble;
    poll_until({&queue}, [&] { return !(trouble = port.trouble()).empty(); });
    CHECK(trouble.find("vdev:net_null82: cannot reset it: ") == 0);
    CHECK_FALSE(port.is_link_up());
    poll_until({&queue}, [&] { return told().resets == 3 && port.is_link_up(); });
    CHECK(port.trouble().empty());
    CHECK(port.device().resets() == 1);
}

TEST_CASE("dpdk reset: a driver without one has its device stopped and started, and frames flow again") {
    need_eal();
    told().resets = 0;
    told().answers = {-ENOTSUP};
    auto device = Device::open({DeviceSpec::Kind::kVdev, "net_ring83"}, {});
    REQUIRE_MESSAGE(device.has_value(), (device ? "" : device.error().message));
    ask_for_reset("net_ring83");
    const auto deadline = test::monotonic_now() + seconds(30);
    while (!(*device)->may_poll(0)) {
        REQUIRE(test::monotonic_now() < deadline);
        ::sched_yield();
    }
    CHECK(told().resets == 1);
    pmd_glue::FrameQueue queue(**device);
    std::array<pmd_glue::Frame, 4> frames;
    REQUIRE(queue.allocate(frames, 64));
    REQUIRE(queue.send(frames) == frames.size());
    REQUIRE(queue.receive(frames) == frames.size());
    queue.release(frames);
}

TEST_CASE("dpdk reset: a device that nobody polls closes while it asks") {
    need_eal();
    told().resets = 0;
    {
        auto device = Device::open({DeviceSpec::Kind::kVdev, "net_null84"}, {});
        REQUIRE(device);
        ask_for_reset("net_null84");
    }
    CHECK(told().resets == 0);
}

TEST_CASE("dpdk reset: timers of a driver that counts on the program run") {
    need_eal();
    auto device = Device::open({DeviceSpec::Kind::kNull, ""}, {});
    REQUIRE(device);
    ::rte_timer_subsystem_init();
    static std::atomic<int> runs{0};
    rte_timer timer{};
    ::rte_timer_init(&timer);
    ::rte_timer_reset(
        &timer, 1, PERIODICAL, ::rte_get_main_lcore(), [](rte_timer*, void*) { runs.fetch_add(1); }, nullptr);
    {
        const auto nothing = [] { return Status(Done{}); };
        const pmd_glue::DeviceReset reset((*device)->port_id(), 1, {nothing, nothing, true});
        const auto deadline = test::monotonic_now() + seconds(30);
        while (runs < 2) {
            REQUIRE(test::monotonic_now() < deadline);
            ::sched_yield();
        }
    }
    ::rte_timer_stop_sync(&timer);
}
