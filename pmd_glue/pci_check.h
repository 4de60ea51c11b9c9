/// PCI network devices as the kernel shows them, and why one does not open.
/// threads: any; reads files, so never on a data path.
#pragma once

#include <string>
#include <vector>

namespace fulmar::pmd_glue {

struct PciNic {
    std::string address;
    std::string driver;     ///< empty: none
    std::string interface;  ///< the kernel's name; empty: the kernel does not use it
    int numa_node = -1;     ///< -1: the machine has one, or does not say
    bool has_iommu = false;
    bool has_legacy_interrupts = false;
    bool stays_with_kernel = false;  ///< DPDK works beside its driver, so it is never bound.
};

/// By address.
[[nodiscard]] std::vector<PciNic> pci_nics(const std::string& root = "");

/// One line if this machine's default route goes through the device, else empty.
[[nodiscard]] std::string default_route_trouble(const std::string& address, const std::string& root = "");

/// One line about what may slow or stop a card that pci_trouble() accepts, else empty.
[[nodiscard]] std::string pci_advice(const std::string& address, const std::string& root = "");

/// One line that ends with what mends it; empty: nothing is known to be wrong.
/// address: with domain, in small letters.  hugepages: whether the device library has any.  root: has /sys
/// and /proc; tests have their own.
[[nodiscard]] std::string pci_trouble(
    const std::string& address, bool hugepages, const std::string& root = "");

}  // namespace fulmar::pmd_glue
