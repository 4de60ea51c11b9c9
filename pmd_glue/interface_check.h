/// What the kernel says about a network interface that a packet-tap device wants to use.
/// threads: any; opens a socket for each question, so never on a data path.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "fulmar/result.h"

namespace fulmar::pmd_glue {

struct InterfaceInfo {
    std::int32_t mtu = 0;  ///< units: bytes of IP packet
    bool up = false;       ///< administratively up and with carrier
    std::int32_t receive_queues = 1;
    std::int32_t transmit_queues = 1;
    std::string_view queue_option = "combined";  ///< by which `ethtool -L` sets their number
    std::string addresses;  ///< IPv4 and routable IPv6 addresses, comma separated; empty is what a port needs
    std::string master;     ///< the bond or bridge of the kernel that it belongs to; empty: none
};

/// errors: kGeneric when there is no such interface in this network namespace.
[[nodiscard]] Result<InterfaceInfo> inspect_interface(const std::string& name);

/// Refuses an interface that has an address (the kernel would answer for us) or is out of our
/// reach; each with the command that mends it.
[[nodiscard]] Result<InterfaceInfo> check_tap_interface(const std::string& name);

/// Tries to open a raw socket, which may take milliseconds.
[[nodiscard]] bool may_use_raw_packets();

/// Whether an interface of this network namespace has the IPv4 address, given in host byte order.
[[nodiscard]] bool kernel_has_address(std::uint32_t ip);

/// Returns the interface's MTU, or 0 if no interface has this index.  units: bytes
[[nodiscard]] std::int32_t interface_mtu(unsigned index);

/// Whether this network namespace has an interface in the VLAN directly on the named one.
[[nodiscard]] bool kernel_has_vlan(const std::string& name, std::uint16_t vlan);

/// Watches one interface, by ioctls on an own socket.
class CarrierProbe {
  public:
    CarrierProbe() = default;
    ~CarrierProbe();
    CarrierProbe(const CarrierProbe&) = delete;
    CarrierProbe& operator=(const CarrierProbe&) = delete;

    void open(const std::string& interface_name);
    [[nodiscard]] bool active() const { return fd_ >= 0; }
    [[nodiscard]] bool up() const;
    /// The interface was deleted. That stays true when another one gets its name, until follow() is called.
    [[nodiscard]] bool is_gone() const;
    /// Of the interface that has the name now; 0: there is none.
    [[nodiscard]] int current_index() const;
    void follow(int index) { index_ = index; }

  private:
    int fd_ = -1;
    std::string name_;
    mutable std::atomic<int> index_{0};  ///< 0: it is gone
};

}  // namespace fulmar::pmd_glue
