/// Checks a channel's `peer=` and `ats=` against the driver's settings.
/// threads: the conductor.
#pragma once

#include "agent/channel_endpoint.h"
#include "agent/conductor_services.h"
#include "agent/pending_add.h"

namespace fulmar::agent {

/// Sets `add.link` from the channel and the settings.
/// errors: kNotSupported or kInvalidChannel if the channel asks for what the driver does not give.
[[nodiscard]] Status choose_link(const ConductorServices& services, PendingAdd& add);

/// errors: kInvalidChannel for a multicast group on a driver with sealed links, unless the channel is plain.
[[nodiscard]] Status check_multicast_link(const ConductorServices& services, const PendingAdd& add);

/// Returns whether the channel's packets may pass through the endpoint's bindings.
[[nodiscard]] bool has_link_of(const ChannelEndpoint& endpoint, const PendingAdd& add);
/// errors: kInvalidChannel unless it has.
[[nodiscard]] Status check_shared_link(const ChannelEndpoint& endpoint, const PendingAdd& add);

/// A destination takes what it does not say from its endpoint. Only a subscription's may name another peer.
/// errors: kInvalidChannel.
[[nodiscard]] Status inherit_link(const ChannelEndpoint& endpoint, PendingAdd& add);

}  // namespace fulmar::agent
