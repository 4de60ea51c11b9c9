/// What a member grants a tenant: its names, its sessions and the shape of its streams (lib/decisions/0138).
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/history.h"
#include "config/channel_uri.h"

namespace fulmar::cluster {

struct MemberOptions;

inline constexpr std::size_t kTenantSessionsMax = 128;
/// The order never frees a name, so this counts all that a tenant has ever opened.
inline constexpr std::size_t kTenantNamesMax = 256;
inline constexpr std::int32_t kTenantEgressTermMax = 1024 * 1024;

/// The driver `acme.tenant.prod` has the names that begin with `acme.`.
[[nodiscard]] bool is_tenants_name(std::string_view tenant, std::string_view name);
/// Returns the one-line refusal of any other name.
[[nodiscard]] std::string explain_tenant_names(std::string_view tenant);

/// Returns the longest term of a tenant's stream to a member. It takes the log's longest message.
[[nodiscard]] std::int32_t tenant_ingress_term_max(const MemberOptions& options);
/// Removes all parameters of a tenant's response channel but those that its answers need, and shortens its
/// terms to the limit.
void confine_tenant_channel(config::ChannelUri& channel);

// These two return a one-line refusal, or an empty text.
[[nodiscard]] std::string check_tenant_channel(std::string_view asked);
/// sessions: how many the tenant has already.
[[nodiscard]] std::string check_tenant_session(
    const MemberOptions& options, Level level, const std::string& tenant, std::size_t sessions);

}  // namespace fulmar::cluster
