#include "metrics/member_watch.h"

#include <algorithm>

#include "base/units.h"
#include "cluster_member/member_counters.h"
#include "health/member_health.h"
#include "metrics/member_reading.h"
#include "sequencer/leader/counters.h"

namespace fulmar::metrics {
namespace {

namespace of_member = cluster::counter_type;
using cluster::Standing;

void judge_standing(MemberRow& row, const MemberReading& member, std::optional<Standing> standing) {
    if (!standing) {
        return;
    }
    row.standing = to_string(*standing);
    switch (*standing) {
        case Standing::kVoter:
        case Standing::kPermanentLearner: break;
        case Standing::kCatchingUp:
            add_matter(row, Severity::kWarning, "it is catching up with the log");
            break;
        case Standing::kLearner:
            add_matter(row, Severity::kWarning, "it has no vote until it has caught up");
            break;
        case Standing::kOtherDisk:
            if (member.own.is_set(of_member::kInMemory)) {
                row.standing = "restarted";
                add_matter(
                    row, Severity::kCritical, "it has restarted, and has no vote until a leader takes it in");
                break;
            }
            add_matter(row, Severity::kCritical, "it has lost its disk and has no vote");
            // `replace` needs a leader, and there is none until the cluster is recovered.
            if (!member.own.is_set(of_member::kNeedsRecovery)) {
                row.matter += "; run `fulmar cluster replace " +
                              std::to_string(row.member.value_or(raft::kNobody)) + "`";
            }
            break;
        case Standing::kUnreachable: add_matter(row, Severity::kCritical, "it cannot be reached"); break;
        case Standing::kRemoved:
            add_matter(row, Severity::kWarning, "it was removed from the cluster");
            break;
    }
}

bool is_removed(const MemberReading& member) {
    return member.own.state<Standing>(of_member::kStanding) == Standing::kRemoved;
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
    if (!member.silence.empty()) {
        row.role = "unknown";
        add_matter(row, Severity::kCritical, member.silence);
        return row;
    }
    row.position = own.find(of_member::kApplied).value_or(own.find(of_member::kCommitPosition).value_or(0));
    row.disk_free = own.known(of_member::kDiskFree);
    if (const auto age = own.known(of_member::kSnapshotAge)) {
        row.snapshot_age = nanoseconds(*age);
    }
    if (is_removed(member)) {
        row.role = "unknown";
        judge_standing(row, member, Standing::kRemoved);
        return row;
    }
    if (own.find(of_member::kLeaderId) == raft::kNobody) {
        add_matter(row, Severity::kCritical, "it knows no leader");
    }
    judge_standing(row, member, own.state<Standing>(of_member::kStanding));
    if (own.is_set(of_member::kDifferences)) {
        add_matter(row, Severity::kCritical, "members differ; `fulmar cluster status` says how");
    }
    if (own.is_set(sequencer::counter_type::kDisabled)) {
        add_matter(row, Severity::kCritical,
            "it holds an order, but its sequencer is not enabled; restart it with `sequencer.enabled = true`");
    }
    if (own.is_set(of_member::kClientsLost)) {
        add_matter(row, Severity::kWarning,
            "its last clients have timed out; start them, or run `fulmar cluster transfer ID` if they cannot reach it");
    }
    if (own.is_set(of_member::kDiskLow)) {
        add_matter(
            row, Severity::kCritical, "its disk is nearly full; make room, as `fulmar cluster status` says");
    }
    if (own.is_set(of_member::kMayFoundAlone)) {
        add_matter(row, Severity::kWarning,
            "it could found a second cluster after losing its disk; restart it with `may-found = false`");
    }
    if (own.is_set(of_member::kRingMissing)) {
        add_matter(row, Severity::kWarning,
            "it cannot make its ring, so commands take longer; `fulmar errors` says why");
    }
    if (own.is_set(of_member::kSnapshotFailing)) {
        add_matter(row, Severity::kWarning, "its last snapshot failed; `fulmar errors` says why");
    }
    if (own.is_set(of_member::kClockWrong)) {
        add_matter(row, Severity::kWarning, "its clock differs from the other members' clocks");
    }
    return row;
}

/// A difference is the peer's fault only if the local clock agrees with a quorum.
void judge_clock(MemberRow& row, const MemberReading& member, const CounterValues& peer) {
    const auto difference = peer.find(of_member::kPeerClockDifference);
    if (!difference || *difference == 0) {
        return;
    }
    row.clock_difference = nanoseconds(std::max(*difference, -INT64_MAX));
    const Duration size = nanoseconds(std::abs(row.clock_difference->ns));
    if (size > cluster::kClockDifferenceMax && !member.own.is_set(of_member::kClockWrong)) {
        add_matter(row, Severity::kWarning,
            "its clock is wrong: " + base::duration_text(size) + (*difference > 0 ? " ahead" : " behind"));
    }
}

MemberRow peer_row(const MemberReading& member, std::int32_t id, const CounterValues& peer) {
    MemberRow row{.cluster = member.cluster, .member = id, .role = "unknown"};
    if (member.leads()) {
        row.position = peer.known(of_member::kPeerAcknowledged);
    }
    const auto standing = peer.is_set(of_member::kPeerLink) ? peer.state<Standing>(of_member::kPeerStanding)
                                                            : Standing::kUnreachable;
    judge_standing(row, member, standing);
    if (standing == Standing::kUnreachable) {
        return row;
    }
    const bool is_leader = member.own.find(of_member::kLeaderId) == id;
    if (is_leader || row.position) {
        row.role = is_leader ? "leader" : "follower";
        row.term = member.own.find(of_member::kTerm);
    } else if (member.leads() && row.matter.empty()) {
        add_matter(row, Severity::kWarning, "it does not follow the leader's log yet");
    }
    judge_clock(row, member, peer);
    return row;
}

void judge_lag(MemberRow& row, Trail& trail, Instant now, std::int64_t commit) {
    if (!row.position) {
        return;
    }
    row.lag = lead_of(commit, *row.position);
    row.delay = trail.lag(now, commit, *row.position);
    if (row.delay >= kBehindAfter) {
        add_matter(row, Severity::kWarning, "it is behind the committed log by " + base::size_text(row.lag));
    }
}

}  // namespace

std::vector<MemberRow> MemberWatch::rows(const Look& look) {
    auto last = std::exchange(trails_, {});
    std::vector<MemberRow> rows;
    for (const MemberReading& member : read_members(look)) {
        std::vector<MemberRow> members{local_row(member)};
        // A member that has stopped or was removed knows nothing about the others any more.
        if (member.silence.empty() && !is_removed(member)) {
            for (const auto& [id, peer] : member.peers) {
                members.push_back(peer_row(member, id, peer));
            }
        }
        std::ranges::sort(members, {}, &MemberRow::member);
        for (MemberRow& row : members) {
            const std::pair key(member.client, row.member.value_or(raft::kNobody));
            Trail& trail = trails_[key] = std::move(last[key]);
            judge_lag(row, trail, look.now(), member.own.find(of_member::kLeaderCommit).value_or(0));
            rows.push_back(std::move(row));
        }
    }
    return rows;
}

}  // namespace fulmar::metrics
