#include "pmd_glue/probe_failure.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <string_view>
#include <vector>

#include "pmd_glue/script_path.h"

namespace fulmar::pmd_glue {
namespace {

/// The first ones name the cause. Those after them say what failed in turn.
constexpr std::size_t kComplaintsShown = 3;

/// DPDK ends the lines about each device with one that names it.  source: pci_probe
std::span<const std::string> complaints_about(const std::string& address, std::span<const std::string> all) {
    std::size_t first = 0;
    for (std::size_t i = 0; i < all.size(); ++i) {
        if (!all[i].starts_with("Requested device ")) {
            continue;
        }
        if (all[i].find(address) != std::string::npos) {
            return all.subspan(first, std::max<std::size_t>(i - first, 1));
        }
        first = i + 1;
    }
    return all.subspan(first);
}

std::string advice_for(const std::string& address, std::span<const std::string> complaints) {
    const auto mention = [&](std::string_view text) {
        return std::ranges::any_of(
            complaints, [text](const std::string& line) { return line.find(text) != std::string::npos; });
    };
    if (mention("DDP package")) {
        return "install Intel's DDP package as /lib/firmware/intel/ice/ddp/ice.pkg, unpacked if the system has it as .xz or .zst";
    }
    if (mention("/dev/vfio") && mention("Permission denied")) {
        return fmt::format(
            "run as root, or give the device to the packaged services: sudo {} bind {} --apply",
            script_path("nic"), address);
    }
    if (mention("/dev/vfio") && mention("busy")) {
        return "another process has the device: stop it, or take another device";
    }
    if (mention("DMA remapping")) {
        return "raise the limit of locked memory: ulimit -l unlimited, or LimitMEMLOCK=infinity in a service";
    }
    if (mention("Expecting 'PA'") || (mention("/dev/uio") && mention("Permission denied"))) {
        return "without an IOMMU only root can open it: start as root, with --user";
    }
    return "check that DPDK's driver for the device is installed (librte-net-*), and see dmesg";
}

}  // namespace

std::string explain_probe_failure(const std::string& address, std::span<const std::string> complaints) {
    const auto own = complaints_about(address, complaints);
    if (own.empty()) {
        return "no driver of DPDK has taken it: " + advice_for(address, own);
    }
    const auto shown = own.first(std::min(own.size(), kComplaintsShown));
    return fmt::format("DPDK says \"{}\": {}", fmt::join(shown, "; "), advice_for(address, own));
}

}  // namespace fulmar::pmd_glue
