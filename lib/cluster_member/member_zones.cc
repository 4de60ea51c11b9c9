// Gathers what the member's parts know about the zones, for ZoneWatch.
#include <optional>
#include <string>
#include <string_view>

#include "cluster_member/member.h"

namespace fulmar::cluster {
namespace {

/// It takes a pass over all replicas.
constexpr Duration kZoneJudgeInterval = milliseconds(100);

}  // namespace

void Member::watch_zones() {
    const bool has_zones = comparison_.settings().knows_zones();
    if (has_zones) {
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
        view.members.push_back({.id = member.id,
            .zone = std::string(zone),
            .is_voter = member.is_voter,
            .leads = is_own,
            .answers = is_own || (peer.answers && peer.standing != Standing::kOtherDisk && hears(member.id)),
            .is_complete = is_own || !layer_ || layer_->is_complete(member.id),
            .position = node_.acknowledged_by(member.id),
            .round_trip = is_own ? std::optional(Duration{}) : health_.round_trip(member.id)});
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
