/// The identity and role of the driver at the other end of an encrypted link. The identity comes from its
/// certificate, and the role from the `roles` file.
/// threads: plain values, with no shared state.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace fulmar {

/// A peer's permissions. Gateways and operators also have a reader's. Members have all permissions. A tenant
/// may only run gateways under its own names, and read their inboxes.
enum class LinkRole : std::uint8_t {
    kReader = 1,  ///< may read streams
    kGateway,     ///< may also write into a sequencer
    kOperator,    ///< may also use operators' commands
    kMember,      ///< may do everything
    kTenant       ///< may only run its own gateways
};

/// All roles.
inline constexpr std::array kLinkRoles{
    LinkRole::kReader, LinkRole::kGateway, LinkRole::kOperator, LinkRole::kMember, LinkRole::kTenant};

/// Returns a role's name in the `roles` file.
[[nodiscard]] constexpr std::string_view link_role_name(LinkRole role) {
    switch (role) {
        case LinkRole::kReader: return "reader";
        case LinkRole::kGateway: return "gateway";
        case LinkRole::kOperator: return "operator";
        case LinkRole::kMember: return "member";
        case LinkRole::kTenant: return "tenant";
    }
    return {};
}

/// Returns the role of this name, if there is one.
[[nodiscard]] constexpr std::optional<LinkRole> find_link_role(std::string_view name) {
    for (const LinkRole role : kLinkRoles) {
        if (link_role_name(role) == name) {
            return role;
        }
    }
    return std::nullopt;
}

/// The driver at the other end of a link. Image::peer() returns it.
struct LinkPeer {
    std::string name;                   ///< the DNS name in its certificate, in lower case
    LinkRole role = LinkRole::kReader;  ///< what the peer may do

    auto operator<=>(const LinkPeer&) const = default;

    /// Returns whether the peer has all permissions of the role `needed`.
    [[nodiscard]] bool acts_as(LinkRole needed) const {
        return role == needed || role == LinkRole::kMember ||
               (needed == LinkRole::kReader && role != LinkRole::kTenant);
    }
};

}  // namespace fulmar
