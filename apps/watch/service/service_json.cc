#include "apps/watch/service/service_json.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string_view>
#include <utility>

#include "apps/watch/overview.h"
#include "apps/watch/service/problems.h"
#include "base/printable.h"
#include "base/units.h"
#include "metrics/families.h"

namespace fulmar::watch {
namespace {

using nlohmann::ordered_json;

template <class T>
ordered_json known_if(bool is_known, const T& value) {
    return is_known ? ordered_json(value) : ordered_json();
}

template <class T>
ordered_json if_present(const std::optional<T>& value) {
    return value ? ordered_json(*value) : ordered_json();
}

ordered_json unless_empty(const auto& value) {
    return known_if(!value.empty(), value);
}

ordered_json problem_json(const std::optional<Problem>& problem) {
    return problem ? ordered_json{{"number", problem->number}, {"is_consequence", problem->is_consequence}}
                   : ordered_json();
}

/// Gives each row the problem of its `name`.
ordered_json with_problems(ordered_json rows, RowList list, const Problems& problems) {
    for (ordered_json& row : rows) {
        const std::string name = row["name"];
        row["problem"] = problem_json(problems.of(list, name));
    }
    return rows;
}

ordered_json view_part(const ServiceView& view) {
    return {{"of", view.member ? ordered_json((*view.member)->get<"memberId">()) : ordered_json()},
        {"asked", if_present(view.asked)}, {"is_leaders", view.is_leaders},
        {"age_s", base::in_seconds(view.age)}, {"note", unless_empty(view.note)}};
}

ordered_json cluster_part(const MemberStatus& status, const ServiceView& view, const Problems& problems) {
    const cluster::MemberHealth health = health_in(status);
    ordered_json part{{"name", unless_empty(view.facts.name)}, {"view_of", health.id},
        {"leader", known_if(health.has_leader, status->get<"leaderId">())},
        {"serving", status->get<"isServing">() != 0}, {"term", status->get<"term">()},
        {"failures_bearable", health.failures_bearable}, {"level", status->get<"level">().value_or(1)},
        {"log_begin", status->get<"beginPosition">()}, {"log_end", status->get<"endPosition">()},
        {"commit", status->get<"commitPosition">()}, {"applied", status->get<"appliedPosition">()},
        {"index", nullptr}, {"messages_per_s", nullptr}, {"gateways", nullptr}, {"inputs", nullptr},
        {"problem", problem_json(problems.of(RowList::kCluster))}};
    if (const auto& order = view.order) {
        part["index"] = order->index;
        part["messages_per_s"] = std::llround(order->rate);
        part["gateways"] = std::ranges::count_if(
            order->sources, [](const SourceStatus& each) { return !each.is_group && !each.is_gone; });
        part["inputs"] = known_if(health.has_leader, inputs_word(order->inputs, health));
    }
    if (health.is_suspended) {
        part["inputs"] = "suspended";
    }
    return part;
}

ordered_json members_part(const MemberStatus& status, const ClusterFacts& known, const Problems& problems) {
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
        const MemberFacts facts = known.members.contains(id) ? known.members.at(id) : MemberFacts{};
        list.push_back({{"id", id}, {"address", base::printable(member.data<"ingress">())},
            {"state", id == status->get<"leaderId">() && standing == cluster::Standing::kVoter
                          ? "leader"
                          : metrics::state_name(cluster::kStandingCounter, static_cast<int>(standing))},
            {"bytes_behind", known_if(is_lag_known,
                                 std::max<std::int64_t>(status->get<"commitPosition">() - acknowledged, 0))},
            {"protocol", member.get<"protocol">().value_or(0)},
            {"links", known_if(mode >= 0, layout::link_mode_name(static_cast<layout::LinkMode>(mode)))},
            {"member_address", unless_empty(facts.address)}, {"zone", unless_empty(facts.zone)},
            {"ports", unless_empty(facts.ports)}, {"release", unless_empty(facts.release)},
            {"problem", problem_json(problems.of(RowList::kMembers, std::to_string(id)))}});
    }
    return list;
}

/// Lists the members' certificates. A member knows a client's certificate only if that expires soon.
ordered_json certificates_part(const ClusterFacts& known, const Problems& problems) {
    ordered_json list = ordered_json::array();
    std::set<std::string> listed;
    for (const auto& [id, facts] : known.members) {
        if (facts.certificate_expiry_s == 0 && facts.certificate_name.empty()) {
            continue;
        }
        const auto own = problems.of(RowList::kCertificates, std::to_string(id));
        list.push_back({{"member", id}, {"name", unless_empty(facts.certificate_name)},
            {"expires_at_s", known_if(facts.certificate_expiry_s > 0, facts.certificate_expiry_s)},
            {"problem",
                problem_json(own ? own : problems.of(RowList::kPeerCertificates, facts.certificate_name))}});
        listed.insert(facts.certificate_name);
    }
    for (const std::string& name : problems.names_in(RowList::kPeerCertificates)) {
        if (!listed.contains(name)) {
            list.push_back({{"member", nullptr}, {"name", name}, {"expires_at_s", nullptr},
                {"problem", problem_json(problems.of(RowList::kPeerCertificates, name))}});
        }
    }
    return list;
}

/// Only a leader knows how a replica is. A new one has not heard from those that are gone.
ordered_json replica_row(
    const ReplicaStatus& replica, std::string_view role, bool is_live, const OrderStatus& order) {
    const std::string_view state = replica.differs_at != 0 ? "diverged"
                                   : replica.is_parked     ? "parked"
                                   : is_live               ? "live"
                                   : replica.version       ? "starting"
                                                           : "unheard";
    return {{"name", base::printable(replica.name)}, {"role", role},
        {"state", known_if(order.is_serving, state)}, {"version", if_present(replica.version)},
        {"messages_behind", known_if(replica.applied != 0, order.behind(replica.applied))},
        {"eager", replica.is_eager}};
}

ordered_json replicas_part(const SourceStatus& application, const OrderStatus& order) {
    const VersionStatus versions = application.versions.value_or(VersionStatus{});
    const auto has = [](const std::vector<ReplicaStatus>& replicas, const ReplicaStatus& replica) {
        return std::ranges::count(replicas, replica.name, &ReplicaStatus::name) > 0;
    };
    ordered_json list = ordered_json::array();
    for (const auto& [role, replicas] :
        {std::pair("writer", &application.replicas), std::pair("standby", &application.standbys)}) {
        for (const ReplicaStatus& replica : *replicas) {
            // A replica of another version has its row below.
            if (!has(versions.inactive, replica) && !has(versions.waiting, replica)) {
                list.push_back(replica_row(replica, role, replica.applied != 0, order));
            }
        }
    }
    for (const sequencer::CanaryReport& canary : application.canaries) {
        list.push_back(replica_row({.name = canary.replica,
                                       .applied = canary.applied,
                                       .version = canary.version,
                                       .differs_at = canary.first_difference,
                                       .is_parked = canary.threw_at != 0},
            "canary", canary.is_live, order));
    }
    for (const ReplicaStatus& replica : versions.waiting) {
        list.push_back(replica_row(replica, "waiting", false, order));
    }
    for (const ReplicaStatus& replica : versions.inactive) {
        list.push_back(replica_row(replica, "inactive", true, order));
    }
    return list;
}

ordered_json application_part(
    const SourceStatus& application, const OrderStatus& order, const Latencies& latencies) {
    const auto latency = latencies.find(application.name);
    const bool is_known = application.counts.has_value();
    const ReplicaCounts counts = application.counts.value_or(ReplicaCounts{});
    std::uint64_t applied = 0;
    for (const ReplicaStatus& replica : application.replicas) {
        applied = std::max(applied, replica.applied);
    }
    return {{"name", base::printable(application.name)},
        {"state", known_if(is_known, metrics::state_name(sequencer::counter_type::kApplicationState,
                                         static_cast<int>(counts.state)))},
        {"live", known_if(is_known, counts.live)}, {"parked", known_if(is_known, counts.parked)},
        {"diverged", known_if(is_known, counts.diverged)}, {"standbys", known_if(is_known, counts.standbys)},
        {"version", application.versions ? ordered_json(application.versions->active) : ordered_json()},
        {"messages_behind", known_if(applied != 0, order.behind(applied))},
        {"snapshot_age_ns",
            application.snapshot_age ? ordered_json(application.snapshot_age->ns) : ordered_json()},
        {"recovery_ns", application.recovery ? ordered_json(application.recovery->ns) : ordered_json()},
        {"replicas", replicas_part(application, order)},
        {"latency", latency != latencies.end() ? latency_json(latency->second) : ordered_json()}};
}

ordered_json applications_part(const OrderStatus& order, const Latencies& latencies) {
    ordered_json list = ordered_json::array();
    for (const SourceStatus& source : order.sources) {
        if (source.is_group) {
            list.push_back(application_part(source, order, latencies));
        }
    }
    return list;
}

ordered_json gateways_part(const OrderStatus& order, const cluster::MemberHealth& member) {
    std::map<std::uint16_t, std::string> applications;
    for (const SourceStatus& source : order.sources) {
        if (source.is_group) {
            applications.emplace(source.id, base::printable(source.name));
        }
    }
    ordered_json list = ordered_json::array();
    for (const SourceStatus& gateway : order.sources) {
        if (gateway.is_group) {
            continue;
        }
        const auto recipient = applications.find(gateway.recipient);
        const std::string_view inputs =
            order.is_suspended ? "held"
                               : inputs_word(gateway.recipient != 0 ? gateway.inputs
                                                                    : std::max(gateway.inputs, order.inputs),
                                     member);
        list.push_back({{"name", base::printable(gateway.name)}, {"state", gateway.is_gone ? "gone" : "open"},
            {"inputs", known_if(order.is_serving && member.has_leader && !gateway.is_gone, inputs)},
            {"recipient", recipient != applications.end() ? ordered_json(recipient->second) : ordered_json()},
            {"messages", gateway.sequence}, {"last_index", gateway.index}});
    }
    return list;
}

}  // namespace

