/// Constructs and owns the parts of a member that deal with membership. They track which cluster the member
/// is in, who the other members are, and which members are being added or removed.
/// threads: the member's thread.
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
    /// All of these outlive this object.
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

    /// `stored` holds the history and the member records that were found in the log on disk.
    MembershipParts(const Ports& on, const HistoryScan& stored, const Secret& draw)
        : histories({on.options, on.node, on.links, on.former, on.state}, stored.lineage()),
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
