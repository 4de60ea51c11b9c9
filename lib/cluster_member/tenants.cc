#include "cluster_member/tenants.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "base/plant.h"
#include "base/units.h"
#include "cluster_member/options.h"
#include "config/aliases.h"
#include "config/channel_params.h"
#include "layout/link_counters.h"

namespace fulmar::cluster {
namespace {

/// Other parameters could bind the member's ports, or join its other streams.
constexpr std::array<std::string_view, 7> kTenantChannelKeys{
    "alias", "endpoint", "gtag", "session-id", "term-length", "mtu", "sparse"};

std::string_view first_label(std::string_view name) {
    return name.substr(0, name.find('.'));
}

std::optional<std::int32_t> term_length_in(std::string_view channel) {
    const auto params = config::parse_channel(channel);
    return params ? params->term_length : std::nullopt;
}

/// The tenant's name follows it. No login's principal has a colon.
constexpr std::string_view kTenantMarkStart = ":tenant:";

std::string_view holder_text(std::span<const std::byte> holder) {
    return {reinterpret_cast<const char*>(holder.data()), holder.size()};
}

}  // namespace

bool is_tenants_name(std::string_view tenant, std::string_view name) {
    const std::string_view label = first_label(name);
    return (label.size() < name.size() && label == first_label(tenant)) || FULMAR_PLANTED(kTenantTakesName);
}

std::string explain_tenant_names(std::string_view tenant) {
    return std::string(tenant) +
           " is a tenant, and may use only its own gateways: choose a name that begins with '" +
           std::string(first_label(tenant)) + ".'";
}

std::vector<std::byte> name_holder(std::string_view tenant, std::span<const std::byte> principal) {
    const std::string mark = std::string(kTenantMarkStart).append(tenant);
    const std::span<const std::byte> holder = tenant.empty() ? principal : std::as_bytes(std::span(mark));
    return {holder.begin(), holder.end()};
}

bool is_tenant_mark(std::span<const std::byte> holder) {
    return holder_text(holder).starts_with(kTenantMarkStart);
}

std::string_view tenant_label(std::span<const std::byte> holder) {
    return is_tenant_mark(holder) ? first_label(holder_text(holder).substr(kTenantMarkStart.size())) : "";
}

bool is_mark_of(std::string_view tenant, std::span<const std::byte> holder) {
    return is_tenant_mark(holder) && holder_text(holder).substr(kTenantMarkStart.size()) == tenant;
}

bool marks_allow_opening(
    std::span<const std::byte> holder, bool is_halted, std::span<const std::byte> opener) {
    return is_tenant_mark(opener) ? std::ranges::equal(holder, opener) : is_halted || !is_tenant_mark(holder);
}

std::int32_t tenant_ingress_term_max(const MemberOptions& options) {
    return std::max(options.log_term_length, kTenantEgressTermMax);
}

void confine_tenant_channel(config::ChannelUri& channel) {
    for (const config::UriParam& param : std::vector(channel.params())) {
        if (std::ranges::count(kTenantChannelKeys, param.key) == 0 || param.value == config::kServiceAlias) {
            channel.erase(param.key);
        }
    }
    if (term_length_in(channel.text()).value_or(INT32_MAX) > kTenantEgressTermMax) {
        channel.set("term-length", std::to_string(kTenantEgressTermMax));
    }
}

std::string check_tenant_channel(std::string_view asked) {
    return term_length_in(asked).value_or(0) <= kTenantEgressTermMax
               ? ""
               : "a tenant's response channel may have terms of at most " +
                     base::size_text(kTenantEgressTermMax) + ": shorten its term-length, or leave that out";
}

bool admits_tenants(const MemberOptions& options) {
    return options.link_mode == layout::LinkMode::kRequire;
}

std::string check_tenant_session(
    const MemberOptions& options, const std::string& tenant, std::size_t sessions) {
    if (!admits_tenants(options)) {
        return tenant + " is a tenant, and member " + std::to_string(options.id) +
               " still takes plain packets from anybody: set `secure = \"require\"` on all members";
    }
    if (sessions >= kTenantSessionsMax) {
        return tenant + " has " + std::to_string(kTenantSessionsMax) +
               " sessions, which is a tenant's limit: close one of its gateways";
    }
    return {};
}

}  // namespace fulmar::cluster
