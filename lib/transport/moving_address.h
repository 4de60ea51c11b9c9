/// The rule by which a sender follows a receiver to another address, as when a NAT mapping changes.
/// threads: a pure function.
#pragma once

#include "fulmar/time.h"
#include "port/endpoint.h"

namespace fulmar::transport {

/// A receiver sends five status messages in this time.
inline constexpr Duration kReceiverMoveSilence = seconds(1);

/// The receiver was last heard from `address` at `heard`, and now speaks from `source`. It moves only if the
/// old address has fallen silent, so neither a second path nor a stray packet takes its stream away.
inline void follow_receiver(
    Instant now, const port::Endpoint& source, port::Endpoint& address, Instant& heard) {
    if (source == address || now - heard > kReceiverMoveSilence) {
        address = source;
        heard = now;
    }
}

}  // namespace fulmar::transport
