#include "cluster_member/peers.h"

#include "cluster_member/options.h"
#include "cluster_member/sealing.h"
#include "cluster_member/tenants.h"
#include "config/aliases.h"
#include "config/channel_uri.h"
#include "layout/link_counters.h"
#include "port/peer_rule.h"

namespace fulmar::cluster {
namespace {

/// This key of a logged channel tells later leaders that the session is a tenant's.
constexpr std::string_view kPeerRoleKey = "peer-role";
/// This key tells later leaders that an outside authenticator has given the principal, so it has no role.
constexpr std::string_view kOutsideKey = "outside-login";

std::string_view right_text(Right right) {
    switch (right) {
        case Right::kRead: return "do more than run its own gateways: use the secure-dir of another role";
        case Right::kSession:
            return "open a session: use the secure-dir of a gateway, or of an operator to query";
        case Right::kWrite: return "write: use the secure-dir of a gateway";
        case Right::kReplica: return "run a replica: use the secure-dir of a gateway";
        case Right::kStoreSnapshot: return "store a snapshot: use the secure-dir of a gateway";
        case Right::kCommand: return "give commands: use the secure-dir of an operator";
        case Right::kRetireBackup: return "retire a backup: use the secure-dir of an operator";
    }
    return {};
}

/// Once links are required, only programs on members' drivers can have asked without a name.
LinkRole nameless_role(const MemberOptions& options) {
    return requires_sealing(options) ? LinkRole::kMember : LinkRole::kReader;
}

std::string_view rule_for_owner(const MemberOptions& options, std::string_view owner) {
    return owner.empty() ? link_role_name(nameless_role(options)) : owner;
}

std::string peer_parameter(const MemberOptions& options, std::string_view rule) {
    return options.link_mode == layout::LinkMode::kOff ? "" : "|peer=" + std::string(rule);
}

}  // namespace

std::string explain_role(const LinkPeer& peer, Right right) {
    return peer.name + " has the role " + std::string(link_role_name(peer.role)) + ", which may not " +
           std::string(right_text(right)) + ", or change its role in the members' file `roles`";
}

bool is_owner(const MemberOptions& options, std::string_view owner, const LinkPeer& peer) {
    return owner.empty() ? peer.acts_as(nameless_role(options)) : peer.name == owner;
}

std::string role_parameter(const MemberOptions& options, LinkRole role) {
    return peer_parameter(options, link_role_name(role));
}

std::string owner_parameter(const MemberOptions& options, std::string_view owner) {
    return peer_parameter(options, rule_for_owner(options, owner));
}

/// The driver takes the term length as the limit for tenants' streams.
std::string ingress_parameters(const MemberOptions& options) {
    return peer_parameter(options,
        std::string(port::kEveryPeer) + "|term-length=" + std::to_string(tenant_ingress_term_max(options)));
}

std::optional<std::string> logged_channel(std::string_view asked, const LinkPeer* peer, bool is_outside) {
    auto channel = config::ChannelUri::parse(asked);
    if (!channel) {
        return std::nullopt;
    }
    const bool is_changed = is_outside || channel->find(kOutsideKey) || channel->find("peer");
    channel->erase(kOutsideKey);
    if (is_outside) {
        channel->set(kOutsideKey, "true");
    }
    if (peer == nullptr) {
        channel->erase("peer");
        return is_changed ? channel->text() : std::string(asked);
    }
    if (channel->media() != config::Media::kUdp && !peer->acts_as(LinkRole::kMember)) {
        return std::nullopt;
    }
    // Tags name the channels and streams of others on the member's driver.
    if (channel->find("session-id").value_or("").starts_with("tag:")) {
        channel->erase("session-id");
    }
    channel->erase("tags");
    channel->erase("ats");
    channel->erase(kPeerRoleKey);
    if (is_tenant(peer)) {
        confine_tenant_channel(*channel);
        channel->set(kPeerRoleKey, link_role_name(peer->role));
    }
    channel->set("peer", peer->name);
    return channel->text();
}

std::string logged_tenant(std::string_view channel) {
    const auto uri = config::ChannelUri::parse(channel);
    if (!uri || uri->find(kPeerRoleKey) != link_role_name(LinkRole::kTenant)) {
        return {};
    }
    const std::string_view named = uri->find("peer").value_or("");
    return std::string(port::is_peer_name(named) ? named : "");
}

SessionWay session_way(const MemberOptions& options, const std::string& logged) {
    const bool is_plain = options.link_mode == layout::LinkMode::kOff;
    if (is_plain && options.answer_mtu == 0 && logged.find("peer=") == std::string::npos &&
        logged.find(kOutsideKey) == std::string::npos) {
        return {.channel = logged};
    }
    auto channel = config::ChannelUri::parse(logged);
    if (!channel) {
        return {.channel = logged};
    }
    if (options.answer_mtu != 0 && channel->find("alias") == config::kIdleAlias && !channel->find("mtu")) {
        channel->set("mtu", std::to_string(options.answer_mtu));
    }
    // A leader of an older version logs whatever the client has written.
    const std::string_view named = channel->find("peer").value_or("");
    const std::string owner(port::is_peer_name(named) ? named : "");
    const bool is_outside = channel->find(kOutsideKey).has_value();
    channel->erase(kOutsideKey);
    channel->erase(kPeerRoleKey);
    if (is_plain || channel->find("ats") == "false") {
        channel->erase("peer");
    } else {
        channel->set("peer", rule_for_owner(options, owner));
    }
    return {owner, channel->text(), !logged_tenant(logged).empty(), is_outside};
}

}  // namespace fulmar::cluster
