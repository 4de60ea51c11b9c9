/// The parts of a member that know which cluster it is in, who else belongs to it, and how that changes.
/// threads: the member's.
#pragma once

#include "cluster_member/membership/address_book.h"
#include "cluster_member/membership/founding.h"
#include "cluster_member/membership/level_steps.h"
#include "cluster_member/membership/membership_commands.h"
#include "cluster_member/membership/peer_histories.h"
#include "cluster_member/membership/supersession.h"
#include "cluster_member/membership_steps.h"

namespace fulmar::cluster {

struct MembershipParts {
    /// All of these outlive the parts.
    struct Ports {
        MemberOptions& options;
        raft::Node& node;
        ConsensusLinks& links;
        FormerMembers& former;
        MemberComparison& comparison;
        const StateMachine& state;
        const MemberHealth& health;
        LogAppender& log;
    };

    /// `stored` is what the log on the disk says.
    MembershipParts(const Ports& on, const HistoryScan& stored, const Secret& draw)
        : histories({on.options, on.links, on.former, on.state}, stored.lineage()),
          book({on.options, on.node, on.links, on.state, on.health}, stored.member_records()),
          founding({on.options, on.node, on.links, histories, book}),
          levels({on.options, on.node, on.links, histories, on.state, on.log}, draw),
          steps({on.options, on.node, on.state, on.health, on.log}),
          supersession(
              {on.options, on.node, on.state, on.links, on.former, histories, founding, steps, on.log}),
          commands({on.options, on.node, on.state, on.health, on.former, histories, levels, on.comparison,
              book, steps}) {}

    /// Returns the HistoryNotice that clients get.
    [[nodiscard]] std::vector<std::byte> notice(bool has_leader, Instant now) const {
        return histories.notice(has_leader, supersession.is_superseded(), supersession.is_kept(), now);
    }

    PeerHistories histories;
    AddressBook book;
    Founding founding;
    LevelSteps levels;
    MembershipSteps steps;
    Supersession supersession;
    MembershipCommands commands;
};

}  // namespace fulmar::cluster
