#include "pmd_glue/pci_check.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include "pmd_glue/hugepages.h"
#include "pmd_glue/packed_drivers.h"
#include "pmd_glue/script_path.h"

namespace fulmar::pmd_glue {
namespace {

/// These hand the whole device to a process.
constexpr std::array<std::string_view, 3> kHandingOver{"vfio-pci", "uio_pci_generic", "igb_uio"};
/// The device library works beside these, so they stay.
constexpr std::array<std::string_view, 3> kStaying{"mlx4_core", "mlx5_core", "mana"};
constexpr std::string_view kAmazon = "0x1d0f";

/// Interfaces with a default route of the least metric. A cloud gives each card one, and the kernel uses no
/// other.  source: proc(5)
std::set<std::string> default_routes(const std::string& root) {
    std::set<std::string> names;
    for (const bool is_v4 : {true, false}) {
        std::map<unsigned long, std::set<std::string>> by_metric;
        std::ifstream routes(root + (is_v4 ? "/proc/net/route" : "/proc/net/ipv6_route"));
        for (std::string line; std::getline(routes, line);) {
            std::istringstream words(line);
            std::vector<std::string> row(std::istream_iterator<std::string>(words), {});
            row.resize(10, "00000000");
            if (is_v4 && row[1] == "00000000") {
                // A VPN's route for half of all addresses needs the best route too.
                (row[7] == "00000000" ? by_metric[std::strtoul(row[6].c_str(), nullptr, 10)] : names)
                    .insert(row[0]);
            } else if (!is_v4 && row[0] == std::string(32, '0') && row[1] == "00") {
                by_metric[std::strtoul(row[5].c_str(), nullptr, 16)].insert(row[9]);
            }
        }
        if (!by_metric.empty()) {
            names.merge(by_metric.begin()->second);
        }
    }
    return names;
}

/// Whoever takes such an interface away may lose the machine. A bond, a bridge or a VLAN above it may have
/// the route.
bool carries_one_of(
    const std::set<std::string>& routes, const std::string& interface, const std::string& root) {
    if (routes.contains(interface)) {
        return true;
    }
    constexpr std::string_view kUpper = "upper_";
    std::error_code error;
    const std::filesystem::directory_iterator links(root + "/sys/class/net/" + interface, error);
    return std::any_of(begin(links), end(links), [&](const auto& link) {
        const std::string name = link.path().filename();
        return name.starts_with(kUpper) && carries_one_of(routes, name.substr(kUpper.size()), root);
    });
}

/// The kernel's names, one for each port of the device. A virtio device has them one folder further down.
std::set<std::string> interfaces_of(const std::filesystem::path& device) {
    namespace fs = std::filesystem;
    std::error_code error;
    std::vector<fs::path> folders{device / "net"};
    for (const auto& entry : fs::directory_iterator(device, error)) {
        if (entry.path().filename().string().starts_with("virtio")) {
            folders.push_back(entry.path() / "net");
        }
    }
    std::set<std::string> names;
    for (const fs::path& folder : folders) {
        for (const auto& entry : fs::directory_iterator(folder, error)) {
            names.insert(entry.path().filename());
        }
    }
    return names;
}

std::string first_line(const std::filesystem::path& path) {
    std::ifstream file(path);
    std::string line;
    std::getline(file, line);
    return line;
}

/// uio_pci_generic passes on no others. Virtual functions have none.
/// source: DPDK 22.11's guide to Amazon's devices, which names the other two drivers for them alone.
bool has_legacy_interrupts(const std::filesystem::path& device) {
    constexpr std::streamoff kInterruptPin = 0x3D;
    std::ifstream configuration(device / "config", std::ios::binary);
    configuration.seekg(kInterruptPin);
    return configuration.get() != 0 && first_line(device / "vendor") != kAmazon;
}

/// vfio invents a group of this name for a card without an IOMMU.
bool has_iommu(const std::filesystem::path& device) {
    std::error_code error;
    return exists(device / "iommu_group", error) && first_line(device / "iommu_group/name") != "vfio-noiommu";
}

/// Azure puts each card below a synthetic interface, which gets some of the card's packets.
bool is_azures(const std::filesystem::path& device, const std::string& root) {
    return std::ranges::any_of(interfaces_of(device), [&root](const std::string& name) {
        std::error_code error;
        const std::filesystem::path upper = root + "/sys/class/net/" + name + "/master/device/driver";
        return read_symlink(upper, error).filename() == "hv_netvsc";
    });
}

}  // namespace

std::vector<PciNic> pci_nics(const std::string& root) {
    namespace fs = std::filesystem;
    constexpr std::string_view kNetworkClass = "0x02";
    std::vector<PciNic> nics;
    std::error_code error;
    for (const auto& entry : fs::directory_iterator(root + "/sys/bus/pci/devices", error)) {
        const fs::path& device = entry.path();
        if (!first_line(device / "class").starts_with(kNetworkClass)) {
            continue;
        }
        PciNic nic;
        nic.address = device.filename();
        nic.driver = fs::read_symlink(device / "driver", error).filename();
        const auto interfaces = interfaces_of(device);
        nic.interface = interfaces.empty() ? "" : *interfaces.begin();
        const std::string node = first_line(device / "numa_node");
        nic.numa_node = node.empty() ? -1 : std::atoi(node.c_str());
        nic.has_iommu = has_iommu(device);
        nic.stays_with_kernel = std::ranges::count(kStaying, nic.driver) > 0;
        nic.has_legacy_interrupts = has_legacy_interrupts(device);
        nics.push_back(std::move(nic));
    }
    std::ranges::sort(nics, {}, &PciNic::address);
    return nics;
}

std::string default_route_trouble(const std::string& address, const std::string& root) {
    const auto routes = default_routes(root);
    for (const std::string& name : interfaces_of(root + "/sys/bus/pci/devices/" + address)) {
        if (carries_one_of(routes, name, root)) {
            return fmt::format(
                "this machine's default route goes through it ({}): take another device", name);
        }
    }
    return "";
}

std::string pci_advice(const std::string& address, const std::string& root) {
    const std::filesystem::path device = root + "/sys/bus/pci/devices/" + address;
    std::error_code error;
    const std::string driver = read_symlink(device / "driver", error).filename();
    // igb_uio does not work behind an IOMMU.  source: DPDK's guide to ena
    if (driver == "vfio-pci" && first_line(device / "vendor") == kAmazon && !has_iommu(device)) {
        return fmt::format(
            "vfio-pci does not combine writes, which slows Amazon's cards: install igb_uio, and run sudo {} bind {} --driver igb_uio --apply",
            script_path("nic"), address);
    }
    // The firmware describes Intel's IOMMU in this table. The kernel turns AMD's on by itself.
    if (!has_iommu(device) && std::ranges::count(kStaying, driver) == 0 &&
        std::filesystem::exists(root + "/sys/firmware/acpi/tables/DMAR", error)) {
        return "this machine's IOMMU is off: start its kernel with intel_iommu=on iommu=pt";
    }
    return "";
}

std::string pci_trouble(const std::string& address, bool hugepages, const std::string& root) {
    namespace fs = std::filesystem;
    const fs::path device = fs::path(root + "/sys/bus/pci/devices") / address;
    std::error_code error;
    if (!fs::exists(device, error)) {
        return fmt::format("this machine has no PCI device {}: lspci -D", address);
    }
    if (is_azures(device, root)) {
        return "it is one of Azure's cards, which Fulmar cannot drive: use the port udp or af_xdp";
    }
    if (std::string route = default_route_trouble(address, root); !route.empty()) {
        return route;
    }
    const std::string driver = fs::read_symlink(device / "driver", error).filename();
    if (std::ranges::find(kStaying, driver) != kStaying.end()) {
        const std::string why = why_not_loaded("net_" + driver.substr(0, driver.find('_')));
        return why.empty()
                   ? ""
                   : "DPDK's driver for it cannot be loaded (" + why +
                         "): install or update rdma-core, which is libibverbs on RHEL and ibverbs-providers on Ubuntu";
    }
    const std::string bind = fmt::format("sudo {} bind {} --apply{}", script_path("nic"), address,
        has_iommu(device) || has_legacy_interrupts(device) ? "" : " --unsafe-no-iommu");
    if (std::ranges::find(kHandingOver, driver) == kHandingOver.end()) {
        return (driver.empty() ? "no driver has it: " : "the kernel's driver " + driver + " has it: ") + bind;
    }
    if (driver == "uio_pci_generic" && !has_legacy_interrupts(device)) {
        return driver + " does not pass its interrupts on: " + bind;
    }
    if (!hugepages && !has_iommu(device)) {
        const auto pages = hugepage_status(kOfAPort, root);
        return "without an IOMMU it needs hugepages: " +
               (pages.usable ? "do not switch them off (--hugepages)" : pages.reason);
    }
    return "";
}

}  // namespace fulmar::pmd_glue
