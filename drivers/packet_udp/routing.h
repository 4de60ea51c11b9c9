/// Asks the kernel about its routes and neighbours over netlink, which needs no privilege.
/// threads: one owner.  errors: without netlink nothing changes, and every neighbour counts as resolved.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "drivers/packet_udp/socket.h"
#include "fulmar/time.h"
#include "port/endpoint.h"

namespace fulmar::drivers {

/// The machine on a link that gets a destination's packets: the destination itself, or a router.
struct NextHop {
    port::IpAddress ip;
    int interface = 0;

    auto operator<=>(const NextHop&) const = default;
};

enum class Resolution : std::uint8_t {
    kResolved,  ///< or not in the kernel's table
    kAsking,    ///< Packets wait for an answer to ARP or to neighbour discovery.
    kFailed,    ///< The kernel has dropped them, and the next packet makes it ask again.
};

class Routing {
  public:
    /// The table of neighbours is read at most this often.
    static constexpr Duration kReadInterval = milliseconds(10);
    using Unresolved = std::map<NextHop, Resolution>;

    Routing();

    /// Returns whether an interface, an address or a route has changed since the last call. `on_link`
    /// hears each state that an interface has had meanwhile.
    [[nodiscard]] bool has_changed(const std::function<void(int interface, bool is_up)>& on_link = {}) const;
    [[nodiscard]] const Unresolved& unresolved(Instant now);
    /// `source` may be the any-address.
    [[nodiscard]] static NextHop next_hop(const port::IpAddress& source, const port::IpAddress& destination);

  private:
    KernelSocket changes_;
    Unresolved unresolved_;
    Instant next_read_;
};

}  // namespace fulmar::drivers
