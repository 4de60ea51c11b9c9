#include "metrics/member_watch.h"

#include <algorithm>

#include "cluster_member/member_counters.h"
#include "metrics/counter_fields.h"
#include "metrics/units.h"

namespace fulmar::metrics {
namespace {

namespace of_member = cluster::counter_type;

/// What the counters of one member say.
struct MemberView {
    struct Peer {
        std::int64_t acknowledged = -1;
        std::int64_t link = -1;
    };

    std::int32_t cluster = 0;
    std::optional<std::int32_t> id;
    std::optional<std::int64_t> role;
    std::optional<std::int64_t> term;
    std::optional<std::int64_t> leader;
    std::optional<std::int64_t> applied;
    std::int64_t commit = 0;
    std::int64_t leader_commit = 0;
    std::int64_t differences = 0;
    std::map<std::int32_t, Peer> peers;

    [[nodiscard]] bool leads() const { return role == 2; }
};

std::map<std::int64_t, MemberView> views_by_owner(const Look& look) {
    std::map<std::int64_t, MemberView> views;
    for (const observe::CounterView& counter : look.counters()) {
        const std::int64_t owner = counter.owner_id;
        const auto member = key_field<std::int32_t>(counter.key, cluster::kMemberIdInKey);
        switch (counter.type_id) {
            case of_member::kNodeRole:
                views[owner].cluster = key_field<std::int32_t>(counter.key, 0);
                views[owner].role = counter.value;
                break;
            case of_member::kLeaderId:
                views[owner].id = member;
                views[owner].leader = counter.value;
                break;
            case of_member::kTerm: views[owner].term = counter.value; break;
            case of_member::kCommitPosition: views[owner].commit = counter.value; break;
            case of_member::kApplied: views[owner].applied = counter.value; break;
            case of_member::kLeaderCommit: views[owner].leader_commit = counter.value; break;
            case of_member::kDifferences: views[owner].differences = counter.value; break;
            case of_member::kPeerAcknowledged: views[owner].peers[member].acknowledged = counter.value; break;
            case of_member::kPeerLink: views[owner].peers[member].link = counter.value; break;
            default: break;
        }
    }
    std::erase_if(views, [](const auto& each) { return !each.second.role; });
    return views;
}

MemberRow local_row(const MemberView& view, std::string silence) {
    MemberRow row{.cluster = view.cluster,
        .member = view.id,
        .is_local = true,
        .role = view.leads()     ? "leader"
                : view.role == 1 ? "candidate"
                                 : "follower",
        .term = view.term,
        .position = view.applied.value_or(view.commit)};
    if (!silence.empty()) {
        row.matter = std::move(silence);
    } else if (view.role == 1 || view.leader == raft::kNobody) {
        row.matter = "it knows no leader";
    } else if (view.differences > 0) {
        row.matter = "members differ; `fulmar cluster status` says how";
    }
    row.severity = row.matter.empty() ? Severity::kNone : Severity::kCritical;
    return row;
}

MemberRow peer_row(const MemberView& view, std::int32_t id, const MemberView::Peer& peer) {
    MemberRow row{.cluster = view.cluster, .member = id, .role = "unknown"};
    if (view.leads() && peer.acknowledged >= 0) {
        row.position = peer.acknowledged;
    }
    if (peer.link == 0) {
        row.severity = Severity::kCritical;
        row.matter = "it cannot be reached";
    } else if (view.leader == id || row.position) {
        row.role = view.leader == id ? "leader" : "follower";
        row.term = view.term;
    } else if (view.leads()) {
        row.severity = Severity::kWarning;
        row.matter = "it does not follow the leader's log yet";
    }
    return row;
}

void judge_lag(MemberRow& row, Trail& trail, Instant now, std::int64_t commit) {
    if (!row.position) {
        return;
    }
    row.lag = lead_of(commit, *row.position);
    row.delay = trail.lag(now, commit, *row.position);
    if (row.delay >= kBehindAfter) {
        row.severity = std::max(row.severity, Severity::kWarning);
        row.matter += std::string(row.matter.empty() ? "" : "; ") + "it is behind the committed log by " +
                      size_text(static_cast<double>(row.lag));
    }
}

}  // namespace

std::vector<MemberRow> MemberWatch::rows(const Look& look) {
    auto last = std::exchange(trails_, {});
    std::vector<MemberRow> rows;
    for (const auto& [owner, view] : views_by_owner(look)) {
        std::vector<MemberRow> members{local_row(view, look.silence_of(owner))};
        for (const auto& [id, peer] : view.peers) {
            if (peer.link >= 0) {
                members.push_back(peer_row(view, id, peer));
            }
        }
        std::ranges::sort(members, {}, &MemberRow::member);
        for (MemberRow& row : members) {
            const std::pair key(owner, row.member.value_or(raft::kNobody));
            Trail& trail = trails_[key] = std::move(last[key]);
            judge_lag(row, trail, look.now(), view.leader_commit);
            rows.push_back(std::move(row));
        }
    }
    return rows;
}

}  // namespace fulmar::metrics
