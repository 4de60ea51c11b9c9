#include "metrics/member_watch.h"

#include <algorithm>

#include "base/units.h"
#include "cluster_member/member_counters.h"
#include "health/member_health.h"
#include "metrics/member_reading.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::metrics {
namespace {

namespace of_member = cluster::counter_type;
using cluster::Standing;

std::string_view standing_word(
    const MemberReading& member, std::int32_t id, std::optional<Standing> standing) {
    return !standing                                                                  ? ""
           : standing == Standing::kOtherDisk && member.health.has_only_restarted(id) ? "restarted"
                                                                                      : to_string(*standing);
}

MemberRow local_row(const MemberReading& member) {
    const CounterValues& own = member.own;
    const bool campaigns = own.find(of_member::kNodeRole) == 1;
    MemberRow row{.cluster = member.cluster,
        .member = member.id,
        .is_local = true,
        .role = member.leads() ? "leader"
                : campaigns    ? "candidate"
                               : "follower",
        .term = own.find(of_member::kTerm)};
    if (member.silence || member.health.standing == Standing::kRemoved) {
        row.role = "unknown";
    }
    if (member.silence) {
        return row;
    }
    row.standing = standing_word(member, member.health.id, own.state<Standing>(cluster::kStandingCounter));
    row.position = own.find(of_member::kApplied).value_or(own.find(of_member::kCommitPosition).value_or(0));
    row.disk_free = own.known(cluster::counter_of(&cluster::MemberHealth::disk_free));
    if (const auto age = own.known(cluster::counter_of(&cluster::MemberHealth::snapshot_age_ns))) {
        row.snapshot_age = nanoseconds(*age);
    }
    return row;
}

MemberRow peer_row(const MemberReading& member, std::int32_t id, const CounterValues& peer) {
    MemberRow row{.cluster = member.cluster, .member = id, .role = "unknown"};
    // What a member has acknowledged is gone with its disk.
    if (member.leads() && peer.state<Standing>(of_member::kPeerStanding) != Standing::kOtherDisk) {
        row.position = peer.known(of_member::kPeerAcknowledged);
    }
    const auto standing = peer.is_set(of_member::kPeerLink) ? peer.state<Standing>(of_member::kPeerStanding)
                                                            : Standing::kUnreachable;
    row.standing = standing_word(member, id, standing);
    if (standing == Standing::kUnreachable) {
        return row;
    }
    const bool is_leader = member.own.find(of_member::kLeaderId) == id;
    if (is_leader || row.position) {
        row.role = is_leader ? "leader" : "follower";
        row.term = member.own.find(of_member::kTerm);
    }
    row.clock_difference = member.health.peer(id).clock_difference;
    return row;
}

void judge_member(MemberRow& row, const MemberReading& member, const Look& look) {
    if (member.silence) {
        return add_trouble(row, *member.silence, look);
    }
    const std::string subject = std::to_string(row.member.value_or(raft::kNobody));
    for (health::Trouble& trouble : troubles_of(member.health)) {
        trouble.figures.erase("free");  // The row has a column for it.
        if (row_of(trouble.kind).about == health::About::kMember && trouble.subject == subject) {
            add_trouble(row, trouble, look);
        }
    }
    if (row.is_local && member.own.is_set(sequencer::counter_type::kDisabled)) {
        add_trouble(row,
            health::Trouble{health::Kind::kSequencerDisabled, subject}.when("follows", !member.leads()),
            look);
    } else if (member.leads() && !row.position && row.matter.empty()) {
        add_trouble(row, health::Trouble{health::Kind::kCatchingUp, subject}.when("unheard", true), look);
    }
}

void judge_lag(MemberRow& row, Trail& trail, const Look& look, std::int64_t commit) {
    if (!row.position) {
        return;
    }
    row.lag = lead_of(commit, *row.position);
    row.delay = trail.lag(look.now(), commit, *row.position);
    if (row.delay >= kBehindAfter) {
        health::Trouble behind{
            health::Kind::kMemberBehind, std::to_string(row.member.value_or(raft::kNobody))};
        add_trouble(row, behind.with("size", base::size_text(row.lag)), look);
    }
}

}  // namespace

std::vector<MemberRow> MemberWatch::rows(const Look& look) {
    auto last = std::exchange(trails_, {});
    std::vector<MemberRow> rows;
    for (const MemberReading& member : read_members(look)) {
        std::vector<MemberRow> members{local_row(member)};
        // A member that has stopped or was removed knows nothing about the others any more.
        if (!member.silence && member.health.standing != Standing::kRemoved) {
            for (const auto& [id, peer] : member.peers) {
                members.push_back(peer_row(member, id, peer));
            }
        }
        std::ranges::sort(members, {}, &MemberRow::member);
        for (MemberRow& row : members) {
            const std::pair key(member.client, row.member.value_or(raft::kNobody));
            Trail& trail = trails_[key] = std::move(last[key]);
            judge_member(row, member, look);
            judge_lag(row, trail, look, member.own.find(of_member::kLeaderCommit).value_or(0));
            rows.push_back(std::move(row));
        }
    }
    return rows;
}

}  // namespace fulmar::metrics
