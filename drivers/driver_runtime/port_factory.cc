#include "drivers/driver_runtime/port_factory.h"

#include <algorithm>
#include <utility>

#include "config/text.h"
#include "drivers/driver_runtime/hardware.h"
#include "drivers/driver_runtime/threading.h"
#include "drivers/packet_fault/fault_port.h"
#include "drivers/packet_udp/udp_port.h"
#include "net/fault_spec.h"

namespace fulmar::drivers {
namespace {

/// IPv4 and UDP headers, which an MTU counts and a payload does not.
constexpr std::int32_t kIpUdpHeaderLength = 28;

Result<std::unique_ptr<port::PacketPort>> open_udp(const config::PortSpec& spec, OpenPorts& out) {
    UdpPort::Options options;
    if (spec.ip.family != port::IpAddress::Family::kNone) {
        options.address = spec.ip;
        options.prefix_length = spec.prefix_length;
    }
    if (spec.mtu > 0) {
        options.payload_max = std::min(spec.mtu - kIpUdpHeaderLength, UdpPort::kPayloadMax);
    }
    out.description.push_back("port udp: kernel sockets, address " + port::to_string(options.address) +
                              ", payload at most " + std::to_string(options.payload_max) + " bytes");
    return std::unique_ptr<port::PacketPort>(std::make_unique<UdpPort>(options));
}

}  // namespace

void OpenPorts::close() {
    ports.clear();
    while (!owned.empty()) {
        owned.pop_back();
    }
}

Result<OpenPorts> open_ports(const DriverSettings& settings, const net::FaultSpec& usual_fault) {
    std::vector<config::PortSpec> parsed;
    for (const std::string& text : settings.ports) {
        FULMAR_TRY(spec, config::parse_port_spec(text));
        parsed.push_back(std::move(spec));
    }
    OpenPorts out;
    const bool devices = std::any_of(
        parsed.begin(), parsed.end(), [](const config::PortSpec& spec) { return !spec.has_kernel_stack(); });
    if (devices) {
        FULMAR_TRY_VOID(hardware()->start_devices(parsed, settings, out));
    } else {
        constexpr std::string_view kWhy = ": no port is a device of DPDK";
        if (!settings.eal.empty()) {
            out.notes.push_back("unused setting: eal=" + config::quoted(settings.eal) + std::string(kWhy));
        }
        if (settings.hugepages == pmd_glue::EalOptions::Hugepages::kOn) {
            out.notes.push_back("unused setting: hugepages=on" + std::string(kWhy));
        }
    }
    FULMAR_TRY(two_threads, wants_two_network_threads(settings));
    for (const config::PortSpec& spec : parsed) {
        FULMAR_TRY(port, spec.has_kernel_stack() ? open_udp(spec, out)
                                                 : hardware()->open_device(spec, settings, two_threads, out));
        if (!spec.fault.empty() || usual_fault != net::FaultSpec()) {
            FULMAR_TRY(own_fault, net::parse_fault_spec(spec.fault));
            const net::FaultSpec& fault = spec.fault.empty() ? usual_fault : own_fault;
            port = std::make_unique<FaultPort>(std::move(port), fault);
            out.description.push_back(
                "port " + std::string(port->name()) + " injects faults: " + port->fault());
        }
        out.ports.push_back(port.get());
        out.owned.push_back(std::move(port));
    }
    return out;
}

}  // namespace fulmar::drivers
