#include <filesystem>
#include <sstream>
#include <system_error>
#include <utility>

#include "drivers/driver_runtime/driver_telemetry.h"
#include "drivers/driver_runtime/hardware.h"
#include "drivers/packet_dpdk/dpdk_port.h"
#include "pmd_glue/eal.h"

namespace fulmar::drivers {
namespace {

using config::DeviceKind;
using pmd_glue::DeviceSpec;

DeviceSpec::Kind device_kind(DeviceKind kind) {
    switch (kind) {
        case DeviceKind::kPci: return DeviceSpec::Kind::kPci;
        case DeviceKind::kAfPacket: return DeviceSpec::Kind::kAfPacket;
        case DeviceKind::kAfXdp: return DeviceSpec::Kind::kAfXdp;
        case DeviceKind::kMemifServer: return DeviceSpec::Kind::kMemifServer;
        case DeviceKind::kMemifClient: return DeviceSpec::Kind::kMemifClient;
        case DeviceKind::kTap: return DeviceSpec::Kind::kTap;
        case DeviceKind::kRing: return DeviceSpec::Kind::kRing;
        case DeviceKind::kVdev: return DeviceSpec::Kind::kVdev;
        case DeviceKind::kNull:
        case DeviceKind::kBond:
        case DeviceKind::kUdp: break;
    }
    return DeviceSpec::Kind::kNull;
}

DpdkPortOptions::Checksums checksums(config::ChecksumMode mode) {
    switch (mode) {
        case config::ChecksumMode::kAuto: return DpdkPortOptions::Checksums::kAuto;
        case config::ChecksumMode::kOn: return DpdkPortOptions::Checksums::kSoftware;
        case config::ChecksumMode::kOff: return DpdkPortOptions::Checksums::kNone;
    }
    return DpdkPortOptions::Checksums::kAuto;
}

net::AddressClaim::Start claim_of(const config::PortSpec& spec) {
    using enum net::AddressClaim::Start;
    const bool has_third_party = spec.kind != DeviceKind::kMemifServer &&
                                 spec.kind != DeviceKind::kMemifClient && spec.kind != DeviceKind::kRing &&
                                 spec.kind != DeviceKind::kNull;
    return !has_third_party ? kAtOnce : spec.probes_address ? kAfterProbes : kWhenAllowed;
}

Status start_devices(
    const std::vector<config::PortSpec>& specs, const DriverSettings& settings, OpenPorts& out) {
    pmd_glue::EalOptions options;
    options.hugepages = settings.hugepages;
    std::error_code ignored;
    // The path ends with a slash, so that the first parent is the driver's directory itself.
    options.spare_folder =
        std::filesystem::absolute(settings.dir + "/", ignored).lexically_normal().parent_path().parent_path();
    for (const config::PortSpec& spec : specs) {
        for (const std::string& card : spec.pci_devices()) {
            options.pci_devices.push_back(card);
        }
    }
    std::istringstream words(settings.eal);
    for (std::string word; words >> word;) {
        options.extra_args.push_back(word);
    }
    FULMAR_TRY(mode, pmd_glue::start_eal(options));
    out.description.push_back(mode.description);
    out.has_devices = true;
    return Done{};
}

Result<std::unique_ptr<port::PacketPort>> open_device(
    const config::PortSpec& spec, const DriverSettings& settings, bool two_threads, OpenPorts& out) {
    DpdkPortOptions options;
    options.device = device_spec_of(spec);
    for (const config::PortSpec& link : spec.links) {
        options.links.push_back(device_spec_of(link));
    }
    if (spec.speaks_lacp) {
        options.lacp = spec.lacp_timeout == config::LacpTimeout::kLong ? net::Lacp::kLongTimeout
                                                                       : net::Lacp::kShortTimeout;
    }
    options.device_options.timestamps = spec.has_timestamps;
    options.device_options.mtu = spec.mtu;
    options.device_options.gives_up_root = !settings.identity.user.empty();
    options.queue_pairs = static_cast<std::uint16_t>(spec.queues);
    options.two_threads = two_threads;
    options.ip = spec.ip;
    if (spec.ip.family != port::IpAddress::Family::kNone) {
        options.prefix_length = spec.prefix_length;
    }
    options.gateway = spec.gateway;
    options.vlan = static_cast<std::uint16_t>(spec.vlan);
    options.checksums = checksums(spec.checksum);
    options.capture = spec.capture;
    options.claim = claim_of(spec);
    FULMAR_TRY(port, DpdkPort::open(options));
    out.description.push_back(port->describe());
    for (const std::string& warning : port->bond_warnings()) {
        out.notes.push_back("warning: " + warning);
    }
    if (const std::string advice = spec.kind == DeviceKind::kPci ? pmd_glue::pci_advice(spec.device) : "";
        !advice.empty()) {
        out.notes.push_back("warning: " + advice);
    }
    const int pairs = port->queue_pairs();
    if (spec.queues > pairs) {
        out.notes.push_back("unused setting: queues=" + std::to_string(spec.queues) + " of port " +
                            spec.text + ": it works with " + std::to_string(pairs) +
                            (pairs < DpdkPortOptions::kQueuePairsMax ? ", as many as the device has"
                                                                     : ", the most that a port uses"));
    }
    out.queues += "; " + std::string(port->name()) + " has " + std::to_string(pairs) +
                  (pairs == 1 ? " queue pair" : " queue pairs");
    if (out.numa_node < 0) {
        out.numa_node = port->device().info().numa_node;
    }
    return std::unique_ptr<port::PacketPort>(std::move(port));
}

}  // namespace

pmd_glue::DeviceSpec device_spec_of(const config::PortSpec& spec) {
    pmd_glue::DeviceSpec device;
    device.kind = device_kind(spec.kind);
    device.target = spec.device;
    return device;
}

const Hardware* hardware() {
    static constexpr Hardware kDpdk{
        .cards = [] { return pmd_glue::pci_nics(); },
        .start_devices = start_devices,
        .open_device = open_device,
        .adopt_data_thread = pmd_glue::adopt_data_thread,
        .serve_telemetry = [](const layout::CncFile& cnc, const std::vector<port::PacketPort*>& ports)
            -> Hardware::Scope { return make_driver_telemetry(cnc, ports); },
        .usable_cpus = pmd_glue::usable_cpus,
        .numa_node_of = pmd_glue::numa_node_of,
        .prefer_memory = [](int node) -> Hardware::Scope {
            return std::make_shared<pmd_glue::PreferredMemory>(node);
        },
    };
    return &kDpdk;
}

}  // namespace fulmar::drivers
