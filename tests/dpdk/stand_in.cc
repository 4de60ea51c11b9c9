#include "tests/dpdk/stand_in.h"

#include <algorithm>
#include <cstdarg>
#include <cstring>
#include <future>
#include <linux/if_vlan.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <rte_alarm.h>
#include <rte_dev.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_flow.h>
#include <rte_log.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <doctest/doctest.h>

#include "pmd_glue/eal.h"
#include "tests/dpdk/library.h"
#include "tests/dpdk/spec.h"

namespace fulmar::test {

struct Card::Rule {
    std::uint32_t priority = 0;
    int queue = 0;
    rte_flow_item_eth ethernet{};
    rte_flow_item_eth ethernet_mask{};
    std::uint32_t ip = 0;
    std::uint32_t ip_mask = 0;
    bool is_udp = false;
    std::uint16_t port = 0;
    std::uint16_t port_mask = 0;

    [[nodiscard]] bool matches(const wire::MacAddress& to, const Arrival& packet) const {
        for (std::size_t i = 0; i < to.bytes.size(); ++i) {
            if (((to.bytes[i] ^ ethernet.hdr.dst_addr.addr_bytes[i]) &
                    ethernet_mask.hdr.dst_addr.addr_bytes[i]) != 0) {
                return false;
            }
        }
        return ((packet.ip.to_v4() ^ ip) & ip_mask) == 0 &&
               (!is_udp || (packet.udp_port != 0 && ((packet.udp_port ^ port) & port_mask) == 0));
    }
};

namespace {

std::unique_ptr<Card>& current_card() {
    static auto instance = std::make_unique<Card>();
    return instance;
}

std::string& probe_log() {
    static std::string text;
    return text;
}

bool plays(std::string_view driver) {
    return card().model.driver == driver;
}

bool plays_mellanox() {
    return plays("mlx5_pci") || plays("net_mlx4");
}

/// Notes the caller of a control call, and keeps the card for it.
std::unique_lock<std::mutex> control_call() {
    std::unique_lock lock(card().mutex);
    card().callers.insert(std::this_thread::get_id());
    return lock;
}

/// ena waits 3 s for the interrupt that answers a command, and DPDK's interrupt thread has to deliver it.
/// source: ena_stats_get, ena_com_wait_and_process_admin_cq_interrupts
bool admin_command() {
    control_call().unlock();
    if (!plays("net_ena")) {
        return true;
    }
    std::promise<void> answer;
    const auto interrupt = [](void* promise) { static_cast<std::promise<void>*>(promise)->set_value(); };
    auto answered = answer.get_future();
    ::rte_eal_alarm_set(1, interrupt, &answer);
    const bool is_answered = answered.wait_for(std::chrono::seconds(3)) == std::future_status::ready;
    ::rte_eal_alarm_cancel(interrupt, &answer);
    card().timeouts += is_answered ? 0 : 1;
    return is_answered;
}

/// mlx5 drops its rules for the MAC addresses and makes them again, which needs CAP_NET_RAW.
/// source: mlx5_traffic_restart
int restart_traffic() {
    card().is_deaf = plays("mlx5_pci") && !card().has_net_raw;
    return card().is_deaf ? -EPERM : 0;
}

/// source: mlx5_dev_set_mtu, mlx4_mtu_set
void set_kernel_mtu(std::uint32_t mtu) {
    ifreq request{};
    request.ifr_mtu = static_cast<int>(mtu);
    if (::if_indextoname(card().model.interface, request.ifr_name) != nullptr) {
        const int fd = ::socket(AF_INET, SOCK_DGRAM, 0);
        CHECK(::ioctl(fd, SIOCSIFMTU, &request) == 0);
        ::close(fd);
    }
}

void read_item(const rte_flow_item& item, Card::Rule& rule) {
    rule.is_udp = rule.is_udp || item.type == RTE_FLOW_ITEM_TYPE_UDP;
    if (item.spec == nullptr) {
        return;
    }
    if (item.type == RTE_FLOW_ITEM_TYPE_ETH) {
        rule.ethernet = *static_cast<const rte_flow_item_eth*>(item.spec);
        rule.ethernet_mask = *static_cast<const rte_flow_item_eth*>(item.mask);
    } else if (item.type == RTE_FLOW_ITEM_TYPE_IPV4) {
        rule.ip = rte_be_to_cpu_32(static_cast<const rte_flow_item_ipv4*>(item.spec)->hdr.dst_addr);
        rule.ip_mask = rte_be_to_cpu_32(static_cast<const rte_flow_item_ipv4*>(item.mask)->hdr.dst_addr);
    } else if (item.type == RTE_FLOW_ITEM_TYPE_UDP) {
        rule.port = rte_be_to_cpu_16(static_cast<const rte_flow_item_udp*>(item.spec)->hdr.dst_port);
        rule.port_mask = rte_be_to_cpu_16(static_cast<const rte_flow_item_udp*>(item.mask)->hdr.dst_port);
    }
}

}  // namespace

std::uint64_t card_ticks() {
    return static_cast<std::uint64_t>(monotonic_now().ns) / 6 + 12345;
}

Card& card() {
    return *current_card();
}

int Card::destination_of(const Arrival& packet) {
    const std::lock_guard lock(mutex);
    const bool is_group = packet.ip.is_multicast();
    const auto to = is_group ? wire::MacAddress::of_group(packet.ip.to_v4()) : mac;
    const Rule* best = nullptr;
    for (const auto& rule : rules) {
        if (rule->matches(to, packet) && (best == nullptr || rule->priority < best->priority)) {
            best = rule.get();
        }
    }
    if (best != nullptr) {
        return best->queue;
    }
    if (!is_isolated && !is_deaf && (!is_group || takes_all_groups || groups.contains(to))) {
        return 0;
    }
    return plays_mellanox() ? kKernel : kNobody;
}

bool Card::was_called_by(std::thread::id thread) {
    const std::lock_guard lock(mutex);
    return callers.contains(thread);
}

void Card::forget_callers() {
    const std::lock_guard lock(mutex);
    callers.clear();
}

void start_dpdk(const std::vector<std::string>& pci_devices, const std::vector<std::string>& extra_args,
    const std::string& log) {
    auto options = test_eal_options();
    options.pci_devices = pci_devices;
    options.extra_args = extra_args;
    probe_log() = log;
    const auto mode = pmd_glue::start_eal(options);
    REQUIRE_MESSAGE(mode.has_value(), (mode ? "" : mode.error().message));
}

Result<std::unique_ptr<drivers::DpdkPort>> open_card(CardModel model, drivers::DpdkPortOptions options) {
    REQUIRE(pmd_glue::eal_started());
    ::rte_eal_hotplug_remove("vdev", kCardName);
    current_card() = std::make_unique<Card>();
    REQUIRE(::rte_eal_hotplug_add("vdev", kCardName, "no-rx=1") == 0);
    card().model = std::move(model);
    options.device = {pmd_glue::DeviceSpec::Kind::kPci, kCardName};
    options.ip = kCardIp;
    return drivers::DpdkPort::open(options);
}

void poll(port::PacketQueue& queue, Instant now) {
    std::array<port::RxPacket, 8> packets;
    queue.release(std::span(packets).first(queue.receive(now, packets)));
}

}  // namespace fulmar::test

