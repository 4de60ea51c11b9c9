#include "tests/sim/cluster_oracle.h"

#include <algorithm>
#include <string>

namespace fulmar::sim {

/// What a quorum has of earlier terms alone may yet be cut: commit stands until it covers the term's own
/// event.
void ClusterOracle::check_own_term(const ClusterHost& host, const raft::Node& consensus) {
    Leading& leading = leading_[host.id()];
    if (leading.term != consensus.term()) {
        leading = {consensus.term(), consensus.commit()};
    }
    const raft::TermEntry& last = consensus.terms().last();
    const bool covers = last.term == consensus.term() && consensus.commit() > last.base;
    if (consensus.commit() > leading.commit && !covers) {
        verdict_.fail("member " + std::to_string(host.id()) + " calls " + std::to_string(consensus.commit()) +
                      " committed, which covers nothing of its own term " + std::to_string(consensus.term()));
    }
}

ClusterOracle::Promise& ClusterOracle::promise(raft::MemberId member, const raft::DiskId& disk) {
    Promise& given = promises_[member];
    if (given.disk != disk) {
        given = {.disk = disk};
    }
    return given;
}

void ClusterOracle::note_votes(const raft::Node& consensus) {
    for (const raft::MemberId voter : consensus.votes()) {
        const raft::Member* member = consensus.membership().find(voter);
        if (member != nullptr && member->disk.is_set()) {
            promise(voter, member->disk).term = consensus.term();
        }
    }
}

void ClusterOracle::check_promise(const ClusterHost& host, const raft::Node& consensus) {
    Promise& given = promise(host.id(), consensus.disk());
    if (consensus.term() < given.term) {
        verdict_.fail("member " + std::to_string(host.id()) + " is in term " +
                      std::to_string(consensus.term()) + ", and its vote was counted in term " +
                      std::to_string(given.term));
    }
    if (consensus.log_end() < given.position) {
        verdict_.fail("member " + std::to_string(host.id()) + " has its log up to " +
                      std::to_string(consensus.log_end()) + ", and called it durable up to " +
                      std::to_string(given.position));
    }
    given.position = std::max(given.position, std::min(consensus.durable(), consensus.commit()));
}

/// Committed bytes are of one term, whoever has them.
void ClusterOracle::check_terms(const ClusterHost& host, const raft::Node& consensus) {
    if (consensus.commit() <= consensus.terms().first().base) {
        return;
    }
    raft::Term own = 0;
    for (const raft::TermEntry& entry : consensus.terms().entries()) {
        if (entry.base >= consensus.commit()) {
            break;
        }
        own = entry.term;
        // The first begins where the log was cut off, which need not be where its term did.
        if (&entry != &consensus.terms().first()) {
            terms_.try_emplace(entry.base, entry.term);
        }
    }
    const auto behind = terms_.lower_bound(consensus.commit());
    if (behind != terms_.begin() && std::prev(behind)->second != own) {
        verdict_.fail("member " + std::to_string(host.id()) + " calls " + std::to_string(consensus.commit()) +
                      " committed in term " + std::to_string(own) + ", and it is of term " +
                      std::to_string(std::prev(behind)->second));
    }
}

void ClusterOracle::check_memberships(const ClusterHost& host, const raft::Node& consensus) {
    const std::span<const raft::MembershipEntry> all = consensus.memberships();
    for (std::size_t i = all.size();
         i-- > 0 && memberships_.emplace(all[i].position, all[i].membership.members).second;) {
        // The first membership of a new member is its configuration, which the cluster never had.
        if (i == 0 || !all[i - 1].membership.names_disks()) {
            continue;
        }
        const raft::Membership& before = all[i - 1].membership;
        const raft::Membership& after = all[i].membership;
        const auto new_voters = std::ranges::count_if(after.members, [&](const raft::Member& member) {
            return member.is_voter && !before.is_voter(member.id, member.disk);
        });
        if (before.quorum() + after.quorum() <= before.voters() + static_cast<std::size_t>(new_voters)) {
            verdict_.fail("member " + std::to_string(host.id()) + " has a membership at " +
                          std::to_string(all[i].position) +
                          " whose quorums need not intersect those of the one before");
        }
    }
}

/// The leader may have counted by any membership since the last commit, also by one that this host lacks.
void ClusterOracle::check_holders(const ClusterHost& host, std::int64_t committed_before) {
    for (const auto& other : hosts_) {
        if (other->member() != nullptr) {
            check_memberships(*other, other->member()->consensus());
        }
    }
    std::int64_t since = 0;
    for (const raft::MembershipEntry& entry : host.member()->consensus().memberships()) {
        since = entry.position <= committed_before ? entry.position : since;
    }
    const auto holds = [this](const raft::Member& member) {
        return member.is_voter && std::ranges::any_of(hosts_, [&](const auto& other) {
            const std::int64_t live = other->member() != nullptr ? other->member()->consensus().durable() : 0;
            return other->id() == member.id && std::max(live, other->durable()) >= committed_;
        });
    };
    const bool is_held =
        std::any_of(memberships_.lower_bound({since, {}}), memberships_.end(), [&](const auto& each) {
            return 2 * std::ranges::count_if(each.second, holds) >
                   std::ranges::count(each.second, true, &raft::Member::is_voter);
        });
    if (!is_held) {
        verdict_.fail("member " + std::to_string(host.id()) + " calls " + std::to_string(committed_) +
                      " committed, and no quorum of voters has it on disk");
    }
}

void ClusterOracle::look_at(const ClusterHost& host) {
    const cluster::Member* member = host.member();
    if (member == nullptr || verdict_.failed()) {
        return;
    }
    const raft::Node& consensus = member->consensus();
    const std::string name = "member " + std::to_string(host.id());
    if (consensus.missing_until() > 0) {
        return verdict_.fail(name + " had acknowledged the log up to " +
                             std::to_string(consensus.missing_until()) + ", and lacks some of it");
    }
    check_promise(host, consensus);
    check_terms(host, consensus);
    check_memberships(host, consensus);
    if (consensus.role() == raft::Role::kLeader) {
        const auto [leader, is_new] = leaders_.try_emplace(consensus.term(), host.id());
        if (leader->second != host.id()) {
            return verdict_.fail(name + " leads in term " + std::to_string(consensus.term()) +
                                 ", and so does member " + std::to_string(leader->second));
        }
        if (is_new && consensus.term() == leaders_.rbegin()->first) {
            note_votes(consensus);
        }
        check_own_term(host, consensus);
    }
    const cluster::StateMachine& state = member->state();
    if (state.position() > consensus.commit()) {
        return verdict_.fail(name + " has applied the log up to " + std::to_string(state.position()) +
                             ", and commit is " + std::to_string(consensus.commit()));
    }
    const auto seen = states_.try_emplace(state.position(), Seen{state.hash(), host.id()}).first->second;
    if (seen.hash != state.hash()) {
        return verdict_.fail(name + " and member " + std::to_string(seen.by) + " differ at position " +
                             std::to_string(state.position()));
    }
    if (consensus.commit() <= committed_) {
        return;
    }
    const std::int64_t before = std::exchange(committed_, consensus.commit());
    if (is_durable_) {
        check_holders(host, before);
    }
}

}  // namespace fulmar::sim
