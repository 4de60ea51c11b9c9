// Ports on cards that the kernel goes on using: mlx5 and mlx4. A stand-in plays the card. The kernel's
// interface on it is `left`, and `right` is the network (with_veth.sh).
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <linux/if_packet.h>
#include <net/if.h>
#include <rte_ethdev.h>
#include <rte_malloc.h>
#include <rte_mbuf_dyn.h>
#include <sstream>
#include <sys/mount.h>
#include <sys/socket.h>
#include <unistd.h>

#include <doctest/doctest.h>

#include "tests/dpdk/stand_in.h"

using namespace fulmar;
using drivers::DpdkPort;
using drivers::DpdkPortOptions;
using test::Card;
using test::card;
using test::eventually;
using Role = port::PacketPort::Role;

namespace {

constexpr auto kKernelIp = port::IpAddress::v4(10, 77, 0, 1);
constexpr auto kGroup = port::IpAddress::v4(239, 1, 2, 3);
constexpr auto kPtpGroup = port::IpAddress::v4(224, 0, 1, 129);

void shell(const char* command) {
    REQUIRE_MESSAGE(std::system(command) == 0, command);  // NOLINT(concurrency-mt-unsafe): one thread does it
}

Result<std::unique_ptr<DpdkPort>> try_open(const char* driver, const DpdkPortOptions& options = {}) {
    test::start_dpdk();
    const unsigned interface = ::if_nametoindex("left");
    REQUIRE_MESSAGE(interface != 0, "run this by with_veth.sh");
    return test::open_card({.driver = driver,
                               .interface = interface,
                               .rx_offloads = RTE_ETH_RX_OFFLOAD_TIMESTAMP,
                               .kernel_vlan = 7},
        options);
}

std::unique_ptr<DpdkPort> open(const char* driver, const DpdkPortOptions& options = {}) {
    auto port = try_open(driver, options);
    REQUIRE_MESSAGE(port.has_value(), (port ? "" : port.error().message));
    return std::move(port).value();
}

/// The kernel's interface has the MAC address of kGroup.
bool interface_has_group() {
    std::ostringstream table;
    table << std::ifstream("/proc/net/dev_mcast").rdbuf();
    return table.str().find("01005e010203") != std::string::npos;
}

/// Sends a request for the port's MAC address from 10.77.0.`host` to the kernel's interface.
void ask_by_arp(std::uint8_t host, std::uint8_t vlan) {
    std::vector<std::uint8_t> frame{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 2, 0, 0, 0, 0, host};
    if (vlan != 0) {
        frame.insert(frame.end(), {0x81, 0, 0, vlan});
    }
    frame.insert(frame.end(),
        {8, 6, 0, 1, 8, 0, 6, 4, 0, 1, 2, 0, 0, 0, 0, host, 10, 77, 0, host, 0, 0, 0, 0, 0, 0, 10, 77, 0, 9});
    sockaddr_ll to{};
    to.sll_family = AF_PACKET;
    to.sll_ifindex = static_cast<int>(::if_nametoindex("right"));
    const int fd = ::socket(AF_PACKET, SOCK_RAW, 0);
    CHECK(::sendto(fd, frame.data(), frame.size(), 0, reinterpret_cast<const sockaddr*>(&to), sizeof to) > 0);
    ::close(fd);
}

}  // namespace

TEST_CASE("dpdk shared card: the stamp of mlx5 becomes the wall clock's time") {
    const auto port = open("mlx5_pci");
    CHECK(card().stamps_frames);
    CHECK(port->describe().ends_with(" timestamps=card"));
    rte_mbuf buffer{};
    buffer.port = port->device().port_id();
    int field = 0;
    REQUIRE(::rte_mbuf_dyn_rx_timestamp_register(&field, &buffer.ol_flags) == 0);
    auto& stamp = *RTE_MBUF_DYNFIELD(&buffer, field, rte_mbuf_timestamp_t*);
    const auto received_at = [&] { return port->queue(Role::kReceiver).received_at({.handle = &buffer}); };
    CHECK(eventually(*port, [&] {
        stamp = test::card_ticks() - 100'000'000;
        const std::chrono::nanoseconds wall = std::chrono::system_clock::now().time_since_epoch();
        return std::abs(wall.count() - milliseconds(600).ns - received_at()) < microseconds(100).ns;
    }));
    stamp = test::card_ticks() + 10'000'000'000;
    CHECK(received_at() == 0);
    stamp = test::card_ticks();
    buffer.ol_flags = 0;
    CHECK(received_at() == 0);
}

