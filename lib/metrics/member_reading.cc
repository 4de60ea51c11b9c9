#include "metrics/member_reading.h"

#include <algorithm>
#include <utility>

#include "cluster_member/member_counters.h"
#include "health/cause_label.h"
#include "health/member_health.h"
#include "layout/stream_counters.h"
#include "metrics/counter_fields.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::metrics {
namespace {

CounterValues& subject_of(const observe::CounterView& counter, MemberReading& member) {
    using namespace cluster::counter_type;
    const std::int32_t type = counter.type_id;
    if (type == kPeerAcknowledged || type == kPeerLink || type == kPeerStanding ||
        type == kPeerClockDifference || type == kPeerSigns || type == kPeerRefusal) {
        return member.peers[key_field<std::int32_t>(counter.key, cluster::kMemberIdInKey)];
    }
    if ((type >= sequencer::counter_type::kApplicationState &&
            type <= sequencer::counter_type::kCanaryDifferences) ||
        (type >= sequencer::counter_type::kReplicasParked && type <= sequencer::counter_type::kFault) ||
        (type >= sequencer::counter_type::kActiveVersion && type <= sequencer::counter_type::kIsOptional)) {
        const std::string name(layout::channel_in_key(counter.key, sequencer::kNameLengthInKey));
        return (type == sequencer::counter_type::kGatewayState ? member.gateways : member.applications)[name];
    }
    if ((type >= sequencer::counter_type::kAnswerLoop && type <= sequencer::counter_type::kLastOfReplicas) ||
        type == sequencer::counter_type::kIsOverloaded ||
        (type >= sequencer::counter_type::kRecoveryMs && type <= sequencer::counter_type::kHandOverDoubted)) {
        return member
            .applications[std::string(layout::channel_in_key(counter.key, sequencer::kNameLengthInKey))];
    }
    if (type >= sequencer::counter_type::kClaimBytes && type <= sequencer::counter_type::kSnapshotBytes) {
        return member.holders[std::string(layout::channel_in_key(counter.key, sequencer::kNameLengthInKey))];
    }
    if (type == kBackupClaimBytes || type == kBackupClaimState || type == kBackupSilence ||
        type == kBackupGaps) {
        static_assert(cluster::kBackupNameInKey == sequencer::kNameLengthInKey, "both label metrics alike");
        return member.backups[std::string(layout::channel_in_key(counter.key, cluster::kBackupNameInKey))];
    }
    return member.own;
}

cluster::PeerHealth peer_health(std::int32_t id, const CounterValues& values) {
    using namespace cluster::counter_type;
    using cluster::Standing;
    const std::int64_t difference = values.find(kPeerClockDifference).value_or(0);
    cluster::PeerHealth peer{id,
        !values.known(kPeerLink)    ? Standing::kRemoved
        : !values.is_set(kPeerLink) ? Standing::kUnreachable
                                    : values.state<Standing>(kPeerStanding).value_or(Standing::kVoter),
        difference == 0 ? std::nullopt : std::optional(nanoseconds(std::max(difference, -INT64_MAX)))};
    peer.signs = values.state<std::uint8_t>(kPeerSigns).value_or(0);
    return peer;
}

void read_zone(const observe::CounterView& counter, cluster::ZoneHealth& zone) {
    using namespace cluster::counter_type;
    const std::int64_t value = counter.value;
    const auto time = value < 0 ? std::nullopt : std::optional(nanoseconds(value));
    switch (counter.type_id) {
        case kZoneIndexesBehind:
            zone.indexes_behind = value < 0 ? std::nullopt : std::optional(static_cast<std::uint64_t>(value));
            break;
        case kZoneTimeBehind: zone.time_behind = time; break;
        case kZoneRoundTrip: zone.round_trip = time; break;
        case kZoneLack: zone.lack = static_cast<cluster::ZoneLack>(static_cast<std::uint8_t>(value)); break;
        case kZoneBehind: zone.is_behind = value > 0; break;
        case kZoneNotReady: zone.is_not_ready = value > 0; break;
        default:
            (value > 0 ? zone.voters : zone.learners)
                .push_back(key_field<std::int32_t>(counter.key, cluster::kMemberIdInKey));
    }
}

std::vector<cluster::ZoneHealth> zones_of(const MemberReading& member, const Look& look) {
    using namespace cluster::counter_type;
    std::vector<cluster::ZoneHealth> zones;
    for (const observe::CounterView& counter : look.counters()) {
        if (counter.owner_id == member.client && counter.type_id >= kZoneIndexesBehind &&
            counter.type_id <= kZoneVoter) {
            const std::string name(layout::channel_in_key(counter.key, cluster::kBackupNameInKey));
            const auto known = std::ranges::find(zones, name, &cluster::ZoneHealth::name);
            read_zone(counter, known != zones.end() ? *known : zones.emplace_back(cluster::ZoneHealth{name}));
        }
    }
    return zones;
}

/// A counter that Aeron's members lack counts as fine.
cluster::MemberHealth health_of(const MemberReading& member, const Look& look) {
    using namespace cluster::counter_type;
    const CounterValues& own = member.own;
    cluster::MemberHealth health;
    health.id = member.id.value_or(raft::kNobody);
    for (const cluster::HealthFact& fact : cluster::kHealthFacts) {
        fact.set(health, own.find(fact.counter));
    }
    // A new counter holds 0 until the member sets it, and our term 0 never has a leader.
    const bool has_no_term = own.find(cluster::kStandingCounter) && own.find(kTerm) == 0;
    health.has_leader = own.find(kLeaderId) != raft::kNobody && !has_no_term;
    health.leads = member.leads();
    health.is_new = has_no_term && own.find(kLeaderId) == raft::kNobody;
    health.has_differences = own.is_set(kDifferences);
    for (const auto& [id, values] : member.peers) {
        health.peers.push_back(peer_health(id, values));
        if (values.is_set(kPeerRefusal)) {
            const auto why =
                std::ranges::find(look.counters(), values.find(kPeerRefusal), &observe::CounterView::id);
            const bool is_there =
                why != look.counters().end() && why->type_id == layout::counter_type::kLinkRefusedAddress;
            health.refusals[id].line = is_there ? health::link_text(why->label) : "";
        }
    }
    for (const auto& [name, values] : member.backups) {
        if (values.is_set(kBackupSilence)) {
            health.silent_backups[name] = nanoseconds(values.known(kBackupSilence).value_or(0));
        }
        if (values.is_set(kBackupGaps)) {
            health.backup_gaps[name] = values.known(kBackupGaps).value_or(0);
        }
        health.backups.push_back({name, values.known(kBackupClaimBytes).value_or(0),
            values.state<cluster::BackupClaimState>(kBackupClaimState)
                .value_or(cluster::BackupClaimState::kFine)});
    }
    health.zones = zones_of(member, look);
    return health;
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
            if (counter.type_id == sequencer::counter_type::kFault && counter.value > 0) {
                member.faults.emplace(layout::channel_in_key(counter.key, sequencer::kNameLengthInKey),
                    sequencer::fault_in_label(counter.label));
            }
            // While one such counter takes over from another, the new one is 0 at first.
            if (counter.type_id == kCause && (!member.cause || counter.value > 0)) {
                member.cause = health::cause_in_label(counter.label, nanoseconds(counter.value));
            }
            if (counter.type_id == kLeaderId) {
                member.id = key_field<std::int32_t>(counter.key, cluster::kMemberIdInKey);
            }
        }
        // A member that asks whether it would be elected still names the leader that it has lost.
        if (role.value == 1) {
            member.own.set(kLeaderId, raft::kNobody);
        }
        member.health = health_of(member, look);
        std::erase_if(member.peers, [](const auto& each) { return !each.second.known(kPeerLink); });
    }
    return members;
}

std::string why_member_is_not_ready(const Look& look) {
    for (const MemberReading& member : read_members(look)) {
        if (member.silence) {
            return "the member does not work: " + words_for(*member.silence).text;
        }
        // Anybody may read the probe, so it names no directory.
        if (std::string why = member.health.why_not_ready({.where = ", and give its `driver-dir` as --dir"});
            !why.empty()) {
            return why;
        }
    }
    return "";
}

}  // namespace fulmar::metrics
