#include "tests/sim/together/zones_world.h"

#include <algorithm>
#include <array>
#include <limits>
#include <string>

#include "cluster/member_record.h"
#include "operator_client/zone_move.h"
#include "tests/sim/aim.h"
#include "tests/sim/sealed/sealing.h"

namespace fulmar::sim {

ZonesWorld::ZonesWorld(std::uint64_t seed, bool verbose, SealedCounts* sealed)
    : TogetherWorld(seed, verbose, sealed), choices_(seed, 113) {
    keeps_members_ = true;
    for (const auto& host : hosts_) {
        host->set_zone(std::array{"east", "west", "north"}.at(static_cast<std::size_t>(zone_of(host->id()))));
    }
    if (sealing_ != nullptr) {
        sealing_->calm();
    }
}

void ZonesWorld::live() {
    add_zone(1);
    add_zone(kRivalZone);
    int voting = 0;
    for (std::uint64_t moves = choices_.below(3); moves > 0; --moves) {
        voting = 1 - voting;
        move_to(voting);
    }
    take_over(1 - voting);
    await_service();
    if (aims_at_rival_zone(plan_.seed) && !verdict_.failed()) {
        meet_rival();
        await_service();
    }
    if (choices_.chance(0.5)) {
        await_purge();
    }
    add_zone(voting);
    move_to(voting);
}

void ZonesWorld::step() {
    TogetherWorld::step();
    if (time_.now.ns % milliseconds(20).ns == 0) {
        check_copies();
    }
    ClusterHost* leading = leader();
    if (leading == nullptr) {
        return;
    }
    follow_voters(leading->member()->consensus());
    if (operation_ && time_.now >= repeat_at_) {
        repeat_at_ = time_.now + milliseconds(choices_.between(10, 100));
        operation_(*leading->member());
    }
}

std::vector<ClusterHost*> ZonesWorld::hosts_of(int zone) const {
    std::vector<ClusterHost*> hosts;
    for (const auto& host : hosts_) {
        if (zone_of(host->id()) == zone) {
            hosts.push_back(host.get());
        }
    }
    return hosts;
}

void ZonesWorld::follow_voters(const raft::Node& leading) {
    // A leader that is cut off may have an older membership.
    const std::int64_t position = leading.membership_position();
    if (position <= voters_position_ || position > leading.commit()) {
        return;
    }
    voters_position_ = position;
    for (const auto& host : hosts_) {
        const raft::Member* listed = leading.membership().find(host->id());
        const bool votes = listed != nullptr && listed->is_voter;
        if (votes != oracle_.is_member(host->id())) {
            verdict_.note("member " + std::to_string(host->id()) + (votes ? " votes" : " votes no more"));
            oracle_.set_member(host->id(), votes);
            ++vote_changes_;
        }
    }
}

void ZonesWorld::add_zone(int zone) {
    for (ClusterHost* host : hosts_of(zone)) {
        const raft::MemberId id = host->id();
        start_empty(*host);
        operation_ = [this, id](cluster::Member& leading) {
            if (leading.consensus().membership().find(id) == nullptr) {
                note_refusal(leading.operators().on_add(id, member_options_.find(id)->ingress, ""));
            }
        };
        await("member " + std::to_string(id) + " is a learner", [this, id] {
            const ClusterHost* leading = leader();
            const raft::Node* node = leading == nullptr ? nullptr : &leading->member()->consensus();
            return node != nullptr && node->membership().find(id) != nullptr &&
                   node->membership_position() <= node->commit();
        });
    }
    operation_ = nullptr;
}

void ZonesWorld::begin_move(int zone, int changes_max) {
    verdict_.note("a move to zone " + std::to_string(zone) + " begins");
    vote_changes_ = 0;
    operation_ = [this, zone, changes_max](cluster::Member& leading) {
        if (vote_changes_ < changes_max) {
            command_move_step(leading, zone);
        }
    };
}

void ZonesWorld::command_move_step(cluster::Member& leading, int zone) {
    const raft::Node& node = leading.consensus();
    std::vector<operator_client::MoveMember> view;
    for (const auto& host : hosts_) {
        const raft::MemberId id = host->id();
        if (const raft::Member* listed = node.membership().find(id)) {
            const bool is_to_vote =
                cluster::role_in(leading.state().member_records(), id) == cluster::MemberRole::kVoter;
            view.push_back({.id = id,
                .is_in_zone = zone_of(id) == zone,
                .has_vote = listed->is_voter,
                .is_changing = is_to_vote != listed->is_voter,
                .is_current = id == node.leader() || (leading.health().peer(id).answers &&
                                                         node.acknowledged_by(id) >= voters_position_)});
        }
    }
    using Step = operator_client::MoveStep;
    const Step next = operator_client::next_move_step(view, node.leader());
    const auto command = [&](cluster::OperatorVerb verb) {
        note_refusal(leading.operators().on_verb(verb, next.member));
    };
    switch (next.kind) {
        case Step::Kind::kPromote: return command(cluster::OperatorVerb::kPromote);
        case Step::Kind::kDemote: return command(cluster::OperatorVerb::kDemote);
        case Step::Kind::kTransfer: return command(cluster::OperatorVerb::kTransfer);
        case Step::Kind::kWait:
        case Step::Kind::kDone: break;
    }
}

void ZonesWorld::move_to(int zone) {
    begin_move(zone, std::numeric_limits<int>::max());
    await("zone " + std::to_string(zone) + " has all votes", [&] { return members() == hosts_of(zone); });
    operation_ = nullptr;
    result_.count(HistoryCount::kMoved);
    await_service();
}

}  // namespace fulmar::sim
