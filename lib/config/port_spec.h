/// What a user types for a port:
/// `DEVICE[,ip=CIDR][,gw=IP][,vlan=N][,mtu=N][,queues=N][,csum=auto|on|off][,timestamps=on|off][,fault=SPEC]`
/// and `[,probe=on|off][,capture=FILE]`, with DEVICE one of
/// `udp`, `pci:ADDR`, `pci:[ADDR,driver's,arguments]`, `af_packet:IF`, `af_xdp:IF`, `memif:server:/path`,
/// `memif:client:/path`, `tap:NAME`, `ring:NAME`, `null:`, `vdev:[raw,string]`, `bond:[DEVICE,DEVICE]`. A
/// device takes commas only inside its brackets. A bond also has `mode=active-backup|lacp` and
/// `lacp-timeout=short|long`.
/// threads: values, no sharing.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/result.h"
#include "port/endpoint.h"

namespace fulmar::config {

enum class DeviceKind : std::uint8_t {
    kUdp,
    kPci,
    kAfPacket,
    kAfXdp,
    kMemifServer,
    kMemifClient,
    kTap,
    kRing,
    kNull,
    kVdev,
    kBond,
};

enum class ChecksumMode : std::uint8_t { kAuto, kOn, kOff };
enum class LacpTimeout : std::uint8_t { kNotGiven, kShort, kLong };

struct PortSpec {
    DeviceKind kind = DeviceKind::kUdp;
    std::string device;       ///< PCI address, interface, socket path, name or raw string
    port::IpAddress ip;       ///< family kNone: none given and none implied (udp only)
    int prefix_length = 0;    ///< of ip; 0 with no ip: the port takes every destination
    port::IpAddress gateway;  ///< family kNone: none
    std::int32_t vlan = 0;    ///< 802.1Q tag of every frame; 0: none
    std::int32_t mtu = 0;     ///< IP packet; 0: as the device has it
    std::int32_t queues = 0;  ///< 0: as many as the threading mode wants and the device has
    ChecksumMode checksum = ChecksumMode::kAuto;
    std::string fault;            ///< text for the fault model; empty: none
    std::string text;             ///< as typed
    std::string pci_arguments;    ///< for the driver of a PCI device; empty: none
    std::vector<PortSpec> links;  ///< of a bond; they have only a device
    bool speaks_lacp = false;
    LacpTimeout lacp_timeout = LacpTimeout::kNotGiven;
    bool has_timestamps = true;  ///< The device is asked to stamp the frames that it receives.
    bool probes_address = true;  ///< The port asks by ARP whether its address is free.
    std::string capture;         ///< a file for its frames; empty: none

    [[nodiscard]] bool has_kernel_stack() const { return kind == DeviceKind::kUdp; }
    /// A PCI device as DPDK takes it after -a.
    [[nodiscard]] std::string pci_device_text() const {
        return pci_arguments.empty() ? device : device + "," + pci_arguments;
    }
    /// That text for each card that the port needs.
    [[nodiscard]] std::vector<std::string> pci_devices() const;
    [[nodiscard]] bool is_memif() const {
        return kind == DeviceKind::kMemifServer || kind == DeviceKind::kMemifClient;
    }
};

/// errors: kGeneric, one line that quotes the spec, says what is wrong and what to write instead.
[[nodiscard]] Result<PortSpec> parse_port_spec(std::string_view text);

/// Whether this is a DPDK port without `gw=`, and the host is an IP address beyond its subnet.
[[nodiscard]] bool needs_router(std::string_view port_text, std::string_view host);

/// `pci`, `af_packet`, `memif:server` ...
[[nodiscard]] std::string_view to_string(DeviceKind kind);

}  // namespace fulmar::config
