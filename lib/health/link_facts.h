/// Reads the state of a driver's sealed links from its counters, and finds their troubles, such as a refused
/// peer or an expiring certificate. The driver's member, `top` and `doctor` use it.
/// threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "health/trouble.h"
#include "layout/link_counters.h"

namespace fulmar::observe {
struct CounterView;
}

namespace fulmar::health {

/// Why an address has no link.
struct AddressRefusal {
    std::int32_t counter = 0;  ///< the id of the driver's counter, whose label has `line`
    std::string line{};
};

struct LinkFacts {
    layout::LinkMode mode = layout::LinkMode::kOff;
    std::string name{};
    std::string role{};
    std::int64_t links = 0;
    std::int64_t plain_packets = 0;
    std::int64_t last_plain_packet_ms = 0;
    std::int64_t expires_at = 0;  ///< units: seconds since 1970
    std::int64_t due_at = 0;      ///< It is 0 in an older driver.
    std::string peer_name{};      ///< of the peer that the next two describe
    std::int64_t peer_expires_at = 0;
    std::int64_t peer_due_at = 0;
    std::map<std::string, AddressRefusal> refused{};  ///< by `host:port`
    Troubles found{};                                 ///< the troubles that a single counter shows

    /// It ignores counters of other types.  units: ms since 1970
    void read(const observe::CounterView& counter, std::int64_t now_ms);
};

/// `member` is the id of the member on that driver, or empty. A member also sends to clients that may have
/// been denied on purpose, so its refused addresses are only notices.  units: ms since 1970
[[nodiscard]] Troubles troubles_of(const LinkFacts& of, std::int64_t now_ms, std::string_view member = {});

/// Returns nothing before `due_at`. If that is 0, it is 30 days before the end.  units: seconds since 1970
[[nodiscard]] std::optional<Trouble> expiry_trouble(
    std::int64_t expires_at, std::int64_t due_at, std::int64_t now);

/// Returns the text of a link counter's label.
[[nodiscard]] std::string_view link_text(std::string_view label);
/// Returns the address in the key of a kLinkRefusedAddress.
[[nodiscard]] std::string refused_address(const observe::CounterView& counter);

}  // namespace fulmar::health
