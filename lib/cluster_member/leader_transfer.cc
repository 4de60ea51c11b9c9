#include "cluster_member/leader_transfer.h"

#include <algorithm>
#include <tuple>
#include <vector>

#include "cluster_member/container_signs.h"

namespace fulmar::cluster {
namespace {

bool has_unfit_container(const MemberOptions& options, std::uint8_t layer_state) {
    return options.make_external && (layer_state & kAuthenticatorIsAbsent) != 0;
}

}  // namespace

void LeaderTransfer::if_apart() {
    if (!comparison_.is_apart() || node_.transfer_target() != raft::kNobody) {
        return;
    }
    std::vector<raft::MemberId> others;
    for (const raft::Member& member : node_.membership().members) {
        if (is_connected_peer(member.id) && comparison_.is_with_quorum(member.id)) {
            others.push_back(member.id);
        }
    }
    std::sort(others.begin(), others.end());
    const auto next = std::upper_bound(others.begin(), others.end(), asked_last_);
    if (!others.empty()) {
        asked_last_ = next == others.end() ? others.front() : *next;
        (void)node_.transfer(asked_last_);
    }
}

bool LeaderTransfer::can_serve(raft::MemberId member) const {
    const PeerHealth peer = health_.peer(member);
    return peer.standing == Standing::kVoter && !peer.has(kSignLacksIngress) &&
           !has_unfit_container(options_, peer.layer_state);
}

raft::MemberId LeaderTransfer::best_other(const MemberRecords& member_records) const {
    const auto rank = [this](raft::MemberId id) {
        return std::tuple(can_serve(id), health_.is_out_of_reach && health_.peer(id).has(kSignSought),
            node_.acknowledged_by(id));
    };
    raft::MemberId best = raft::kNobody;
    for (const raft::Member& member : node_.membership().members) {
        if (member.is_voter && role_in(member_records, member.id) == MemberRole::kVoter &&
            is_connected_peer(member.id) && !comparison_.is_apart(member.id) &&
            node_.acknowledged_by(member.id) >= 0 && rank(member.id) > rank(best)) {
            best = member.id;
        }
    }
    return best;
}

void LeaderTransfer::if_cut_off(const MemberRecords& member_records, Instant now) {
    // When one switch fails or returns for all, the members learn of it up to a second apart.
    constexpr Duration kLinksSettle = milliseconds(1500);
    const bool cannot_serve = health_.lacks_ingress || health_.container != ContainerState::kFine ||
                              has_unfit_container(options_, health_.layer_state);
    const auto is_better = [&](raft::MemberId other) {
        return can_serve(other) && (cannot_serve || health_.peer(other).has(kSignSought));
    };
    const bool is_cut_off = cannot_serve || health_.is_out_of_reach;
    if (!is_cut_off || node_.role() != raft::Role::kLeader || !is_better(best_other(member_records))) {
        cut_off_since_ = Instant::never();
        return;
    }
    cut_off_since_ = earlier(cut_off_since_, now);
    if (now - cut_off_since_ >= kLinksSettle) {
        (void)to_another(member_records, now);
    }
}

bool LeaderTransfer::give_up(const MemberRecords& member_records) {
    std::size_t current = 1;
    std::vector<raft::MemberId> fit;
    for (const raft::Member& member : node_.membership().members) {
        if (member.is_voter && is_connected_peer(member.id) && health_.peer(member.id).answers &&
            node_.acknowledged_by(member.id) >= node_.commit()) {
            ++current;
            if (role_in(member_records, member.id) == MemberRole::kVoter &&
                !comparison_.is_apart(member.id) && !health_.peer(member.id).has(kSignLacksIngress)) {
                fit.push_back(member.id);
            }
        }
    }
    // Otherwise the commit waits for a member that catches up, and an election would interrupt that.
    if (fit.empty() || current < node_.membership().quorum()) {
        return false;
    }
    // The order of the ids gives each voter its turn.
    std::ranges::sort(fit);
    const auto next = std::ranges::upper_bound(fit, options_.id);
    if (!node_.transfer(next == fit.end() ? fit.front() : *next)) {
        return false;
    }
    given_up_ = node_.term();
    return true;
}

void LeaderTransfer::finish_giving_up() {
    if (given_up_ && node_.transfer_target() == raft::kNobody) {
        if (given_up_ == node_.term() && health_.is_stalled()) {
            node_.step_down();
        }
        given_up_.reset();
    }
}

bool LeaderTransfer::to_another(const MemberRecords& member_records, Instant now) {
    if (node_.transfer_target() != raft::kNobody || (asked_in_ == node_.term() && now < ask_at_)) {
        return node_.transfer_target() != raft::kNobody;
    }
    asked_in_ = node_.term();
    ask_at_ = now + options_.election_timeout * 4;
    return node_.transfer(best_other(member_records)).has_value();
}

void LeaderTransfer::begin_leaving(Instant now) {
    if (leave_by_) {
        return;
    }
    leave_by_ = now + options_.election_timeout * 2;
    std::vector<raft::Member> members = node_.membership().members;
    std::stable_partition(members.begin(), members.end(),
        [this](const raft::Member& each) { return !health_.peer(each.id).has(kSignLacksIngress); });
    std::stable_partition(
        members.begin(), members.end(), [this](const raft::Member& each) { return can_serve(each.id); });
    for (const raft::Member& member : members) {
        if (is_connected_peer(member.id) && !comparison_.is_apart(member.id) && node_.transfer(member.id)) {
            break;
        }
    }
}

bool LeaderTransfer::leaves_now(Instant now) {
    if (!leave_by_ || has_left_) {
        return false;
    }
    const bool leads = node_.role() == raft::Role::kLeader && node_.membership().voters() > 1;
    has_left_ = !leads || now >= *leave_by_;
    return has_left_;
}

}  // namespace fulmar::cluster
