/// Where DPDK's drivers differ in ways that they do not report.
/// source: DPDK 22.11.11, drivers/net; each field names the function.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace fulmar::pmd_glue {

struct DriverTraits {
    /// A flow rule may match some bits of a UDP port. Other drivers refuse such a rule, or accept it and
    /// match every port (i40e_flow_parse_fdir_pattern).
    bool obeys_port_masks = false;
    /// The kernel keeps its interface on the same device. Unless the port is isolated, it takes the kernel's
    /// frames (mlx5_traffic_enable, mlx4_flow_internal).
    bool shares_with_kernel = false;
    /// The card lets a VLAN's frames reach the kernel only if the kernel has an interface in that VLAN.
    bool filters_kernel_vlans = false;
    /// The driver cuts a longer list of multicast addresses and reports success
    /// (ixgbe_update_mc_addr_list_vf, e1000_update_mc_addr_list_vf).
    std::size_t group_list_max = SIZE_MAX;
    /// The driver's watchdog is a timer that the program has to run (ena_start).
    bool needs_timers = false;
    /// DPDK's own bond sends LACP only within transmit bursts (tx_burst_8023ad). It drops broadcasts unless
    /// it takes all groups (rx_burst_8023ad).
    bool is_bond = false;
    /// The clock of its receive times: one that DPDK can read (mlx5_txpp_read_clock), or the kernel's
    /// (eth_af_packet_rx in 24.11). Other drivers offer stamps too, but read no clock or another one
    /// (eth_igc_read_clock in 24.11).
    enum class Stamps : std::uint8_t { kNone, kCardClock, kWallClock };
    Stamps stamps = Stamps::kNone;
};

/// `driver` is the name that rte_eth_dev_info has.
[[nodiscard]] constexpr DriverTraits traits_of(std::string_view driver) {
    if (driver == "mlx5_pci" || driver == "mlx5_auxiliary") {
        return {.obeys_port_masks = true,
            .shares_with_kernel = true,
            .filters_kernel_vlans = true,
            .stamps = DriverTraits::Stamps::kCardClock};
    }
    if (driver == "net_mlx4") {
        return {.shares_with_kernel = true};
    }
    if (driver == "net_af_packet") {
        return {.stamps = DriverTraits::Stamps::kWallClock};
    }
    if (driver == "net_ice") {
        return {.obeys_port_masks = true};
    }
    if (driver == "net_ixgbe_vf" || driver == "net_e1000_igb_vf") {
        return {.group_list_max = 30};
    }
    return {.needs_timers = driver == "net_ena", .is_bond = driver == "net_bonding"};
}

}  // namespace fulmar::pmd_glue
