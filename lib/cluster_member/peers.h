/// What a member permits the driver that a request comes from, and where it answers (lib/decisions/0117).
///
/// A `peer` is that of the request's image. It is null for a program on the member's own driver, and for
/// plain packets. Those have no role, and only logins limit them.
/// threads: functions of their arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "fulmar/link_peer.h"

namespace fulmar::cluster {

struct MemberOptions;

/// What a reader may not do.
enum class Right : std::uint8_t { kSession, kWrite, kReplica, kStoreSnapshot, kCommand, kRetireBackup };

[[nodiscard]] inline bool has_right(const LinkPeer* peer, Right right) {
    const bool is_operators = right == Right::kCommand || right == Right::kRetireBackup;
    return peer == nullptr || peer->acts_as(is_operators ? LinkRole::kOperator : LinkRole::kGateway) ||
           (right == Right::kSession && peer->acts_as(LinkRole::kOperator));
}
/// Returns the line for a peer that lacks the right.
[[nodiscard]] std::string explain_role(const LinkPeer& peer, Right right);

[[nodiscard]] inline std::string_view peer_name(const LinkPeer* peer) {
    return peer != nullptr ? std::string_view(peer->name) : std::string_view();
}
/// Returns whether `peer` may use what was opened by `owner`, which is a peer_name().
[[nodiscard]] bool is_owner(const MemberOptions& options, std::string_view owner, const LinkPeer& peer);

// These two return the text to append to a channel. It is empty on a driver without sealed links.
[[nodiscard]] std::string role_parameter(const MemberOptions& options, LinkRole role);
[[nodiscard]] std::string owner_parameter(const MemberOptions& options, std::string_view owner);

/// Returns a client's response channel as the log is to have it: its only `peer=` is the name of `peer`.
/// Returns nothing if the channel cannot lead to that peer.
[[nodiscard]] std::optional<std::string> logged_channel(std::string_view asked, const LinkPeer* peer);

struct SessionWay {
    std::string owner;
    std::string channel;  ///< for this member's driver
};
[[nodiscard]] SessionWay session_way(const MemberOptions& options, const std::string& logged);

}  // namespace fulmar::cluster
