#include "pmd_glue/pci_check.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include "pmd_glue/hugepages.h"
#include "pmd_glue/script_path.h"

namespace fulmar::pmd_glue {
namespace {

/// These hand the whole device to a process.
constexpr std::array<std::string_view, 3> kHandingOver{"vfio-pci", "uio_pci_generic", "igb_uio"};
/// The device library works beside these, so they stay.
constexpr std::array<std::string_view, 3> kStaying{"mlx4_core", "mlx5_core", "mana"};

/// Interfaces with a default route.
std::set<std::string> default_routes(const std::string& root) {
    std::set<std::string> names;
    std::string line;
    for (std::ifstream routes(root + "/proc/net/route"); std::getline(routes, line);) {
        std::istringstream fields(line);
        std::string name;
        std::string destination;
        if (fields >> name >> destination && destination == "00000000") {
            names.insert(name);
        }
    }
    const std::string anywhere = std::string(32, '0') + " 00 ";
    for (std::ifstream routes(root + "/proc/net/ipv6_route"); std::getline(routes, line);) {
        if (line.starts_with(anywhere)) {
            names.insert(line.substr(line.find_last_of(' ') + 1));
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
    return configuration.get() != 0 && first_line(device / "vendor") != "0x1d0f";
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
        nic.has_iommu = fs::exists(device / "iommu_group", error);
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

std::string pci_trouble(const std::string& address, bool hugepages, const std::string& root) {
    namespace fs = std::filesystem;
    const fs::path device = fs::path(root + "/sys/bus/pci/devices") / address;
    std::error_code error;
    if (!fs::exists(device, error)) {
        return fmt::format("this machine has no PCI device {}: lspci -D", address);
    }
    if (std::string route = default_route_trouble(address, root); !route.empty()) {
        return route;
    }
    const std::string driver = fs::read_symlink(device / "driver", error).filename();
    if (std::ranges::find(kStaying, driver) != kStaying.end()) {
        return "";
    }
    if (std::ranges::find(kHandingOver, driver) == kHandingOver.end()) {
        return fmt::format("{}: sudo {} bind {} --apply",
            driver.empty() ? "no driver has it" : "the kernel's driver " + driver + " has it",
            script_path("nic"), address);
    }
    if (driver == "uio_pci_generic" && !has_legacy_interrupts(device)) {
        return fmt::format("{} does not pass its interrupts on: sudo {} bind {} --apply", driver,
            script_path("nic"), address);
    }
    if (!hugepages && !fs::exists(device / "iommu_group", error)) {
        const auto pages = hugepage_status(kOfAPort, root);
        return "without an IOMMU it needs hugepages: " +
               (pages.usable ? "do not switch them off (--hugepages)" : pages.reason);
    }
    return "";
}

}  // namespace fulmar::pmd_glue
