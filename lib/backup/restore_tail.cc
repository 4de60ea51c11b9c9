#include "backup/restore_tail.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "cluster/backup_claims.h"
#include "cluster/history_schema.h"
#include "cluster/membership_message.h"
#include "raft/given_up_disks.h"
#include "sequencer/order/encoded.h"
#include "sequencer/order/keeping_entries.h"
#include "wire/frame.h"

namespace fulmar::backup {
namespace {

/// Half of a frame stays free, for members that join later and for disks that `recover` gives up.
void give_up_old_disks(const RestorePlan& plan, raft::Membership& next) {
    std::vector<raft::Member> old = plan.cut.membership.members;
    // The last members' disks come first, since they are the likeliest to come back.
    std::stable_partition(
        old.begin(), old.end(), [](const raft::Member& each) { return !raft::stands_for_given_up(each); });
    std::vector<std::byte> room(static_cast<std::size_t>(plan.cluster.mtu - wire::kDataHeaderLength) / 2);
    for (const raft::Member& member : old) {
        raft::Membership longer = next;
        raft::give_up(longer, member.disk);
        if (cluster::encode_membership(0, longer, room) == 0) {
            return;
        }
        next = std::move(longer);
    }
}

/// A claim without a head is taken over by the next backup of that name. The leader misses it until then.
std::vector<std::byte> awaited_claim(
    const cluster::BranchPlan& tail, const std::string& name, const Place& begin) {
    const cluster::BackupHead none{};
    return sequencer::encoded<cluster::BackupReached>(name.size() + none.size(), [&](auto& entry) {
        entry.template set<"leadershipTermId">(tail.term).template set<"timestamp">(tail.time_ns);
        entry.template set<"position">(begin.position);
        entry.template data<"name">(name).template data<"head">(std::span<const std::byte>(none));
    });
}

}  // namespace

cluster::BranchPlan plan_tail(
    const RestorePlan& plan, const RestoreDraw& draw, std::vector<raft::Member> members) {
    cluster::BranchPlan tail;
    tail.term = cluster::branch_term(plan.cut.term, draw.term);
    tail.membership.members = std::move(members);
    give_up_old_disks(plan, tail.membership);
    tail.history = draw.history;
    tail.cause = cluster::BranchCause::kRestored;
    tail.time_ns = std::max(draw.time_ns, plan.cut.place.time_ns);
    tail.carried = plan.cut.batch;
    if (!tail.carried.empty()) {
        base::store_le(tail.carried.data(),
            sbe::header_length<sequencer::Batch> + sbe::offset_of<sequencer::Batch, "leadershipTerm">,
            tail.term);
    }
    const sequencer::EntryStamp stamp{tail.term, tail.time_ns};
    for (const ApplicationSnapshot& snapshot : plan.application_snapshots) {
        tail.entries.push_back(sequencer::kept_entry(stamp, snapshot.kept));
    }
    if (plan.cluster.is_sequencer && plan.begin.position > 0) {
        tail.entries.push_back(sequencer::released_entry(stamp, plan.begin));
    }
    for (const auto& [names, rate] : plan.later_limits) {
        tail.entries.push_back(sequencer::limited_entry(stamp, names.first, names.second, rate));
    }
    for (const std::string& name : plan.cut.backups) {
        tail.entries.push_back(awaited_claim(tail, name, plan.begin));
    }
    return tail;
}

}  // namespace fulmar::backup
