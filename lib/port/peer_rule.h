/// Who may be at the other end of a channel: its `peer=`.
/// threads: values.
#pragma once

#include <string>
#include <string_view>

#include "fulmar/link_peer.h"

namespace fulmar::port {

/// Returns whether the text is a DNS name in lower case. A role's word is no name.
[[nodiscard]] bool is_peer_name(std::string_view text);
/// A pattern is such a name in which `*` may stand for any characters but a dot.
[[nodiscard]] bool is_peer_pattern(std::string_view text);
[[nodiscard]] bool matches_peer_pattern(std::string_view pattern, std::string_view name);

/// The rule that admits everybody with a role, also tenants.
inline constexpr std::string_view kEveryPeer = "**";
/// The rule that admits gateways, operators and members. A subscription has it unless something names
/// another.
inline constexpr std::string_view kNoReader = "!reader";

struct PeerRule {
    /// A role, a pattern, kEveryPeer or kNoReader. Every role but a tenant acts as a reader.
    std::string text = "reader";

    bool operator==(const PeerRule&) const = default;

    [[nodiscard]] static bool is_valid(std::string_view text) {
        return find_link_role(text) || text == kNoReader || is_peer_pattern(text);
    }
    [[nodiscard]] bool admits(const LinkPeer& peer) const {
        if (text == kNoReader) {
            return peer.role != LinkRole::kReader && peer.acts_as(LinkRole::kReader);
        }
        const auto role = find_link_role(text);
        return role ? peer.acts_as(*role) : text == kEveryPeer || matches_peer_pattern(text, peer.name);
    }
};

/// What a port with sealed links must know of a binding. Other ports ignore it.
struct LinkRequest {
    PeerRule peer;
    /// The channel names the addresses of its other ends, and hears nobody else. If not, it answers whoever
    /// has reached it.
    bool dials = false;
    bool is_plain = false;  ///< the channel has `ats=false`

    bool operator==(const LinkRequest&) const = default;
};

}  // namespace fulmar::port
