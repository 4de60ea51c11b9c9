/// The layout of a login's ticket: a signature, a mark, the login's feed pass, and its principal. A client
/// reads only the pass, which it shows to the feeds as its `gtag` (lib/decisions/0173).
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "base/bytes.h"

namespace fulmar::cluster {

inline constexpr std::size_t kTicketMarkAt = 16;
inline constexpr std::size_t kTicketPassAt = kTicketMarkAt + 1;
inline constexpr std::size_t kTicketPrincipalAt = kTicketPassAt + sizeof(std::int64_t);
/// The tickets of 0.5.0 have the mark 0 or 1, and no pass.
inline constexpr std::byte kTicketMark{2};

/// Returns 0 if the ticket has no pass.
[[nodiscard]] inline std::int64_t feed_pass_in(std::span<const std::byte> ticket) {
    return ticket.size() >= kTicketPrincipalAt && ticket[kTicketMarkAt] == kTicketMark
               ? base::load_le<std::int64_t>(ticket.data(), kTicketPassAt)
               : 0;
}

}  // namespace fulmar::cluster
