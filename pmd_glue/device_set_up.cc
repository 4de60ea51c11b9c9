// From a device that nobody has configured to one that runs: when it is opened, and after a reset.
#include <algorithm>
#include <cstring>
#include <fmt/format.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_version.h>
#include <string_view>

#include "pmd_glue/device.h"
#include "pmd_glue/device_args.h"
#include "pmd_glue/eal.h"
#include "pmd_glue/log_capture.h"
#include "pmd_glue/port_lock.h"
#include "wire/slow_protocols.h"

namespace fulmar::pmd_glue {
namespace {

using Kind = DeviceSpec::Kind;

/// Before 23.07, Google's driver took each piece of a frame for a frame, and its pieces have 4 KiB, two bytes
/// of which are the device's.
constexpr std::int32_t kGveMtuMax = 4096 - 2 - kEthernetHeaderBytes;
constexpr std::uint64_t kRxChecksums = RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_UDP_CKSUM;
constexpr std::uint64_t kTxChecksums = RTE_ETH_TX_OFFLOAD_IPV4_CKSUM | RTE_ETH_TX_OFFLOAD_UDP_CKSUM;

/// 0: the driver does not say.  units: bytes
std::int32_t mtu_max(const rte_eth_dev_info& capabilities) {
    const std::int32_t told = capabilities.max_mtu;
    const bool knows_pieces = RTE_VERSION >= RTE_VERSION_NUM(23, 7, 0, 0);
    return knows_pieces || std::string_view(capabilities.driver_name) != "net_gve"
               ? told
               : std::min(told, kGveMtuMax);
}

/// Google's driver opens such a card, and has no bursts for it. It offers LRO with that format alone.
/// source: gve_dev_init, gve_dev_info_get
bool lacks_queue_format(const rte_eth_dev_info& capabilities) {
    const bool knows_dqo = RTE_VERSION >= RTE_VERSION_NUM(23, 7, 0, 0);
    return !knows_dqo && std::string_view(capabilities.driver_name) == "net_gve" &&
           (capabilities.rx_offload_capa & RTE_ETH_RX_OFFLOAD_TCP_LRO) != 0;
}

}  // namespace

Unexpected<Error> Device::failure(const std::string& what, int error) const {
    auto reason = last_log_line();
    if (reason.empty()) {
        reason = ::rte_strerror(error < 0 ? -error : error);
    }
    // XDP needs each frame in one page. Intel's drivers leave this much of it, and others a little more.
    constexpr std::int32_t kXdpMtuMax = 3046;
    if (kind_ == DeviceSpec::Kind::kAfXdp) {
        if (const auto interface = inspect_interface(tapped_interface_);
            interface && interface->mtu > kXdpMtuMax) {
            reason =
                fmt::format("the interface's MTU of {} is too large for XDP ({}): ip link set {} mtu 1500",
                    interface->mtu, reason, tapped_interface_);
        }
    }
    return fail(ErrorCode::kGeneric, fmt::format("{}: cannot {}: {}", info_.name, what, reason));
}

MacBytes Device::mac() const {
    const std::uint64_t word = mac_;
    MacBytes address{};
    std::memcpy(address.data(), &word, address.size());
    return address;
}

void Device::set_mac(const MacBytes& address) {
    std::uint64_t word = 0;
    std::memcpy(&word, address.data(), address.size());
    mac_ = word;
}

MacBytes Device::ask_mac() const {
    rte_ether_addr address{};
    ::rte_eth_macaddr_get(port_id_, &address);
    return std::to_array(address.addr_bytes);
}

/// A kernel's interface in a bond keeps its own address, and the group filter adds the bond's.
Status Device::tell_mac(const MacBytes& address) {
    if (ask_mac() == address || (is_link_ && !kernel_interface().empty())) {
        return Done{};
    }
    rte_ether_addr wanted{};
    std::ranges::copy(address, wanted.addr_bytes);
    const int result = ::rte_eth_dev_default_mac_addr_set(port_id_, &wanted);
    return result == 0
               ? Status(Done{})
               : failure(is_link_ ? "give it the bond's Ethernet address" : "restore its Ethernet address",
                     result);
}

void Device::choose_offloads(
    const DeviceOptions& options, std::uint64_t rx_offered, std::uint64_t tx_offered) {
    if (options.checksum_offload) {
        info_.rx_checksum_offload = (rx_offered & kRxChecksums) == kRxChecksums;
        info_.tx_checksum_offload = (tx_offered & kTxChecksums) == kTxChecksums;
    }
    info_.fast_free = (tx_offered & RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE) != 0;
    rx_offloads_ = info_.rx_checksum_offload ? kRxChecksums : 0;
    if (options.vlan != 0 && (rx_offered & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) != 0) {
        rx_offloads_ |= RTE_ETH_RX_OFFLOAD_VLAN_FILTER;
        vlan_ = options.vlan;
    }
    // sfc refuses the UDP checksum without the TCP checksum.  source: sfc_tx_qcheck_conf
    const std::uint64_t tx_checksums = kTxChecksums | (tx_offered & RTE_ETH_TX_OFFLOAD_TCP_CKSUM);
    tx_offloads_ = (info_.tx_checksum_offload ? tx_checksums : 0) |
                   (info_.fast_free ? RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE : 0);
}

/// mlx5 can read its clock only once it is configured. An isolated port can read only the real-time clock.
/// source: mlx5_proc_priv_init, mlx5_txpp_read_clock
Status Device::ask_for_stamps(std::uint64_t rx_offered) {
    using Stamps = DriverTraits::Stamps;
    if (traits_.stamps != Stamps::kNone && (rx_offered & RTE_ETH_RX_OFFLOAD_TIMESTAMP) != 0) {
        clock_ = CardClock::open(port_id_, traits_.stamps == Stamps::kWallClock);
    }
    if (clock_ == nullptr) {
        return Done{};
    }
    rx_offloads_ |= RTE_ETH_RX_OFFLOAD_TIMESTAMP;
    return apply_configuration();
}

Status Device::configure(const DeviceOptions& options) {
    rte_eth_dev_info capabilities{};
    if (const int result = ::rte_eth_dev_info_get(port_id_, &capabilities); result != 0) {
        return failure("ask for its capabilities", result);
    }
    traits_ = traits_of(capabilities.driver_name);
    if (lacks_queue_format(capabilities)) {
        return fail(ErrorCode::kGeneric,
            info_.name +
                ": this card has the queue format DQO, which DPDK drives from 23.07 on: use Debian 13, or --port udp");
    }
    info_.mac = ask_mac();
    set_mac(options.mac.value_or(info_.mac));
    kernel_mtu_ = traits_.shares_with_kernel ? interface_mtu(capabilities.if_index) : 0;
    has_link_interrupt_ = kind_ == Kind::kPci && (*capabilities.dev_flags & RTE_ETH_DEV_INTR_LSC) != 0;
    if (traits_.shares_with_kernel && options.ip != 0) {
        FULMAR_TRY_VOID(isolate(options, capabilities.if_index));
    }
    info_.queue_pairs = std::min({info_.queue_pairs, capabilities.max_rx_queues, capabilities.max_tx_queues});
    if (const auto most = mtu_max(capabilities); kind_ == Kind::kPci && most != 0 && info_.mtu > most) {
        if (options.mtu != 0) {
            return fail(ErrorCode::kGeneric, fmt::format("{}: mtu={} is above the {} that the device carries",
                                                 info_.name, options.mtu, most));
        }
        info_.mtu = most;
    }
    choose_offloads(options, capabilities.rx_offload_capa, capabilities.tx_offload_capa);

    auto configured = apply_configuration();
    if (!configured && info_.queue_pairs > 1) {
        // The host of a virtual function may give it fewer queues than its driver has promised.
        info_.queue_pairs = 1;
        clear_log_lines();
        configured = apply_configuration();
    }
    FULMAR_TRY_VOID(configured);
    configured_ = true;
    if (options.timestamps) {
        FULMAR_TRY_VOID(ask_for_stamps(capabilities.rx_offload_capa));
    }

    info_.rx_ring = options.rx_ring != 0 ? options.rx_ring : kRingDefault;
    info_.tx_ring = options.tx_ring != 0 ? options.tx_ring : kRingDefault;
    ::rte_eth_dev_adjust_nb_rx_tx_desc(port_id_, &info_.rx_ring, &info_.tx_ring);
    info_.driver = capabilities.driver_name;
    // A memif that is named as a vdev takes the same path as a card, which lets the benchmarks measure that.
    info_.copies_on_transmit = (is_memif() && !info_.zero_copy) || info_.driver == "net_af_packet";
    info_.numa_node = ::rte_eth_dev_socket_id(port_id_);
    info_.frame_max = info_.mtu + kEthernetHeaderBytes;
    return Done{};
}

Status Device::isolate(const DeviceOptions& options, unsigned interface) {
    auto isolation = Isolation::begin(port_id_, {.interface = interface,
                                                    .mac = {mac()},
                                                    .ip = options.ip,
                                                    .vlan = options.vlan,
                                                    .filters_kernel_vlans = traits_.filters_kernel_vlans,
                                                    .takes_all_groups = options.gives_up_root});
    if (!isolation) {
        return fail(ErrorCode::kGeneric,
            fmt::format("{}: cannot share it with the kernel: {}", info_.name, isolation.error().message));
    }
    isolation_ = std::move(*isolation);
    return Done{};
}

Status Device::apply_configuration() {
    rte_eth_conf configuration{};
    configuration.rxmode.offloads = rx_offloads_;
    configuration.txmode.offloads = tx_offloads_;
    if (kind_ == Kind::kPci) {
        // mlx5 gives the kernel's interface this MTU.  source: mlx5_dev_configure in 24.11
        configuration.rxmode.mtu = static_cast<std::uint32_t>(std::max(info_.mtu, kernel_mtu_));
    }
    // With the interrupt, DPDK answers for the link from memory.  source: rte_eth_link_get_nowait
    configuration.intr_conf.lsc = has_link_interrupt_ ? 1 : 0;
    const int result =
        ::rte_eth_dev_configure(port_id_, info_.queue_pairs, info_.queue_pairs, &configuration);
    return result == 0 ? Status(Done{}) : failure("configure it", result);
}

Status Device::setup_queues() {
    rte_eth_dev_info capabilities{};
    if (const int result = ::rte_eth_dev_info_get(port_id_, &capabilities); result != 0) {
        return failure("ask for its capabilities", result);
    }
    if (kind_ == Kind::kAfXdp) {
        sockets_.emplace(AF_XDP);
    }
    const auto node = static_cast<unsigned>(memory_node());
    for (std::uint16_t queue = 0; queue < info_.queue_pairs; ++queue) {
        auto rx = capabilities.default_rxconf;
        rx.offloads = rx_offloads_;
        int result = ::rte_eth_rx_queue_setup(port_id_, queue, info_.rx_ring, node, &rx, pools_[queue]);
        if (result != 0) {
            return failure(fmt::format("set up receive queue {}", queue), result);
        }
        auto tx = capabilities.default_txconf;
        tx.offloads = tx_offloads_;
        result = ::rte_eth_tx_queue_setup(port_id_, queue, info_.tx_ring, node, &tx);
        if (result != 0) {
            return failure(fmt::format("set up transmit queue {}", queue), result);
        }
    }
    if (kind_ == Kind::kAfXdp && sockets_) {
        sockets_->find();
    }
    return Done{};
}

Status Device::start_device() {
    // On a shared device this is the MTU of the kernel's interface too, which must not shrink.
    if (kind_ == Kind::kPci && kernel_mtu_ < info_.mtu) {
        // Not every driver takes the length from the configuration.
        ::rte_eth_dev_set_mtu(port_id_, static_cast<std::uint16_t>(info_.mtu));
    }
    if (kind_ == Kind::kTap && info_.mtu != kDefaultMtu) {
        // It would refuse a longer packet for ever, and all behind it.
        if (::rte_eth_dev_set_mtu(port_id_, static_cast<std::uint16_t>(info_.mtu)) != 0) {
            return fail(ErrorCode::kGeneric,
                fmt::format("{}: mtu={} is more than the device library's taps carry: leave it out",
                    info_.name, info_.mtu));
        }
    }
    if (has_link_interrupt_) {
        // mlx5 notes no change between its probe and its start.  source: mlx5_dev_interrupt_nl_cb
        (void)ask_link();
    }
    int result = 0;
    control([&] { result = ::rte_eth_dev_start(port_id_); });
    if (result != 0) {
        return failure("start it", result);
    }
    if (vlan_ != 0) {
        result = ::rte_eth_dev_vlan_filter(port_id_, vlan_, 1);
        if (result != 0) {
            return failure(fmt::format("accept VLAN {}", vlan_), result);
        }
    }
    return Done{};
}

void Device::make_group_filter() {
    group_filter_ =
        std::make_unique<GroupFilter>(port_id_, traits_.group_list_max, kernel_interface(), isolation_.get());
    if (is_link_ || traits_.is_bond) {
        group_filter_->keep(wire::kSlowProtocolsMac);
    }
    if (is_link_ && !kernel_interface().empty()) {
        group_filter_->keep({mac()});
    }
}

Status Device::start(const DeviceOptions& options) {
    if (traits_.is_bond) {
        info_.mac = ask_mac();  // It has none until it is configured.
        set_mac(info_.mac);
    }
    if (is_link_) {
        FULMAR_TRY_VOID(tell_mac(mac()));
    }
    Status done = start_device();
    started_ = done.has_value();
    if (!started_ && kind_ != Kind::kMemifClient) {
        return done;
    }
    if (const Status admitted = isolation_ != nullptr ? isolation_->admit({}) : Status(Done{}); !admitted) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{}: cannot add the flow rule for the port's address: {}: run as root or with CAP_NET_RAW",
                info_.name, admitted.error().message));
    }
    if (options.steered_bits != 0 && info_.queue_pairs > 1) {
        FlowRule common = isolation_ != nullptr ? isolation_->own_packets() : FlowRule{};
        common.queue = 1;
        steering_ = std::make_shared<Steering>(
            port_id_, common, traits_.obeys_port_masks ? options.steered_bits : std::uint16_t{0});
    }
    if (may_have_firmware() || !tapped_interface_.empty()) {
        make_group_filter();
    }
    if (may_have_firmware() || kind_ == Kind::kAfPacket) {
        reset_ = std::make_unique<DeviceReset>(port_id_, info_.queue_pairs,
            DeviceReset::Steps{
                [this] { return take_apart(); }, [this] { return set_up_again(); }, traits_.needs_timers});
    }
    start_control();
    return Done{};
}

Status Device::take_apart() {
    if (kind_ == Kind::kAfPacket) {
        return make_again();
    }
    const std::lock_guard lock(port_lock(port_id_));
    clear_log_lines();
    int result = ::rte_eth_dev_reset(port_id_);
    if (result == -ENOTSUP) {
        // What is left of a reset for a driver that has none.
        result = ::rte_eth_dev_stop(port_id_);
    } else {
        if (steering_ != nullptr) {
            steering_->forget();
        }
        if (isolation_ != nullptr) {
            isolation_->forget();
        }
    }
    return result == 0 ? Status(Done{}) : failure("reset it", result);
}

/// The control thread gives the device its rules and groups back.
Status Device::set_up_again() {
    const std::lock_guard lock(port_lock(port_id_));
    group_filter_->set_again();
    return restart();
}

Status Device::restart() {
    FULMAR_TRY_VOID(apply_configuration());
    FULMAR_TRY_VOID(setup_queues());
    // Peers know the address that it had, and the host may have given it another.
    FULMAR_TRY_VOID(tell_mac(mac()));
    return start_device();
}

}  // namespace fulmar::pmd_glue
