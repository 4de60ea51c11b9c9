// What the kernel says of hugepages and PCI devices, from folders like its own.
#include <filesystem>
#include <fstream>
#include <rte_version.h>
#include <string>
#include <unistd.h>

#include <doctest/doctest.h>

#include "pmd_glue/card_defaults.h"
#include "pmd_glue/hugepages.h"
#include "pmd_glue/pci_check.h"

using namespace fulmar;
namespace fs = std::filesystem;

namespace {

class Machine {
  public:
    Machine() { fs::create_directories(root_ / "sys/kernel/mm/hugepages"); }
    ~Machine() { fs::remove_all(root_); }
    Machine(const Machine&) = delete;
    Machine& operator=(const Machine&) = delete;

    void add_pages(int kilobytes, int total, int free, int reserved) {
        const fs::path pages =
            root_ / "sys/kernel/mm/hugepages" / ("hugepages-" + std::to_string(kilobytes) + "kB");
        fs::create_directories(pages);
        std::ofstream(pages / "nr_hugepages") << total;
        std::ofstream(pages / "free_hugepages") << free;
        std::ofstream(pages / "resv_hugepages") << reserved;
    }
    void add_device(const std::string& address, const std::string& driver, bool has_iommu) {
        const fs::path device = root_ / "sys/bus/pci/devices" / address;
        fs::create_directories(device);
        if (!driver.empty()) {
            fs::create_symlink("../../drivers/" + driver, device / "driver");
        }
        std::ofstream(device / "class") << "0x020000\n";
        std::ofstream(device / "numa_node") << "1\n";
        if (has_iommu) {
            fs::create_directories(device / "iommu_group");
        }
    }
    void add_ids(const std::string& address, const std::string& vendor, const std::string& device) {
        std::ofstream(root_ / "sys/bus/pci/devices" / address / "vendor") << vendor << '\n';
        std::ofstream(root_ / "sys/bus/pci/devices" / address / "device") << device << '\n';
    }
    void add_configuration(const std::string& address, const std::string& bytes) {
        std::ofstream(root_ / "sys/bus/pci/devices" / address / "config", std::ios::binary) << bytes;
    }
    /// below: folder of the device that has the interface.
    void add_default_route(
        const std::string& address, const std::string& interface, const std::string& below = "") {
        fs::create_directories(root_ / "sys/bus/pci/devices" / address / below / "net" / interface);
        fs::create_directories(root_ / "proc/net");
        std::ofstream(root_ / "proc/net/route") << "Iface\tDestination\tGateway\n"
                                                << interface << "\t00000000\t0100000A\n";
    }
    void add_route6(const std::string& address, const std::string& interface) {
        fs::create_directories(root_ / "sys/bus/pci/devices" / address / "net" / interface);
        const std::string none(32, '0');
        std::ofstream(root_ / "proc/net/ipv6_route")
            << none << " 00 " << none << " 00 fe80" << std::string(27, '0')
            << "1 00000400 00000001 00000000 00000003     " << interface << '\n';
    }
    void put_below(const std::string& address, const std::string& interface, const std::string& above) {
        fs::create_directories(root_ / "sys/bus/pci/devices" / address / "net" / interface);
        fs::create_directories(root_ / "sys/class/net" / interface / ("upper_" + above));
    }
    [[nodiscard]] std::string path() const { return root_; }

