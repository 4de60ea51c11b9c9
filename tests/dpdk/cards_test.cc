// Ports on network cards that a stand-in plays.
#include <array>
#include <rte_devargs.h>
#include <rte_ethdev.h>
#include <rte_malloc.h>
#include <rte_version.h>
#include <string>

#include <doctest/doctest.h>

#include "pmd_glue/eal.h"
#include "pmd_glue/probe_failure.h"
#include "tests/dpdk/stand_in.h"

using namespace fulmar;
using drivers::DpdkPort;
using test::Card;
using test::card;
using test::eventually;
using Role = port::PacketPort::Role;

namespace {

/// The wording is that of ice_dev_init, vfio_open_group_fd, vfio_type1_dma_mem_map and pci_probe.
constexpr const char* kProbeLog =
    "ice_dev_init(): Failed to load the DDP package,Use safe-mode-support=1 to enter Safe Mode\n"
    "EAL: Requested device fff0:01:00.0 cannot be used\n"
    "EAL: Cannot open /dev/vfio/12: Permission denied\n"
    "EAL: Failed to open VFIO group 12\n"
    "EAL: Requested device fff0:02:00.0 cannot be used\n"
    "EAL: Cannot set up DMA remapping, error 12 (Cannot allocate memory)\n"
    "EAL: Requested device fff0:03:00.0 cannot be used\n";

/// No machine has these devices.
void need_dpdk() {
    test::start_dpdk({"fff0:01:00.0,rx_low_latency=1", "fff0:02:00.0"},
        {"-a", "fff0:02:00.0,perf_profile=low-latency"}, kProbeLog);
}

std::unique_ptr<DpdkPort> open(test::CardModel model, bool two_threads = false) {
    need_dpdk();
    drivers::DpdkPortOptions options;
    options.two_threads = two_threads;
    auto port = test::open_card(std::move(model), options);
    REQUIRE_MESSAGE(port.has_value(), (port ? "" : port.error().message));
    return std::move(port).value();
}

std::unique_ptr<port::Binding> bind(DpdkPort& port, const port::BindRequest& request) {
    auto binding = port.open(request);
    REQUIRE_MESSAGE(binding.has_value(), (binding ? "" : binding.error().message));
    return std::move(binding).value();
}

std::uint64_t statistic(const DpdkPort& port, std::string_view name) {
    std::array<port::PortStatistic, port::kPortStatisticsMax> values;
    port::StatisticsList list(values);
    port.statistics(list);
    const auto found = std::ranges::find(values, name, &port::PortStatistic::name);
    REQUIRE(found != values.end());
    return found->value;
}

port::IpAddress group(int number) {
    return port::IpAddress::v4(239, 1, 1, static_cast<std::uint8_t>(number));
}

std::size_t send_to_group(port::PacketQueue& queue, port::Binding& from, Instant now) {
    const std::array<std::byte, 8> payload{};
    const port::TxPacket packet{payload.data(), payload.size(), &from, {group(1), 4000}};
    return queue.send(now, {&packet, 1});
}

bool has(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("dpdk cards: ena answers for its statistics, since the interrupt thread is free") {
    const auto port = open({"net_ena"});
    const int reads = card().extended_reads;
    REQUIRE(eventually(*port, [&] { return card().extended_reads > reads; }));
    CHECK(card().timeouts == 0);
}

TEST_CASE("dpdk cards: ena has no multicast filter, which is no trouble") {
    const auto port = open({"net_ena"});
    const auto member = bind(*port, {.local = {group(1), 4000}});
    test::poll(port->queue(Role::kReceiver));
    const int reads = card().extended_reads;
    REQUIRE(eventually(*port, [&] { return card().extended_reads > reads + 1; }));
    CHECK(port->trouble().empty());
}

TEST_CASE("dpdk cards: a thread that polls makes no control call, and still sees the device's counts") {
    const auto port = open({"net_iavf"}, true);
    card().forget_callers();
    const auto member = bind(*port, {.local = {group(1), 4000}});
    auto sender = bind(*port, {.local = {{}, 5000}, .is_for_sender = true});
    REQUIRE(eventually(*port, [&] {
        return card().destination_of({group(1), 4000}) == 0 && card().destination_of({.udp_port = 5000}) == 1;
    }));
    sender.reset();
    REQUIRE(eventually(*port, [&] { return card().destination_of({.udp_port = 5000}) == 0; }));
    REQUIRE(eventually(*port, [&] { return statistic(*port, "device-tx-packets") > 0; }));
    CHECK_FALSE(card().was_called_by(std::this_thread::get_id()));
}

TEST_CASE("dpdk cards: a card with a link interrupt is asked for its link only before it starts") {
    const auto port = open({.driver = "net_ice", .has_link_interrupt = true});
    CHECK(port->is_link_up());
    card().has_link = false;
    REQUIRE(eventually(*port, [&] { return !port->is_link_up(); }));
    CHECK(card().link_commands == 1);
}

TEST_CASE("dpdk cards: Solarflare starts with checksum offload, and so does a card without that for TCP") {
    constexpr std::uint64_t kUdp = RTE_ETH_TX_OFFLOAD_IPV4_CKSUM | RTE_ETH_TX_OFFLOAD_UDP_CKSUM;
    CHECK(open({"net_sfc_efx", kUdp | RTE_ETH_TX_OFFLOAD_TCP_CKSUM})->device().info().tx_checksum_offload);
    CHECK(open({"net_other", kUdp})->device().info().tx_checksum_offload);
}

TEST_CASE("dpdk cards: only the sender's UDP ports are steered to its queue") {
    for (const char* const driver : {"net_i40e", "net_ice"}) {
        CAPTURE(std::string(driver));
        const auto port = open({driver}, true);
        const auto sender = bind(*port, {.is_for_sender = true});
        const std::uint16_t own = sender->local().port;
        REQUIRE(eventually(*port, [&] { return card().destination_of({.udp_port = own}) == 1; }));
        CHECK(card().destination_of({.udp_port = 40123}) == 0);
        // ice has one rule for the whole range.
        CHECK(card().destination_of({.udp_port = 65000}) == (card().model.driver == "net_ice" ? 1 : 0));
    }
}

TEST_CASE("dpdk cards: a port is found by its device, whatever the driver calls it") {
    CHECK(open({"net_mana"})->device().info().driver == "net_mana");
}

TEST_CASE("dpdk cards: Intel's virtual functions receive more groups than their lists hold") {
    for (const char* const driver : {"net_ixgbe_vf", "net_e1000_igb_vf"}) {
        CAPTURE(std::string(driver));
        const auto port = open({driver});
        std::vector<std::unique_ptr<port::Binding>> members;
        for (int number = 1; number <= 30; ++number) {  // the group of all systems is the 31st
            members.push_back(bind(*port, {.local = {group(number), 4000}}));
        }
        CHECK(eventually(*port, [&] { return card().destination_of({group(30), 4000}) == 0; }));
        members.pop_back();
        CHECK(eventually(*port, [&] { return card().destination_of({group(30), 4000}) == Card::kNobody; }));
        CHECK(card().destination_of({group(29), 4000}) == 0);
    }
}

TEST_CASE("dpdk cards: groups that a device refuses are reported, and tried again") {
    const auto port = open({"net_ixgbe_vf"});
    card().is_trusted = false;
    std::vector<std::unique_ptr<port::Binding>> members;
    for (int number = 1; number <= 40; ++number) {
        members.push_back(bind(*port, {.local = {group(number), 4000}}));
    }
    REQUIRE(eventually(*port, [&] { return statistic(*port, "groups-refused") == 1; }));
    CHECK(has(port->trouble(), "does not let all multicast groups in"));
    CHECK(has(port->trouble(), "trust on"));
    card().is_trusted = true;
    REQUIRE(eventually(*port, [&] { return statistic(*port, "groups-refused") == 0; }));
    CHECK(port->trouble().empty());
    CHECK(card().destination_of({group(40), 4000}) == 0);
}

TEST_CASE("dpdk cards: with fast free a queue sends only its own pool's buffers, also as the link falls") {
    const auto port = open({"net_ixgbe", RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE}, true);
    REQUIRE(port->device().info().fast_free);
    struct Watch {
        rte_mempool* pool;
        int own = 0;
        int foreign = 0;
    } watch{port->device().pool(0)};
    const auto* const callback = ::rte_eth_add_tx_callback(
        port->device().port_id(), 0,
        [](std::uint16_t, std::uint16_t, rte_mbuf** buffers, std::uint16_t count, void* argument) {
            auto& seen = *static_cast<Watch*>(argument);
            for (const rte_mbuf* buffer : std::span(buffers, count)) {
                ++(buffer->pool == seen.pool ? seen.own : seen.foreign);
            }
            return count;
        },
        &watch);
    REQUIRE(callback != nullptr);
    auto& sender = port->queue(Role::kSender);
    auto& receiver = port->queue(Role::kReceiver);
    const auto from = bind(*port, {.is_for_sender = true});
    const Instant before = test::monotonic_now();
    test::poll(sender, before);
    test::poll(receiver, before);
    REQUIRE(watch.own > 0);

    card().has_link = false;
    const Instant deadline = before + seconds(30);
    while (port->is_link_up()) {
        REQUIRE(test::monotonic_now() < deadline);
        std::this_thread::yield();
    }
    // The sender looks at the link first.
    test::poll(sender, deadline);
    (void)send_to_group(sender, *from, deadline);
    test::poll(receiver, before);
    CHECK(watch.foreign == 0);
    ::rte_eth_remove_tx_callback(port->device().port_id(), 0, callback);
    ::rte_free(const_cast<rte_eth_rxtx_callback*>(callback));
}

TEST_CASE("dpdk cards: a driver gets the arguments of its port, or those of --eal -a") {
    need_dpdk();
    // As pci_devargs_lookup does.
    const auto arguments_of = [](std::string_view address) -> std::string {
        for (auto* device = ::rte_devargs_next("pci", nullptr); device != nullptr;
             device = ::rte_devargs_next("pci", device)) {
            if (address == device->name) {
                return device->args != nullptr ? device->args : "";
            }
        }
        return "not allowed";
    };
    CHECK(arguments_of("fff0:01:00.0") == "rx_low_latency=1");
    CHECK(arguments_of("fff0:02:00.0") == "perf_profile=low-latency");
}

TEST_CASE("dpdk cards: a failed probe has DPDK's reason for that device, and a fix") {
    need_dpdk();
    const auto reason = [](const char* address) {
        return pmd_glue::explain_probe_failure(address, pmd_glue::eal_mode().complaints);
    };
    CHECK(has(reason("fff0:01:00.0"), "Failed to load the DDP package"));
    CHECK(has(reason("fff0:01:00.0"), "/lib/firmware/intel/ice/ddp/ice.pkg"));
    CHECK(reason("fff0:02:00.0")
              .starts_with(
                  "DPDK says \"Cannot open /dev/vfio/12: Permission denied; Failed to open VFIO group 12\""));
    CHECK(has(reason("fff0:02:00.0"), "sudo scripts/nic bind fff0:02:00.0 --apply"));
    CHECK(has(reason("fff0:03:00.0"), "ulimit -l unlimited"));
    CHECK(reason("fff0:04:00.0").starts_with("no driver of DPDK has taken it"));
}

TEST_CASE("dpdk cards: gve's format DQO is refused where DPDK cannot drive it") {
    CHECK(open({"net_gve"})->is_link_up());
    const auto port = test::open_card({.driver = "net_gve", .rx_offloads = RTE_ETH_RX_OFFLOAD_TCP_LRO});
    CHECK(port.has_value() == (RTE_VERSION >= RTE_VERSION_NUM(23, 7, 0, 0)));
    CHECK((port || has(port.error().message, "Debian 13")));
}

TEST_CASE("dpdk cards: ena's exceeded allowances count as troubles") {
    CHECK(pmd_glue::tells_of_trouble("pps_allowance_exceeded"));
    CHECK_FALSE(pmd_glue::tells_of_trouble("conntrack_allowance_available"));
}

TEST_CASE("dpdk cards: a removed card is a trouble, although its driver reports a link") {
    const auto port = open({"net_ixgbe"});
    card().is_removed = true;
    REQUIRE(eventually(*port, [&] { return statistic(*port, "device-gone") == 1; }));
    CHECK(has(port->trouble(), "was removed"));
    CHECK_FALSE(port->is_link_up());
}

TEST_CASE("dpdk cards: a card is not asked for stamps that cannot be converted") {
    const auto port = open({.driver = "net_igc", .rx_offloads = RTE_ETH_RX_OFFLOAD_TIMESTAMP});
    CHECK_FALSE(card().stamps_frames);
}

TEST_CASE("dpdk cards: a binding's mark is in the frames that the card gets") {
    const auto port = open({"net_ixgbe"});
    const auto from = bind(*port, {.tos = 0xB8});
    test::poll(port->queue(Role::kSender));
    std::uint8_t tos = 0;
    const auto* const callback = ::rte_eth_add_tx_callback(
        port->device().port_id(), 0,
        [](std::uint16_t, std::uint16_t, rte_mbuf** buffers, std::uint16_t count, void* seen) {
            *static_cast<std::uint8_t*>(seen) = rte_pktmbuf_mtod(buffers[0], std::uint8_t*)[15];
            return count;
        },
        &tos);
    CHECK(send_to_group(port->queue(Role::kSender), *from, test::monotonic_now()) == 1);
    CHECK(tos == 0xB8);
    ::rte_eth_remove_tx_callback(port->device().port_id(), 0, callback);
    ::rte_free(const_cast<rte_eth_rxtx_callback*>(callback));
}
