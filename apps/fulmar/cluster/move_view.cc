#include "apps/fulmar/cluster/move_view.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "apps/fulmar/cluster/member_troubles.h"
#include "apps/watch/service/order_troubles.h"

namespace fulmar::cli {

using operator_client::MoveMember;

namespace {

bool is_losing_vote(const health::Troubles& troubles, std::int32_t member) {
    return std::ranges::any_of(troubles, [member](const health::Trouble& trouble) {
        const auto named = trouble.figures.find("member");
        return trouble.kind == health::Kind::kVoterLeaving && named != trouble.figures.end() &&
               named->second == std::to_string(member);
    });
}

bool is_required_without_writer(const SourceStatus& source) {
    return source.is_group && !(source.versions && source.versions->is_optional) &&
           (source.is_halted || (source.counts && source.counts->live == 0));
}

}  // namespace

void MoveView::update(const LeaderLine::View& view, bool trusts_learners) {
    using cluster::Standing;
    // A leader that has lost its lead between two questions tells no zones.
    if (view.zones && (!zones_ || !view.zones->zones.empty())) {
        zones_ = view.zones;
        for (const ZoneStatus& each : zones_->zones) {
            for (const std::int32_t id : each.members) {
                zone_of_[id] = each.name;
            }
        }
    }
    health_ = health_in(view.status);
    const health::Troubles troubles = troubles_in(view.status);
    members_.clear();
    for (const auto listed : view.status->group<"members">()) {
        MoveMember member{.id = listed.get<"id">(), .has_vote = listed.get<"isVoter">() != 0};
        const Standing stands = standing(member.id);
        const auto known = zone_of_.find(member.id);
        member.is_in_zone = known != zone_of_.end() && known->second == name_;
        if (member.has_vote) {
            member.is_changing = is_losing_vote(troubles, member.id);
        } else if (answers(member.id)) {
            member.is_changing = stands == Standing::kLearner;
        } else {
            // The status does not show whether it would get a vote on its return.
            member.is_changing = !member.is_in_zone && !demoted_.contains(member.id);
        }
        member.is_current = stands == Standing::kVoter || stands == Standing::kPermanentLearner ||
                            (stands == Standing::kLearner && trusts_learners);
        members_.push_back(member);
    }
}

cluster::Standing MoveView::standing(std::int32_t member) const {
    return member == health_.id ? health_.standing : health_.peer(member).standing;
}

bool MoveView::answers(std::int32_t member) const {
    const cluster::Standing stands = standing(member);
    return stands != cluster::Standing::kUnreachable && stands != cluster::Standing::kOtherDisk;
}

bool MoveView::has_all_votes() const {
    return std::ranges::all_of(members_, [](const MoveMember& m) { return m.has_vote == m.is_in_zone; });
}

bool MoveView::is_tied() const {
    return std::ranges::count_if(members_, [](const MoveMember& m) { return m.has_vote && m.is_in_zone; }) ==
           std::ranges::count_if(members_, [](const MoveMember& m) { return m.has_vote && !m.is_in_zone; });
}

const ZoneStatus* MoveView::zone() const {
    if (!zones_) {
        return nullptr;
    }
    const auto found = std::ranges::find(zones_->zones, name_, &ZoneStatus::name);
    return found == zones_->zones.end() ? nullptr : &*found;
}

std::string MoveView::no_such_zone() const {
    std::string names;
    for (const ZoneStatus& each : zones_->zones) {
        names += (names.empty() ? "'" : ", '") + each.name + "'";
    }
    return names.empty()
               ? "the leader knows no zones: run this version on every member, and give each the setting `zone`"
               : fmt::format(
                     "the leader has heard no member of a zone '{}': name one of {}, or start that zone",
                     name_, names);
}

std::string MoveView::unreadiness(const ZoneStatus& target) const {
    for (const MoveMember& member : members_) {
        if (!member.is_in_zone || member.is_current) {
            continue;
        }
        const cluster::Standing stands = standing(member.id);
        return fmt::format("member {} of zone '{}' {}", member.id, name_,
            stands == cluster::Standing::kUnreachable ? "does not answer: start it, or remove it"
            : stands == cluster::Standing::kOtherDisk ? "has lost its disk: replace it, or remove it"
                                                      : "has not caught up: wait until it has");
    }
    // A leader does not know the zone of a member that it has never heard.
    for (const MoveMember& member : members_) {
        if (!member.has_vote && !zone_of_.contains(member.id) && !answers(member.id) &&
            std::ssize(target.members) < health_.voters && !has_all_votes()) {
            return fmt::format(
                "member {} does not answer, and zone '{}' would have fewer voters without it: start it, or remove it",
                member.id, name_);
        }
    }
    if (target.is_behind) {
        return fmt::format("zone '{}' lags behind the leader: wait until it has caught up", name_);
    }
    if (!target.lack.empty()) {
        return fmt::format("zone '{}' is not ready, because {}: `fulmar cluster status` says what helps",
            name_, target.lack);
    }
    if (const Duration trip = target.round_trip.value_or(Duration{}); trip * 4 > election_timeout()) {
        return fmt::format(
            "the round trip to zone '{}' takes {:.1f} ms, which is over a quarter of `election-timeout`: raise that to more than {} ms on every member",
            name_, static_cast<double>(trip.ns) / 1e6, (trip * 4).ns / milliseconds(1).ns + 1);
    }
    return "";
}

std::optional<MoveView::Objection> MoveView::objection() const {
    const ZoneStatus* const target = zone();
    if (target == nullptr) {
        return Objection{no_such_zone(), false};
    }
    for (const MoveMember& member : members_) {
        if (member.has_vote && answers(member.id) && !zone_of_.contains(member.id)) {
            return Objection{
                fmt::format(
                    "the zone of member {} is not known: run this version on it with the setting `zone`, or demote it",
                    member.id),
                false};
        }
    }
    std::string text = unreadiness(*target);
    return text.empty() ? std::nullopt : std::optional(Objection{std::move(text)});
}

std::string MoveView::warnings() const {
    std::string text;
    if (const ZoneStatus* target = zone(); target != nullptr && !target->lack.empty()) {
        text += fmt::format("; the zone is not ready, because {}", target->lack);
    }
    for (const MoveMember& member : members_) {
        if (!answers(member.id) && !zone_of_.contains(member.id)) {
            text += fmt::format(
                "; member {} is missing, and stays a learner since its zone is not known", member.id);
        }
    }
    if (const auto even = cluster::even_voters(health_.voters)) {
        text += "; " + words_for(*even).text;
    }
    return text;
}

std::string lack_of_writer(
    const OrderStatus& order, const MemberStatus& status, const health::Reader& reader) {
    using health::Kind;
    constexpr std::array kReasons{Kind::kHalted, Kind::kThrows, Kind::kCannotLoad, Kind::kHangs, Kind::kHeld,
        Kind::kAway, Kind::kStarting};
    const auto application = std::ranges::find_if(order.sources, is_required_without_writer);
    if (application == order.sources.end()) {
        return "";
    }
    const health::Troubles troubles = order_troubles(order, troubles_in(status));
    const auto reason = std::ranges::find_if(troubles, [&](const health::Trouble& each) {
        return each.subject == application->name && std::ranges::count(kReasons, each.kind) > 0;
    });
    return words_for(
        reason != troubles.end() ? *reason : health::Trouble{Kind::kAway, application->name}, reader)
        .text;
}

}  // namespace fulmar::cli
