#include "sequencer/leader/gateway_limits.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "base/plant.h"
#include "cluster_member/tenants.h"

namespace fulmar::sequencer {
namespace {

/// A limit that was not used allows a burst of so much time.
constexpr Duration kSavedMax = milliseconds(100);
constexpr std::int64_t kTurnsInSecond = 100;
constexpr std::int64_t kRefusalsInSecond = 1'000;

/// Returns the names that cover a gateway, the most exact one first. Some may be empty.
std::array<std::string_view, 3> names_covering(const SourceState& gateway) {
    const std::string_view name = gateway.name;
    const std::size_t dash = name.find_last_not_of("0123456789");
    const bool is_shared = dash < name.size() - 1 && name[dash] == '-' && !FULMAR_PLANTED(kLimitPerGateway);
    return {name, name.substr(0, is_shared ? dash : 0), cluster::tenant_label(gateway.principal)};
}

}  // namespace

bool GatewayLimits::covers(std::string_view name, const SourceState& source) {
    return source.kind == SourceKind::kGateway && !name.empty() &&
           std::ranges::count(names_covering(source), name) > 0;
}

GatewayLimits::Allowance GatewayLimits::allowance(
    const Claims& claims, const SourceState& gateway, SourceId to, std::int64_t count, Instant now) {
    if (std::exchange(changes_, claims.changes()) != claims.changes() && rates_ != claims.limits()) {
        rates_ = claims.limits();
        limits_.clear();
        shares_.clear();
    }
    shares_.resize(applied_.sources().size() + 1);
    Share& share = shares_[gateway.id];
    if (share.epoch != gateway.epoch || share.to != to) {
        Limit* const found = search(gateway, to);
        share = {gateway.epoch, to, found, found == share.limit ? share.booked : 0, share.due};
    }
    if (share.limit == nullptr) {
        return {count};
    }
    Limit& limit = *share.limit;
    if (share.booked <= 0) {
        share.booked = std::min(count, 1 + limit.rate / kTurnsInSecond);
        share.due = std::max(limit.booked_until, now - kSavedMax);
        limit.booked_until =
            share.due + seconds(share.booked) / (limit.rate > 0 ? limit.rate : kRefusalsInSecond);
    }
    if (now < share.due || limit.rate == 0) {
        limit.reached_until = now + seconds(2);
    }
    return now < share.due ? Allowance{} : Allowance{std::min(count, share.booked), limit.rate == 0};
}

bool GatewayLimits::is_reached(const Claims::Limits::key_type& names, Instant now) const {
    const auto found = limits_.find(names);
    return found != limits_.end() && now < found->second.reached_until;
}

/// A message to everybody reaches each application, so the lowest of the name's limits holds for it.
GatewayLimits::Limit* GatewayLimits::search(const SourceState& gateway, SourceId to) {
    const SourceState* recipient = applied_.find(to);
    for (const std::string_view name : names_covering(gateway)) {
        auto best = rates_.end();
        for (auto each = rates_.lower_bound({std::string(name), ""});
             each != rates_.end() && each->first.first == name; ++each) {
            const std::string& application = each->first.second;
            if (recipient != nullptr ? application.empty() || application == recipient->name
                                     : best == rates_.end() || each->second < best->second) {
                best = each;
            }
        }
        if (best != rates_.end()) {
            return &limits_.try_emplace(best->first, Limit{best->second}).first->second;
        }
    }
    return nullptr;
}

}  // namespace fulmar::sequencer
