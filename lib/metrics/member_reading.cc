#include "metrics/member_reading.h"

#include <utility>

#include "cluster_member/member_counters.h"
#include "health/member_health.h"
#include "layout/stream_counters.h"
#include "metrics/counter_fields.h"
#include "sequencer/leader/counters.h"

namespace fulmar::metrics {
namespace {

CounterValues& subject_of(const observe::CounterView& counter, MemberReading& member) {
    using namespace cluster::counter_type;
    const std::int32_t type = counter.type_id;
    if (type == kPeerAcknowledged || type == kPeerLink || type == kPeerStanding ||
        type == kPeerClockDifference) {
        return member.peers[key_field<std::int32_t>(counter.key, cluster::kMemberIdInKey)];
    }
    if ((type >= sequencer::counter_type::kApplicationState &&
            type <= sequencer::counter_type::kCanaryDifferences) ||
        (type >= sequencer::counter_type::kActiveVersion && type <= sequencer::counter_type::kIsOptional)) {
        const std::string name(layout::channel_in_key(counter.key, sequencer::kNameLengthInKey));
        return (type == sequencer::counter_type::kGatewayState ? member.gateways : member.applications)[name];
    }
    if (type >= sequencer::counter_type::kClaimBytes && type <= sequencer::counter_type::kSnapshotBytes) {
        return member.holders[std::string(layout::channel_in_key(counter.key, sequencer::kNameLengthInKey))];
    }
    if (type == kBackupClaimBytes || type == kBackupClaimState) {
        static_assert(cluster::kBackupNameInKey == sequencer::kNameLengthInKey, "both label metrics alike");
        return member.backups[std::string(layout::channel_in_key(counter.key, cluster::kBackupNameInKey))];
    }
    return member.own;
}

}  // namespace

bool MemberReading::leads() const {
    return own.find(cluster::counter_type::kNodeRole) == 2;
}

std::vector<MemberReading> read_members(const Look& look) {
    using namespace cluster::counter_type;
    std::vector<MemberReading> members;
    for (const observe::CounterView& role : look.counters()) {
        if (role.type_id != kNodeRole) {
            continue;
        }
        MemberReading& member = members.emplace_back();
        member.client = role.owner_id;
        member.cluster = key_field<std::int32_t>(role.key, 0);
        member.silence = look.silence_of(role.owner_id);
        for (const observe::CounterView& counter : look.counters()) {
            if (counter.owner_id != member.client) {
                continue;
            }
            subject_of(counter, member).set(counter.type_id, counter.value);
            if (counter.type_id == kLeaderId) {
                member.id = key_field<std::int32_t>(counter.key, cluster::kMemberIdInKey);
            }
        }
        // A member that asks whether it would be elected still names the leader that it has lost.
        if (role.value == 1) {
            member.own.set(kLeaderId, raft::kNobody);
        }
        std::erase_if(member.peers, [](const auto& each) { return !each.second.known(kPeerLink); });
    }
    return members;
}

std::string why_member_is_not_ready(const Look& look) {
    using namespace cluster::counter_type;
    for (const MemberReading& member : read_members(look)) {
        cluster::MemberHealth health;
        health.standing = member.own.state<cluster::Standing>(kStanding).value_or(cluster::Standing::kVoter);
        // A new counter holds 0 until the member sets it, and our term 0 never has a leader.
        const bool is_before_first_term = member.own.find(kStanding) && member.own.find(kTerm) == 0;
        health.has_leader = member.own.find(kLeaderId) != raft::kNobody && !is_before_first_term;
        if (!member.silence.empty()) {
            return "the member does not work: " + member.silence;
        }
        health.is_superseded = member.own.is_set(kSuperseded);
        health.is_in_memory = member.own.is_set(kInMemory);
        health.needs_recovery = member.own.is_set(kNeedsRecovery);
        if (health.standing == cluster::Standing::kOtherDisk && member.id && !health.is_in_memory &&
            !health.needs_recovery) {
            // Anybody may read the probe, so it names no directory.
            return "the member has lost its disk and has no vote: take it in with `fulmar cluster replace " +
                   std::to_string(*member.id) + "`, and give its `driver-dir` as --dir";
        }
        if (!health.why_not_ready().empty()) {
            return std::string(health.why_not_ready());
        }
    }
    return "";
}

}  // namespace fulmar::metrics