TEST_CASE("dpdk shared card: mlx5 is not asked for stamps that are turned off") {
    DpdkPortOptions options;
    options.device_options.timestamps = false;
    const auto port = open("mlx5_pci", options);
    CHECK_FALSE(card().stamps_frames);
    CHECK(port->describe().ends_with(" timestamps=none"));
}

TEST_CASE("dpdk shared card: a bond warns of a link on which the kernel has an address") {
    DpdkPortOptions options;
    options.links = {{pmd_glue::DeviceSpec::Kind::kPci, test::kCardName}};
    const auto port = open("mlx5_pci", options);
    CHECK(port->bond_warnings().empty());
    shell("ip address add 10.77.0.1/24 dev left");
    const auto warnings = port->bond_warnings();
    shell("ip address flush dev left");
    REQUIRE(warnings.size() == 1);
    CHECK(warnings[0].find("has the address 10.77.0.1") != std::string::npos);
}

TEST_CASE("dpdk shared card: a bond hears LACP through the kernel, also in a VLAN") {
    DpdkPortOptions options;
    options.links = {{pmd_glue::DeviceSpec::Kind::kPci, test::kCardName}};
    options.lacp = net::Lacp::kShortTimeout;
    options.vlan = 7;
    const auto port = open("mlx5_pci", options);
    test::poll(port->queue(Role::kReceiver));
    CHECK_FALSE(port->is_link_up());
    const wire::MacAddress partner{{2, 0, 0, 0, 0, 9}};
    const auto frame =
        net::write_lacp({{{1, partner, 1}, 1, 1, 0x3F}, {{0xFFFF, card().mac, 1}, 0xFFFF, 1}}, partner);
    sockaddr_ll to{};
    to.sll_family = AF_PACKET;
    to.sll_ifindex = static_cast<int>(::if_nametoindex("right"));
    const int fd = ::socket(AF_PACKET, SOCK_RAW, 0);
    CHECK(eventually(*port, [&] {
        ::sendto(fd, frame.data(), frame.size(), 0, reinterpret_cast<const sockaddr*>(&to), sizeof to);
        return port->is_link_up();
    }));
    ::close(fd);
}

TEST_CASE("dpdk shared card: the port gets its own packets, and the kernel keeps the rest") {
    for (const char* const driver : {"mlx5_pci", "net_mlx4"}) {
        CAPTURE(std::string(driver));
        DpdkPortOptions options;
        options.two_threads = true;
        auto port = open(driver, options);
        const auto sender = port->open({.is_for_sender = true});
        const auto member = port->open({.local = {kGroup, 4000}});
        REQUIRE((sender && member));
        const std::uint16_t steered = (*sender)->local().port;
        REQUIRE(eventually(*port, [&] {
            return card().destination_of({.udp_port = steered}) == 1 &&
                   card().destination_of({kGroup, 4000}) == 0 && interface_has_group();
        }));
        CHECK(card().destination_of({.udp_port = 40123}) == 0);
        CHECK(card().destination_of({kKernelIp}) == Card::kKernel);
        CHECK(card().destination_of({kKernelIp, steered}) == Card::kKernel);
        CHECK(card().destination_of({kPtpGroup, 319}) == Card::kKernel);
        CHECK(card().mtu_changes == 0);
        port.reset();
        CHECK(card().rules.empty());
        CHECK_FALSE(interface_has_group());
    }
}

TEST_CASE("dpdk shared card: the kernel's MTU never shrinks, and the port sends by its own") {
    const auto kernel_mtu = [] { return pmd_glue::inspect_interface("left").value().mtu; };
    shell("ip link set left mtu 9000");
    {
        const auto port = open("mlx5_pci");
        CHECK(kernel_mtu() == 9000);
        CHECK(port->payload_max() == 1472);
        CHECK(::rte_pktmbuf_data_room_size(port->device().pool(0)) >= RTE_PKTMBUF_HEADROOM + 9018);
    }
    shell("ip link set left mtu 1500");
    DpdkPortOptions options;
    options.device_options.mtu = 4000;
    CHECK(open("mlx5_pci", options)->payload_max() == 3972);
    CHECK(kernel_mtu() == 4000);
    shell("ip link set left mtu 1500");
}

