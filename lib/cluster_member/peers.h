/// Decides what a request may do, by the role in the certificate of the media driver that sent it
/// (lib/decisions/0117). It also restricts the channels on which the member answers that driver.
///
/// Each `peer` argument identifies the sending driver. It is null for a program on the member's own driver,
/// and for unencrypted packets. Such requests have no role, so only logins restrict them.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "fulmar/link_peer.h"

namespace fulmar::cluster {

struct MemberOptions;

/// A reader has only kRead. A tenant has only kSession, and a layer lists what else it takes from one.
enum class Right : std::uint8_t {
    kRead,
    kSession,
    kWrite,
    kReplica,
    kStoreSnapshot,
    kCommand,
    kRetireBackup
};

[[nodiscard]] inline bool is_tenant(const LinkPeer* peer) {
    return peer != nullptr && peer->role == LinkRole::kTenant;
}

[[nodiscard]] inline bool has_right(const LinkPeer* peer, Right right) {
    const bool is_operators = right == Right::kCommand || right == Right::kRetireBackup;
    return peer == nullptr || peer->acts_as(is_operators ? LinkRole::kOperator : LinkRole::kGateway) ||
           (right == Right::kSession && (peer->acts_as(LinkRole::kOperator) || is_tenant(peer))) ||
           (right == Right::kRead && peer->acts_as(LinkRole::kReader));
}
/// Returns the one-line refusal for a peer that lacks `right`.
[[nodiscard]] std::string explain_role(const LinkPeer& peer, Right right);

[[nodiscard]] inline std::string_view peer_name(const LinkPeer* peer) {
    return peer != nullptr ? std::string_view(peer->name) : std::string_view();
}
/// Returns whether `peer` may use a session that was opened by `owner`. `owner` is a result of peer_name().
[[nodiscard]] bool is_owner(const MemberOptions& options, std::string_view owner, const LinkPeer& peer);

// These two functions return the `|peer=...` parameter that restricts a channel to a role or to a session's
// owner. It is empty on a driver without encrypted links.
[[nodiscard]] std::string role_parameter(const MemberOptions& options, LinkRole role);
[[nodiscard]] std::string owner_parameter(const MemberOptions& options, std::string_view owner);
/// Returns the parameters of the address at which clients reach a member, tenants included.
[[nodiscard]] std::string ingress_parameters(const MemberOptions& options);

/// Returns a client's response channel in the form that is logged: any `peer=` parameter is replaced by the
/// name of `peer`, and a tenant's is marked as such. Returns nothing if the channel is invalid or cannot lead
/// to that peer.  is_outside: An OutsideAuthenticator decides about the session, which is marked too.
[[nodiscard]] std::optional<std::string> logged_channel(
    std::string_view asked, const LinkPeer* peer, bool is_outside = false);

struct SessionWay {
    std::string owner;
    std::string channel;  ///< the response channel to use on this member's driver
    bool is_tenant = false;
    bool is_outside = false;
};
[[nodiscard]] SessionWay session_way(const MemberOptions& options, const std::string& logged);

}  // namespace fulmar::cluster
