/// Decides who gets a member's feed (lib/decisions/0173).
/// threads: the sender calls it for each status message that reaches a feed's address.
#pragma once

#include <cstdint>
#include <functional>

#include "port/endpoint.h"

namespace fulmar::agent {

/// pass: the receiver's `gtag`, or 0.  is_reading: The feed already goes to that address.
using FeedGate = std::function<bool(std::int64_t pass, const port::Endpoint& source, bool is_reading)>;

}  // namespace fulmar::agent