TEST_CASE("dpdk shared card: mlx5 is refused in a VLAN in which the kernel has no interface") {
    DpdkPortOptions options;
    options.vlan = 8;
    CHECK(try_open("net_mlx4", options).has_value());
    const auto port = try_open("mlx5_pci", options);
    REQUIRE_FALSE(port.has_value());
    CHECK(port.error().message.ends_with(": ip link add link left up type vlan id 8"));
    CHECK_FALSE(card().is_configured);
}

TEST_CASE("dpdk shared card: at the kernel's own address the port takes UDP only") {
    shell("ip address add 10.77.0.9/24 dev left");
    const auto port = open("mlx5_pci");
    CHECK(card().destination_of({.udp_port = 40123}) == 0);
    CHECK(card().destination_of({test::kCardIp}) == Card::kKernel);
    shell("ip address flush dev left");
}

TEST_CASE("dpdk shared card: the port answers the ARP requests of its VLAN that the kernel receives") {
    for (const std::uint8_t vlan : {std::uint8_t{0}, std::uint8_t{7}}) {
        CAPTURE(static_cast<int>(vlan));
        DpdkPortOptions options;
        options.vlan = vlan;
        const auto port = open("mlx5_pci", options);
        std::set<int> answered;  // the last bytes of MAC addresses
        const auto* const callback = ::rte_eth_add_tx_callback(
            port->device().port_id(), 0,
            [](std::uint16_t, std::uint16_t, rte_mbuf** buffers, std::uint16_t count, void* hosts) {
                for (const rte_mbuf* buffer : std::span(buffers, count)) {
                    static_cast<std::set<int>*>(hosts)->insert(
                        rte_pktmbuf_mtod(buffer, const std::uint8_t*)[5]);
                }
                return count;
            },
            &answered);
        ask_by_arp(20, vlan == 0 ? 7 : 0);
        ask_by_arp(21, 8);
        ask_by_arp(22, vlan);
        CHECK(eventually(*port, [&] { return answered.contains(22); }));
        CHECK_FALSE(answered.contains(20));
        CHECK_FALSE(answered.contains(21));
        ::rte_eth_remove_tx_callback(port->device().port_id(), 0, callback);
        ::rte_free(const_cast<rte_eth_rxtx_callback*>(callback));
    }
}

TEST_CASE("dpdk shared card: mlx5 joins groups after the process has given up root") {
    DpdkPortOptions options;
    options.device_options.gives_up_root = true;
    const auto port = open("mlx5_pci", options);
    card().has_net_raw = false;
    REQUIRE(::seteuid(65534) == 0);
    const auto member = port->open({.local = {kGroup, 4000}});
    CHECK(eventually(*port, interface_has_group));
    REQUIRE(::seteuid(0) == 0);
    CHECK(card().destination_of({kGroup, 4000}) == 0);
    CHECK(card().destination_of({.udp_port = 40123}) == 0);
    CHECK(port->trouble().empty());
}

TEST_CASE("dpdk shared card: a join that fails is reported, and the port still receives") {
    DpdkPortOptions options;
    options.device_options.gives_up_root = true;
    const auto port = open("net_mlx4", options);
    card().has_net_raw = false;
    const auto member = port->open({.local = {kGroup, 4000}});
    REQUIRE(eventually(*port, [&] { return !port->trouble().empty(); }));
    CHECK(port->trouble().ends_with("(Operation not permitted); its flow rules need CAP_NET_RAW"));
    CHECK(card().destination_of({.udp_port = 40123}) == 0);
}

TEST_CASE("dpdk shared card: one that carries the default route is refused") {
    test::start_dpdk();
    // The card gets a folder in sysfs that only this thread sees.
    REQUIRE(::unshare(CLONE_NEWNS) == 0);
    REQUIRE(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0);
    REQUIRE(::mount("none", "/sys/bus", "tmpfs", 0, nullptr) == 0);
    std::filesystem::create_directories(std::string("/sys/bus/pci/devices/") + test::kCardName + "/net/left");
    CHECK(try_open("mlx5_pci").has_value());
    shell("ip route add default dev left");
    const auto port = try_open("mlx5_pci");
    shell("ip route delete default dev left");
    REQUIRE(::umount("/sys/bus") == 0);
    REQUIRE_FALSE(port.has_value());
    CHECK(port.error().message.ends_with("default route goes through it (left): take another device"));
    CHECK_FALSE(card().is_started);
}
