#include "apps/watch/service/service_json.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "apps/fulmar/cluster/member_troubles.h"
#include "apps/fulmar/cluster/status_history.h"
#include "apps/fulmar/cluster_option.h"
#include "apps/watch/overview.h"
#include "metrics/families.h"

namespace fulmar::watch {
namespace {

using nlohmann::ordered_json;

template <class T>
ordered_json known_if(bool is_known, const T& value) {
    return is_known ? ordered_json(value) : ordered_json();
}

ordered_json cluster_part(const MemberStatus& status, const std::optional<OrderStatus>& order) {
    const cluster::MemberHealth health = health_in(status);
    const auto* const file = cluster_in_use();
    ordered_json part{{"name", file != nullptr ? ordered_json(file->name) : ordered_json()},
        {"view_of", health.id}, {"leader", known_if(health.has_leader, status->get<"leaderId">())},
        {"serving", status->get<"isServing">() != 0}, {"term", status->get<"term">()},
        {"failures_bearable", health.failures_bearable}, {"level", status->get<"level">().value_or(1)},
        {"log_begin", status->get<"beginPosition">()}, {"log_end", status->get<"endPosition">()},
        {"commit", status->get<"commitPosition">()}, {"applied", status->get<"appliedPosition">()},
        {"index", nullptr}, {"messages_per_s", nullptr}, {"gateways", nullptr}};
    if (order) {
        part["index"] = order->index;
        part["messages_per_s"] = std::llround(order->rate);
        part["gateways"] = std::ranges::count_if(
            order->sources, [](const SourceStatus& each) { return !each.is_group && !each.is_gone; });
    }
    return part;
}

ordered_json members_part(const MemberStatus& status) {
    const cluster::MemberHealth health = health_in(status);
    ordered_json list = ordered_json::array();
    for (const auto member : status->group<"members">()) {
        const std::int32_t id = member.get<"id">();
        const cluster::Standing standing = id == health.id ? health.standing : health.peer(id).standing;
        const std::int64_t acknowledged = member.get<"acknowledged">();
        const bool is_lag_known = status->get<"isServing">() != 0 && id != health.id && acknowledged >= 0 &&
                                  standing != cluster::Standing::kOtherDisk;
        // An older member has no sealed links, and cannot know of any.
        const int mode = member.get<"linkMode">().value_or(id == health.id ? 0 : -1);
        list.push_back({{"id", id}, {"address", member.data<"ingress">()},
            {"state", id == status->get<"leaderId">() && standing == cluster::Standing::kVoter
                          ? "leader"
                          : metrics::state_name(cluster::kStandingCounter, static_cast<int>(standing))},
            {"bytes_behind", known_if(is_lag_known,
                                 std::max<std::int64_t>(status->get<"commitPosition">() - acknowledged, 0))},
            {"protocol", member.get<"protocol">().value_or(0)},
            {"links", known_if(mode >= 0, layout::link_mode_name(static_cast<layout::LinkMode>(mode)))}});
    }
    return list;
}

ordered_json application_part(const SourceStatus& application, const OrderStatus& order) {
    const bool is_known = application.counts.has_value();
    const ReplicaCounts counts = application.counts.value_or(ReplicaCounts{});
    std::uint64_t applied = 0;
    for (const ReplicaStatus& replica : application.replicas) {
        applied = std::max(applied, replica.applied);
    }
    return {{"name", application.name},
        {"state", known_if(is_known, metrics::state_name(sequencer::counter_type::kApplicationState,
                                         static_cast<int>(counts.state)))},
        {"live", known_if(is_known, counts.live)}, {"parked", known_if(is_known, counts.parked)},
        {"diverged", known_if(is_known, counts.diverged)}, {"standbys", known_if(is_known, counts.standbys)},
        {"version", application.versions ? ordered_json(application.versions->active) : ordered_json()},
        {"messages_behind", known_if(applied != 0, order.behind(applied))},
        {"snapshot_age_ns",
            application.snapshot_age ? ordered_json(application.snapshot_age->ns) : ordered_json()}};
}

}  // namespace

nlohmann::ordered_json service_json(const ServiceView& view) {
    ordered_json all{{"verdict", watch::to_json(view.verdict, view.reader)}, {"cluster", nullptr},
        {"members", ordered_json::array()}, {"applications", ordered_json::array()},
        {"backups", ordered_json::array()}, {"notes", ordered_json::array()},
        {"parties", parties_json(view.parties)}, {"zones", zones_json(view.zones)}};
    if (view.member) {
        all["cluster"] = cluster_part(*view.member, view.order);
        all["members"] = members_part(*view.member);
        all["backups"] = history_json(*view.member)["backups"];
        health::Troubles notes = troubles_in(*view.member);
        std::erase_if(notes, [](const auto& each) { return each.kind != health::Kind::kPeersRefused; });
        all["notes"] = watch::to_json(notes, view.reader);
    }
    if (view.order) {
        for (const SourceStatus& source : view.order->sources) {
            if (source.is_group) {
                all["applications"].push_back(application_part(source, *view.order));
            }
        }
    }
    return all;
}

}  // namespace fulmar::watch
