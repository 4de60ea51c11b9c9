// Passes what the member's parts know about the zones to ZoneWatch, StandbyCopy and the health.
#include <optional>
#include <string>
#include <string_view>

#include "cluster_member/member.h"

namespace fulmar::cluster {
namespace {

/// It takes a pass over all replicas.
constexpr Duration kZoneJudgeInterval = milliseconds(100);

}  // namespace

void Member::watch_standby() {
    PeerSettings& settings = comparison_.settings();
    marks_.poll(settings);
    const auto is_learner = [this](raft::MemberId id) {
        return role_in(state_.member_records(), id) != MemberRole::kVoter;
    };
    streams_.follower().set_learner(is_learner(options_.id));
    StandbyCopy& copy = snapshots_.copy();
    settings.set_own_copy(copy.report());
    // The zone's newest copy is never given up, so its members take turns. One that a restart has left
    // unsure of its own assumes the best.
    const std::pair own(copy.report().until >= 0 ? copy.report().until : state_.position(), options_.id);
    copy.set_outranked(std::ranges::any_of(health().peers, [&](const PeerHealth& peer) {
        const bool is_near =
            settings.zone_of(peer.id) == options_.zone && (!options_.zone.empty() || is_learner(peer.id));
        return peer.answers && is_near && std::pair(settings.copy_of(peer.id).until, peer.id) > own;
    }));
    pause_catchup_without_room();

    MemberHealth& facts = health_.facts();
    facts.waits_for_room = copy.waits_for_room() || snapshots_.waits_for_room();
    facts.awaits_takeover = marks_.awaits_takeover();
    facts.has_lost_standby = has_lost_standby();
    const auto is_misspelt = [&](const PeerHealth& peer) {
        return std::ranges::any_of(options_.members, [&](const MemberAddress& other) {
            return differ_only_in_case(settings.zone_of(peer.id), settings.zone_of(other.id));
        });
    };
    facts.has_similar_zones =
        is_serving() && settings.knows_zones() && std::ranges::any_of(health().peers, is_misspelt);
    // A member that a takeover has given up returns as a learner.
    const auto could_vote = [&](const PeerHealth& peer) {
        return peer.standing == Standing::kPermanentLearner && settings.zone_of(peer.id) == options_.zone;
    };
    facts.has_learner_in_zone = !options_.zone.empty() && health().voters < 3 && is_serving() &&
                                health().voters + std::ranges::count_if(health().peers, could_vote) >= 3;
}

/// A recovery has given up members of another zone, and no member of another zone has come since.
bool Member::has_lost_standby() const {
    if (options_.zone.empty() || !is_serving() ||
        std::ranges::count(state_.history().branches, BranchCause::kRecovered, &Branch::cause) == 0) {
        return false;
    }
    bool has_given_up = false;
    for (const MemberAddress& member : options_.members) {
        if (comparison_.settings().zone_of(member.id) != options_.zone) {
            if (node_.membership().find(member.id) != nullptr) {
                return false;
            }
            has_given_up = true;
        }
    }
    return has_given_up;
}

void Member::watch_zones() {
    const bool has_zones = comparison_.settings().knows_zones();
    // A member that replays its log or catches up does not know when the log ended there.
    const bool is_current =
        is_serving() || (node_.leader() != options_.id && health().peer(node_.leader()).answers &&
                            state_.position() >= std::max<std::int64_t>(node_.leader_commit(), 1));
    if (has_zones && is_current) {
        zones_.note({now_, state_.position(), layer_ ? layer_->applied_index() : std::nullopt});
    }
    if (!has_zones || !is_serving()) {
        zones_.forget_zones();
        health_.facts().zones.clear();
    } else if (now_ >= judge_zones_at_) {
        judge_zones_at_ = now_ + kZoneJudgeInterval;
        health_.facts().zones = zones_.judge(view_of_zones());
    }
}

ZoneWatch::View Member::view_of_zones() const {
    ZoneWatch::View view;
    for (const raft::Member& member : node_.membership().members) {
        const std::string_view zone = comparison_.settings().zone_of(member.id);
        if (zone.empty()) {
            continue;
        }
        const bool is_own = member.id == options_.id;
        const PeerHealth peer = health().peer(member.id);
        const UsableCopy copy = comparison_.settings().copy_of(member.id);
        view.members.push_back({.id = member.id,
            .zone = std::string(zone),
            .is_voter = member.is_voter,
            .leads = is_own,
            .answers = is_own || (peer.answers && peer.standing != Standing::kOtherDisk && hears(member.id)),
            .is_complete = is_own || !layer_ || layer_->is_complete(member.id),
            .position = copy.is_partial ? copy.until : node_.acknowledged_by(member.id),
            .round_trip = is_own ? std::optional(Duration{}) : health_.round_trip(member.id),
            .lacks_logins = comparison_.settings().lacks_logins(member.id)});
    }
    if (layer_) {
        view.required = layer_->required_applications();
        view.replicas = layer_->replicas_beside_members();
    }
    return view;
}

void Member::on_zones(sbe::Encoder<ZonesAnswer>& answer) {
    // A tool that has just changed a vote or promoted a standby must see that.
    judge_zones_at_ = {};
    watch_zones();
    answer.set<"electionTimeout">(options_.election_timeout.ns);
    encode_zones(answer, health().zones);
}

}  // namespace fulmar::cluster
