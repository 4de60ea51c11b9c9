/// All that a driver needs of DPDK, hwloc and libnuma. The rest of the driver links without them.
///
/// A program links one of two definitions of hardware(): dpdk_hardware.cc or no_hardware.cc.
/// threads: as the functions of pmd_glue that it calls.
#pragma once

#include <memory>
#include <vector>

#include "config/port_spec.h"
#include "drivers/driver_runtime/driver_settings.h"
#include "drivers/driver_runtime/port_factory.h"
#include "fulmar/result.h"
#include "layout/cnc.h"
#include "pmd_glue/pci_check.h"
#include "pmd_glue/placement.h"
#include "port/packet_port.h"

namespace fulmar::drivers {

struct Hardware {
    /// Has its effect until it is destroyed.
    using Scope = std::shared_ptr<const void>;

    std::vector<pmd_glue::PciNic> (*cards)();
    /// Once, before the first open_device().
    Status (*start_devices)(
        const std::vector<config::PortSpec>& specs, const DriverSettings& settings, OpenPorts& out);
    Result<std::unique_ptr<port::PacketPort>> (*open_device)(
        const config::PortSpec& spec, const DriverSettings& settings, bool two_threads, OpenPorts& out);
    bool (*adopt_data_thread)();
    Scope (*serve_telemetry)(const layout::CncFile& cnc, const std::vector<port::PacketPort*>& ports);

    Result<std::vector<pmd_glue::CpuInfo>> (*usable_cpus)();
    int (*numa_node_of)(int cpu);
    Scope (*prefer_memory)(int numa_node);
};

/// Null in a driver that has only kernel sockets.
[[nodiscard]] const Hardware* hardware();

}  // namespace fulmar::drivers
