/// The host's network interfaces, by address.
/// threads: any.
#pragma once

#include "fulmar/result.h"
#include "port/resolver.h"

namespace fulmar::drivers {

/// The address of the interface that is up and fits best: of several, one that carries multicast and has
/// the longest prefix; the loopback interface where no other fits.
/// errors: kInvalidChannel naming what was looked for.
[[nodiscard]] Result<port::IpAddress> find_interface(const port::InterfaceQuery& query);
/// The kernel's number of the interface that has the address; 0: none has.
[[nodiscard]] unsigned interface_index(const port::IpAddress& address);
/// Whether what is sent from this address leaves the machine by real devices, and not by a pair of virtual
/// interfaces or a bridge. The any-address means all interfaces that are up.
[[nodiscard]] bool leaves_by_device(const port::IpAddress& local);

enum class AddressState : std::uint8_t { kUnknown, kUnlisted, kDown, kUp };
/// Says whether an interface has the address, and whether that one is up and has a link.
[[nodiscard]] AddressState address_state(const port::IpAddress& address);

}  // namespace fulmar::drivers