nlohmann::ordered_json service_json(const ServiceView& view) {
    const ordered_json none = ordered_json::array();
    ordered_json all{{"verdict", to_json(view.verdict, view.reader)}, {"view", view_part(view)},
        {"cluster", nullptr}, {"members", none}, {"applications", none}, {"gateways", none},
        {"backups", none}, {"certificates", none}, {"notes", none}, {"parties", parties_json(view.parties)},
        {"zones", none}};
    if (!view.member) {
        return all;
    }
    const MemberStatus& member = *view.member;
    const Problems problems(view.verdict, member->get<"memberId">());
    all["cluster"] = cluster_part(member, view, problems);
    all["members"] = members_part(member, view.facts, problems);
    all["backups"] = with_problems(backups_json(member), RowList::kBackups, problems);
    all["certificates"] = certificates_part(view.facts, problems);
    all["zones"] = with_problems(zones_json(view.zones), RowList::kZones, problems);
    health::Troubles notes = troubles_in(member);
    std::erase_if(notes, [](const auto& each) {
        return each.kind != health::Kind::kPeersRefused && each.kind != health::Kind::kLimited;
    });
    all["notes"] = to_json(notes, view.reader);
    if (view.order) {
        all["applications"] =
            with_problems(applications_part(*view.order, view.latencies), RowList::kSources, problems);
        all["gateways"] =
            with_problems(gateways_part(*view.order, health_in(member)), RowList::kSources, problems);
    }
    return all;
}

}  // namespace fulmar::watch