using namespace fulmar::test;

// The program's own functions come before the library's.
extern "C" {

/// Not every kernel has VLANs, so `lo` plays the interface in one.  source: vlan_ioctl_handler
int ioctl(int fd, unsigned long request, ...) noexcept {
    std::va_list rest;
    va_start(rest, request);
    void* const argument = va_arg(rest, void*);
    va_end(rest);
    if (request != SIOCGIFVLAN) {
        return library<int(int, unsigned long, ...)>("ioctl")(fd, request, argument);
    }
    auto& question = *static_cast<vlan_ioctl_args*>(argument);
    if (card().model.kernel_vlan == 0 || std::string_view(question.device1) != "lo") {
        errno = EINVAL;
        return -1;
    }
    if (question.cmd == GET_VLAN_VID_CMD) {
        question.u.VID = card().model.kernel_vlan;
    } else {
        std::strcpy(question.u.device2, "left");
    }
    return 0;
}

int rte_eal_init(int count, char** arguments) {
    const int result = library<decltype(rte_eal_init)>("rte_eal_init")(count, arguments);
    ::rte_log(RTE_LOG_ERR, RTE_LOGTYPE_EAL, "%s", probe_log().c_str());
    return result;
}

/// source: mlx4_pci_probe names a port "mlx4_0 port 1", mana_probe_port "ADDRESS_port1".
int rte_eth_dev_get_port_by_name(const char* name, uint16_t* port) {
    return plays("net_mlx4") || plays("net_mana")
               ? -ENODEV
               : library<decltype(rte_eth_dev_get_port_by_name)>("rte_eth_dev_get_port_by_name")(name, port);
}

int rte_eth_dev_info_get(uint16_t port, rte_eth_dev_info* info) {
    const int result = library<decltype(rte_eth_dev_info_get)>("rte_eth_dev_info_get")(port, info);
    info->driver_name = card().model.driver.c_str();
    info->tx_offload_capa = card().model.tx_offloads;
    info->rx_offload_capa = card().model.rx_offloads;
    info->if_index = card().model.interface;
    static constexpr std::uint32_t kLinkInterrupt = RTE_ETH_DEV_INTR_LSC;
    if (card().model.has_link_interrupt) {
        info->dev_flags = &kLinkInterrupt;
    }
    return result;
}

int rte_eth_dev_is_removed(uint16_t) {
    return card().is_removed ? 1 : 0;
}

/// source: mlx5_txpp_read_clock, mlx5_proc_priv_init
int rte_eth_read_clock(uint16_t, uint64_t* ticks) {
    *ticks = card_ticks();
    return card().is_configured ? 0 : -ENOTSUP;
}

int rte_eth_rx_queue_setup(uint16_t port, uint16_t queue, uint16_t descriptors, unsigned node,
    const rte_eth_rxconf*, rte_mempool* pool) {
    return library<decltype(rte_eth_rx_queue_setup)>("rte_eth_rx_queue_setup")(
        port, queue, descriptors, node, nullptr, pool);
}

int rte_eth_dev_set_mtu(uint16_t, uint16_t mtu) {
    ++card().mtu_changes;
    set_kernel_mtu(mtu);
    return 0;
}

/// source: sfc_tx_qcheck_conf
int rte_eth_tx_queue_setup(
    uint16_t port, uint16_t queue, uint16_t descriptors, unsigned node, const rte_eth_txconf* configuration) {
    const bool has_tcp = (configuration->offloads & RTE_ETH_TX_OFFLOAD_TCP_CKSUM) != 0;
    const bool has_udp = (configuration->offloads & RTE_ETH_TX_OFFLOAD_UDP_CKSUM) != 0;
    if ((configuration->offloads & ~card().model.tx_offloads) != 0 ||
        (plays("net_sfc_efx") && has_tcp != has_udp)) {
        return -EINVAL;
    }
    return library<decltype(rte_eth_tx_queue_setup)>("rte_eth_tx_queue_setup")(
        port, queue, descriptors, node, nullptr);
}

/// source: rte_eth_dev_configure; mlx5_dev_configure in 24.11
int rte_eth_dev_configure(uint16_t port, uint16_t rx, uint16_t tx, const rte_eth_conf* wanted) {
    if (wanted->intr_conf.lsc != 0 && !card().model.has_link_interrupt) {
        return -EINVAL;
    }
    card().interrupts_for_link = wanted->intr_conf.lsc != 0;
    if (plays("mlx5_pci")) {
        set_kernel_mtu(wanted->rxmode.mtu != 0 ? wanted->rxmode.mtu : RTE_ETHER_MTU);
    }
    card().is_configured = true;
    card().stamps_frames = (wanted->rxmode.offloads & RTE_ETH_RX_OFFLOAD_TIMESTAMP) != 0;
    const rte_eth_conf plain{};  // for the device that is there
    return library<decltype(rte_eth_dev_configure)>("rte_eth_dev_configure")(port, rx, tx, &plain);
}

int rte_eth_dev_start(uint16_t port) {
    const int result = library<decltype(rte_eth_dev_start)>("rte_eth_dev_start")(port);
    rte_ether_addr mac{};
    ::rte_eth_macaddr_get(port, &mac);
    const auto lock = control_call();
    std::ranges::copy(mac.addr_bytes, card().mac.bytes.begin());
    card().is_started = true;
    return result;
}

int rte_eth_link_get_nowait(uint16_t, rte_eth_link* link) {
    const auto lock = control_call();
    card().link_commands += card().interrupts_for_link && card().is_started ? 0 : 1;
    link->link_status = card().has_link ? RTE_ETH_LINK_UP : RTE_ETH_LINK_DOWN;
    return 0;
}

int rte_eth_stats_get(uint16_t port, rte_eth_stats* stats) {
    return admin_command() ? library<decltype(rte_eth_stats_get)>("rte_eth_stats_get")(port, stats)
                           : -ETIMEDOUT;
}

/// source: rte_eth_xstats_get_by_id asks the driver for its basic statistics.
int rte_eth_xstats_get_by_id(uint16_t, const uint64_t*, uint64_t*, unsigned size) {
    const bool is_answered = admin_command();
    ++card().extended_reads;
    return is_answered ? static_cast<int>(size) : -ETIMEDOUT;
}

/// source: ixgbe_update_mc_addr_list_vf, e1000_update_mc_addr_list_vf, mlx5_set_mc_addr_list; ena has none.
int rte_eth_dev_set_mc_addr_list(uint16_t, rte_ether_addr* addresses, uint32_t count) {
    const auto lock = control_call();
    if (plays("net_ena")) {
        return -ENOTSUP;
    }
    card().groups.clear();
    const bool cuts = plays("net_ixgbe_vf") || plays("net_e1000_igb_vf");
    for (const rte_ether_addr& address : std::span(addresses, cuts ? std::min(count, 30U) : count)) {
        card().groups.insert({std::to_array(address.addr_bytes)});
    }
    return restart_traffic();
}

/// source: ixgbevf_dev_allmulticast_enable, mlx5_allmulticast_enable; ena has none.
int rte_eth_allmulticast_enable(uint16_t) {
    const auto lock = control_call();
    if (plays("net_ena")) {
        return -ENOTSUP;
    }
    card().takes_all_groups = card().is_trusted;
    return card().is_trusted ? restart_traffic() : -EAGAIN;
}

int rte_eth_allmulticast_disable(uint16_t) {
    const auto lock = control_call();
    card().takes_all_groups = false;
    return 0;
}

int rte_eth_promiscuous_enable(uint16_t) {
    return -ENOTSUP;
}

/// source: mlx5_flow_isolate
int rte_flow_isolate(uint16_t, int set, rte_flow_error* error) {
    const auto lock = control_call();
    if (card().is_started) {
        return ::rte_flow_error_set(error, EBUSY, RTE_FLOW_ERROR_TYPE_UNSPECIFIED, nullptr, "started");
    }
    card().is_isolated = set != 0;
    return 0;
}

/// source: i40e_flow_parse_fdir_pattern, mlx4_flow_merge_eth, mlx4_flow_merge_udp
rte_flow* rte_flow_create(uint16_t, const rte_flow_attr* attributes, const rte_flow_item* pattern,
    const rte_flow_action* actions, rte_flow_error* error) {
    const auto lock = control_call();
    const auto refuse = [error](int code, const char* why) -> rte_flow* {
        ::rte_flow_error_set(error, code, RTE_FLOW_ERROR_TYPE_UNSPECIFIED, nullptr, why);
        return nullptr;
    };
    if (plays_mellanox() && !card().has_net_raw) {
        return refuse(EPERM, "no rights");
    }
    auto rule = std::make_shared<Card::Rule>();
    rule->priority = attributes->priority;
    rule->queue = static_cast<const rte_flow_action_queue*>(actions[0].conf)->index;
    for (const rte_flow_item* item = pattern; item->type != RTE_FLOW_ITEM_TYPE_END; ++item) {
        read_item(*item, *rule);
    }
    const bool is_range = rule->port_mask != 0 && rule->port_mask != UINT16_MAX;
    if (plays("net_mlx4") &&
        (is_range || ::rte_is_broadcast_ether_addr(&rule->ethernet_mask.hdr.dst_addr) == 0)) {
        return refuse(ENOTSUP, "partial mask");
    }
    if (plays("net_i40e") && is_range) {
        rule->port_mask = 0;
    }
    card().rules.push_back(rule);
    return reinterpret_cast<rte_flow*>(rule.get());
}

int rte_flow_destroy(uint16_t, rte_flow* handle, rte_flow_error*) {
    const auto lock = control_call();
    std::erase_if(
        card().rules, [handle](const auto& rule) { return static_cast<void*>(rule.get()) == handle; });
    return 0;
}
}
