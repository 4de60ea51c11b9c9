/// The host's network interfaces, by address.
/// threads: any; an Interfaces has one owner.
#pragma once

#include <ifaddrs.h>
#include <memory>
#include <string>

#include "fulmar/result.h"
#include "port/resolver.h"

namespace fulmar::drivers {

enum class AddressState : std::uint8_t { kUnknown, kUnlisted, kDown, kUp };

/// The interfaces as they were when the object was made.
class Interfaces {
  public:
    Interfaces();
    /// False if the kernel could not be asked, as when the process has no descriptor left.
    [[nodiscard]] bool is_known() const { return list_ != nullptr; }

    /// The address of the interface that is up and fits best: of several, one that carries multicast and has
    /// the longest prefix; the loopback interface where no other fits.
    /// errors: kInvalidChannel naming what was looked for.
    [[nodiscard]] Result<port::IpAddress> find(const port::InterfaceQuery& query) const;
    /// Says whether an interface has the address, and whether that one is up and has a link.
    [[nodiscard]] AddressState state_of(const port::IpAddress& address) const;
    /// Returns the name of the interface that has the address, or an empty text.
    [[nodiscard]] std::string name_of(const port::IpAddress& address) const;
    /// Returns the kernel's number of the interface that has the address, or 0.
    [[nodiscard]] unsigned index_of(const port::IpAddress& address) const;
    /// Returns the MTU of the interface that has the address, or 0.
    [[nodiscard]] int mtu_of(const port::IpAddress& address) const;

  private:
    std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> list_;
};

/// Whether the interface of this number ends on real devices or in this machine's own sockets. A pair of
/// virtual interfaces does not.
[[nodiscard]] bool is_device_or_loopback(int index);

[[nodiscard]] inline Result<port::IpAddress> find_interface(const port::InterfaceQuery& query) {
    return Interfaces().find(query);
}
[[nodiscard]] inline unsigned interface_index(const port::IpAddress& address) {
    return Interfaces().index_of(address);
}

}  // namespace fulmar::drivers
