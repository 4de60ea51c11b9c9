/// What a member grants a tenant: its names, its sessions and the shape of its streams (lib/decisions/0138).
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/history.h"
#include "config/channel_uri.h"

namespace fulmar::cluster {

struct MemberOptions;

inline constexpr std::size_t kTenantSessionsMax = 128;
/// The order never frees a name, so this counts all that a tenant has ever opened.
inline constexpr std::size_t kTenantNamesMax = 256;
inline constexpr std::int32_t kTenantEgressTermMax = 1024 * 1024;

/// A member that takes plain packets from anybody cannot confine a tenant.
[[nodiscard]] bool admits_tenants(const MemberOptions& options);

/// The driver `acme.tenant.prod` has the names that begin with `acme.`.
[[nodiscard]] bool is_tenants_name(std::string_view tenant, std::string_view name);
/// Returns the one-line refusal of any other name.
[[nodiscard]] std::string explain_tenant_names(std::string_view tenant);

/// Returns the tenant that has opened a session with this logged response channel, or an empty text. All
/// members get the same result.
[[nodiscard]] std::string logged_tenant(std::string_view channel);
/// Returns `acme` for the mark of `acme.tenant.prod`, and an empty text for a login.
[[nodiscard]] std::string_view tenant_label(std::span<const std::byte> holder);
/// Returns what the order stores as the principal of a name that a session opens. That is a mark of the
/// tenant, or the login's principal if `tenant` is empty.
[[nodiscard]] std::vector<std::byte> name_holder(
    std::string_view tenant, std::span<const std::byte> principal);
[[nodiscard]] bool is_tenant_mark(std::span<const std::byte> holder);
/// Returns whether this tenant is the only one that has ever opened the name with that holder.
[[nodiscard]] bool is_mark_of(std::string_view tenant, std::span<const std::byte> holder);
/// A tenant may open only a name with its own mark, even after a halt. Others may open a marked name only
/// after a halt, which removes the mark for good. Both spans come from name_holder().
[[nodiscard]] bool marks_allow_opening(
    std::span<const std::byte> holder, bool is_halted, std::span<const std::byte> opener);

/// Returns the longest term of a tenant's stream to a member. It takes the log's longest message.
[[nodiscard]] std::int32_t tenant_ingress_term_max(const MemberOptions& options);
/// Removes all parameters of a tenant's response channel but those that its answers need, and shortens its
/// terms to the limit.
void confine_tenant_channel(config::ChannelUri& channel);

// These two return a one-line refusal, or an empty text.
[[nodiscard]] std::string check_tenant_channel(std::string_view asked);
/// sessions: how many the tenant has already.
[[nodiscard]] std::string check_tenant_session(
    const MemberOptions& options, const std::string& tenant, std::size_t sessions);

}  // namespace fulmar::cluster