  private:
    fs::path root_ = fs::temp_directory_path() / ("fulmar-machine-" + std::to_string(::getpid()));
};

constexpr std::int64_t kNeeded = std::int64_t{64} << 20;

bool has(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("hugepages: pages that were promised to others are not free") {
    Machine machine;
    machine.add_pages(2048, 64, 64, 40);
    const auto pages = pmd_glue::hugepage_status(kNeeded, machine.path());
    CHECK_FALSE(pages.usable);
    CHECK(pages.reason == "24 of 64 hugepages of 2 MiB free, 32 needed: sudo scripts/hugepages 144m --apply");
}

TEST_CASE("hugepages: a machine with large ones alone has room") {
    Machine machine;
    machine.add_pages(2048, 0, 0, 0);
    machine.add_pages(1048576, 4, 3, 0);
    const auto pages = pmd_glue::hugepage_status(kNeeded, machine.path());
    CHECK(pages.usable);
    CHECK(pages.reason == "3 of 4 hugepages of 1 GiB free");
    const auto too_few = pmd_glue::hugepage_status(std::int64_t{4} << 30, machine.path());
    CHECK_FALSE(too_few.usable);
    CHECK(has(too_few.reason, "4 needed: sudo scripts/hugepages 5120m --page 1024m --apply"));
}

TEST_CASE("hugepages: where there are none, the usual ones are advised") {
    Machine machine;
    CHECK(has(pmd_glue::hugepage_status(kNeeded, machine.path()).reason, "offers no hugepages"));
    machine.add_pages(1048576, 0, 0, 0);
    machine.add_pages(2048, 0, 0, 0);
    CHECK(
        has(pmd_glue::hugepage_status(kNeeded, machine.path()).reason, "sudo scripts/hugepages 64m --apply"));
}

TEST_CASE("pci: network devices are listed with what the kernel knows of them") {
    Machine machine;
    CHECK(pmd_glue::pci_nics(machine.path()).empty());
    machine.add_device("0000:02:00.0", "", false);
    machine.add_device("0000:01:00.0", "ixgbe", true);
    machine.add_default_route("0000:01:00.0", "eth0");
    const auto nics = pmd_glue::pci_nics(machine.path());
    REQUIRE(nics.size() == 2);
    CHECK(nics[0].address == "0000:01:00.0");
    CHECK(nics[0].driver == "ixgbe");
    CHECK(nics[0].interface == "eth0");
    CHECK(nics[0].numa_node == 1);
    CHECK(nics[0].has_iommu);
    CHECK(nics[1].driver.empty());
    CHECK(nics[1].interface.empty());
    CHECK_FALSE(nics[1].has_iommu);
}

TEST_CASE("pci: what keeps a device from us is named with what mends it") {
    Machine machine;
    machine.add_device("0000:01:00.0", "ixgbe", true);
    machine.add_device("0000:01:00.1", "", true);
    machine.add_device("0000:01:00.2", "mlx5_core", false);
    machine.add_device("0000:01:00.3", "vfio-pci", true);
    machine.add_device("0000:01:00.4", "uio_pci_generic", false);
    const auto trouble = [&](const char* address) {
        return pmd_glue::pci_trouble(address, false, machine.path());
    };
    CHECK(has(trouble("0000:02:00.0"), "no PCI device 0000:02:00.0"));
    CHECK(has(trouble("0000:01:00.0"), "driver ixgbe has it: sudo scripts/nic bind 0000:01:00.0 --apply"));
    CHECK(has(trouble("0000:01:00.1"), "no driver has it"));
    CHECK(trouble("0000:01:00.2").empty());
    machine.add_default_route("0000:01:00.0", "eth0");
    CHECK(has(trouble("0000:01:00.0"), "default route goes through it (eth0): take another"));
    machine.add_device("0000:01:00.5", "virtio-pci", false);
    machine.add_default_route("0000:01:00.5", "eth5", "virtio0");
    CHECK(has(trouble("0000:01:00.5"), "default route goes through it (eth5): take another"));
    machine.add_device("0000:01:00.6", "ixgbe", true);
    machine.put_below("0000:01:00.6", "eth6", "eth5");
    CHECK(has(trouble("0000:01:00.6"), "default route goes through it (eth6): take another"));
    machine.add_route6("0000:01:00.7", "eth7");
    CHECK(has(trouble("0000:01:00.7"), "default route goes through it (eth7): take another"));
    CHECK(trouble("0000:01:00.3").empty());
    CHECK(has(trouble("0000:01:00.4"), "needs hugepages"));
    CHECK(pmd_glue::pci_trouble("0000:01:00.4", true, machine.path()).empty());
    machine.add_configuration("0000:01:00.4", std::string(64, '\0'));  // as of a virtual function
    CHECK(has(trouble("0000:01:00.4"), "interrupts on: sudo scripts/nic bind 0000:01:00.4 --apply"));
}

TEST_CASE("pci: a card that the kernel shares is not recommended if any of its ports has the default route") {
    Machine machine;
    machine.add_device("0000:01:00.0", "mlx4_core", false);
    machine.put_below("0000:01:00.0", "eth0", "bond0");
    CHECK(pmd_glue::pci_trouble("0000:01:00.0", true, machine.path()).empty());
    machine.add_default_route("0000:01:00.0", "eth1");
    CHECK(has(
        pmd_glue::pci_trouble("0000:01:00.0", true, machine.path()), "default route goes through it (eth1)"));
}

TEST_CASE("pci: igb_uio is advised for Amazon's cards only without an IOMMU") {
    Machine machine;
    for (const bool has_iommu : {false, true}) {
        const std::string address = has_iommu ? "0000:00:06.0" : "0000:00:07.0";
        machine.add_device(address, "vfio-pci", has_iommu);
        machine.add_ids(address, "0x1d0f", "0xec20");
        CHECK(has(pmd_glue::pci_advice(address, machine.path()), "igb_uio") != has_iommu);
    }
}

TEST_CASE("pci: each driver gets only its own default, and the user's arguments win") {
    Machine machine;
    const std::string address = "0000:3b:00.0";
    const auto last_word = [&](std::vector<std::string> words) {
        words.insert(words.begin(), "fulmar");
        (void)pmd_glue::add_card_defaults(words, {address}, machine.path());
        return words.back();
    };
    const auto put_in = [&](const char* driver, const char* vendor, const char* device) {
        fs::remove_all(machine.path() + "/sys/bus");
        machine.add_device(address, driver, true);
        machine.add_ids(address, vendor, device);
        return last_word({"-a", address}).substr(address.size());
    };
    CHECK(put_in("mlx4_core", "0x15b3", "0x1007") == "");
    CHECK(put_in("mlx5_core", "0x15b3", "0x1017") == ",txqs_min_inline=0");
    CHECK(put_in("vfio-pci", "0x8086", "0x1889") == "");  // iavf
    CHECK(put_in("vfio-pci", "0x8086", "0x1572") == "");  // i40e
    CHECK(put_in("igb_uio", "0x1d0f", "0xec20") ==
          (RTE_VERSION >= RTE_VERSION_NUM(24, 11, 0, 0) ? ",llq_policy=3" : ",large_llq_hdr=1"));
    CHECK(last_word({"-a", address + ",enable_llq=0"}) == address + ",enable_llq=0");
    CHECK(put_in("vfio-pci", "0x8086", "0x1592") == ",rx_low_latency=1");
    CHECK(last_word({"-a", address + ",rx_low_latency=0"}) == address + ",rx_low_latency=0");
    CHECK(last_word({"--allow=3B:00.0,rx_low_latency=0", "-a", address}) == address);
    CHECK(last_word({"-a3b:00.0,a=1"}) == "-a3b:00.0,a=1,rx_low_latency=1");
    CHECK(last_word({"-a", "0000:3b:00.1"}) == "0000:3b:00.1");
    std::vector<std::string> words{"fulmar", "-a", address + ",a=1"};
    CHECK(pmd_glue::add_card_defaults(words, {address + ",a=1"}, machine.path()) ==
          "; 0000:3b:00.0 gets rx_low_latency=1");
}
