#include "metrics/cluster_watch.h"

#include <algorithm>
#include <utility>

#include "base/units.h"
#include "cluster_member/member_counters.h"
#include "health/member_health.h"
#include "metrics/families.h"
#include "metrics/member_reading.h"
#include "metrics/trail.h"
#include "sequencer/leader/counters.h"

namespace fulmar::metrics {
namespace {

namespace of_cluster = cluster::counter_type;

void judge_quorum(ClusterRow& row, const MemberReading& member, const Look& look) {
    if (member.own.state<cluster::Standing>(of_cluster::kStanding) == cluster::Standing::kRemoved) {
        row.failures_bearable.reset();  // It knows nothing of the others any more.
        return;
    }
    const std::int64_t voters = member.own.find(of_cluster::kVoters).value_or(0);
    const auto configured_peers = std::ranges::count_if(look.counters(), [&](const auto& counter) {
        return counter.type_id == of_cluster::kPeerLink && counter.owner_id == member.client;
    });
    const auto learners = std::ranges::count_if(member.peers, [](const auto& peer) {
        return peer.second.template state<cluster::Standing>(of_cluster::kPeerStanding) ==
               cluster::Standing::kPermanentLearner;
    });
    if (member.own.is_set(of_cluster::kNeedsRecovery)) {
        add_matter(row, Severity::kCritical,
            "too few members have a vote to elect a leader; if no member leads, `fulmar cluster status` says how to recover");
    } else if (row.failures_bearable && *row.failures_bearable < 0) {
        add_matter(row, Severity::kCritical, "too few members are left to go on");
    } else if (row.failures_bearable == 0 && configured_peers - learners >= 2) {
        // A cluster that is configured with one or two voters never bears a failure, so that is no news.
        add_matter(row, Severity::kWarning, "the next failure of a member stops it");
        if (voters < 3 && configured_peers > std::ssize(member.peers)) {
            row.matter += "; take the removed members in with `fulmar cluster replace ID`";
        }
    }
    if (const auto leaving = member.own.known(of_cluster::kLeavingVoter)) {
        add_matter(row, Severity::kWarning,
            "member " + std::to_string(*leaving) + " loses its vote as soon as the other voters answer");
    }
    if (voters > 2 && voters % 2 == 0) {
        add_matter(row, Severity::kWarning, "it has an even number of voters; promote or demote a member");
    }
}

void judge_inputs(ClusterRow& row, const CounterValues& own) {
    using sequencer::InputState;
    const auto inputs = own.state<sequencer::InputState>(sequencer::counter_type::kInputs);
    if (own.is_set(of_cluster::kSuperseded)) {
        add_matter(row, Severity::kCritical,
            "another cluster has taken its place; `fulmar cluster status` says what to do");
    } else if (inputs == sequencer::InputState::kRefused) {
        add_matter(row, Severity::kCritical, "it refuses the gateways' messages");
    } else if (own.is_set(of_cluster::kSuspended) || inputs == sequencer::InputState::kSuspended) {
        add_matter(row, Severity::kWarning, "it is suspended; run `fulmar cluster resume`");
    } else if (inputs == sequencer::InputState::kHeld &&
               own.find(sequencer::counter_type::kInputsStoppedMs) > 1000) {
        add_matter(row, Severity::kWarning,
            own.is_set(sequencer::counter_type::kDiskAtReserve)
                ? "the gateways' messages wait"
                : "the gateways' messages wait for an application");
    }
}

void judge_time_and_log(ClusterRow& row, const CounterValues& own) {
    if (const Duration ahead = nanoseconds(own.find(of_cluster::kTimeAhead).value_or(0));
        ahead > cluster::kTimeAheadMax) {
        add_matter(row, Severity::kWarning,
            "its time is ahead of the members' clocks by " + base::duration_text(ahead));
    }
    const auto needed = own.known(sequencer::counter_type::kLogNeeded);
    const auto allowed = own.known(sequencer::counter_type::kLogAllowed);
    // At level 2, judge_holder() names the application.
    if (needed && allowed && *needed > *allowed / 2 && !own.find(sequencer::counter_type::kOldestIndex)) {
        add_matter(row, Severity::kWarning,
            "an application needs a snapshot: it starts from " + base::size_text(*needed) +
                " of log, and members keep " + base::size_text(*allowed));
    }
}

void judge_retention(ClusterRow& row, const CounterValues& own) {
    namespace of_order = sequencer::counter_type;
    if (own.is_set(of_order::kDiskAtReserve)) {
        add_matter(row, Severity::kCritical,
            "a member's disk has only its reserve left; `fulmar sequencer status` names it");
    }
    if (own.is_set(of_order::kSnapshotsLacking)) {
        add_matter(row, Severity::kWarning,
            "a member lacks a snapshot or claimed log; see `fulmar sequencer status`");
    }
    if (own.is_set(of_order::kRetentionShortened)) {
        const std::int64_t kept_ms =
            std::min(own.known(of_order::kTimeKeptMs).value_or(0), INT64_MAX / milliseconds(1).ns);
        add_matter(row, Severity::kWarning,
            "it keeps only " + base::duration_text(milliseconds(kept_ms)) + " of log, less than `retention`");
    }
    if (own.find(of_order::kSourceIds) >= sequencer::kSourceIdsAlarm) {
        add_matter(row, Severity::kWarning, "four fifths of the source ids are taken");
    }
}

void judge_backup_claim(ClusterRow& row, const std::string& name, const CounterValues& values) {
    using cluster::BackupClaimState;
    const auto state =
        values.state<BackupClaimState>(of_cluster::kBackupClaimState).value_or(BackupClaimState::kFine);
    const std::string who = "backup '" + name + "'";
    if (state == BackupClaimState::kLost) {
        add_matter(row, Severity::kCritical, "the log that " + who + " needs is removed");
    } else if (state != BackupClaimState::kFine) {
        const bool is_half = state == BackupClaimState::kHalf;
        add_matter(row, is_half ? Severity::kWarning : Severity::kCritical,
            who + " holds " + base::size_text(values.known(of_cluster::kBackupClaimBytes).value_or(0)) +
                " of log, over " + (is_half ? "half" : "four fifths") + " of the limit");
    }
}

void judge_holder(ClusterRow& row, const std::string& name, const CounterValues& values) {
    namespace of_order = sequencer::counter_type;
    using sequencer::ClaimState;
    using sequencer::SnapshotsState;
    const std::string who = "'" + name + "'";
    const std::string holds =
        who + " holds " + base::size_text(values.known(of_order::kClaimBytes).value_or(0)) + " of log";
    switch (values.state<ClaimState>(of_order::kClaimState).value_or(ClaimState::kFine)) {
        case ClaimState::kFine: break;
        case ClaimState::kHalf:
            add_matter(row, Severity::kWarning, holds + ", over half of the limit");
            break;
        case ClaimState::kFourFifths:
            add_matter(row, Severity::kCritical, holds + ", over four fifths of the limit");
            break;
        case ClaimState::kLost:
            add_matter(row, Severity::kCritical, "the log that " + who + " needs is removed");
            break;
        case ClaimState::kFull:
            add_matter(row, Severity::kCritical,
                "the log is full until " + who +
                    " has a new snapshot; start it, or give up its state with `fulmar sequencer retire " +
                    who + "`");
            break;
    }
    switch (values.state<SnapshotsState>(of_order::kSnapshotsState).value_or(SnapshotsState::kFine)) {
        case SnapshotsState::kFine: break;
        case SnapshotsState::kFailing:
            add_matter(row, Severity::kWarning, "the snapshots of " + who + " fail");
            break;
        case SnapshotsState::kUnusable:
            add_matter(row, Severity::kWarning, who + " has no usable snapshots");
            break;
        case SnapshotsState::kDisputed:
            add_matter(row, Severity::kWarning,
                who + " takes no snapshots until `fulmar sequencer continue " + who + "`");
            break;
    }
}

}  // namespace

std::vector<ClusterRow> ClusterWatch::rows(const Look& look) {
    auto last = std::exchange(rows_, {});
    const Duration interval = look.now() - std::exchange(looked_, look.now());
    std::vector<ClusterRow> rows;
    for (const MemberReading& member : read_members(look)) {
        // Aeron's members have no id in their counters, and none of the values below.
        if (!member.silence.empty() || !member.id) {
            continue;
        }
        const CounterValues& own = member.own;
        ClusterRow row{.cluster = member.cluster,
            .leader = own.known(of_cluster::kLeaderId),
            .is_leaders_view = member.leads(),
            .failures_bearable = own.find(of_cluster::kFailuresBearable),
            .inputs = state_name(
                sequencer::counter_type::kInputs, own.find(sequencer::counter_type::kInputs).value_or(-1)),
            .index = own.known(sequencer::counter_type::kSequencerIndex),
            .refused = own.known(sequencer::counter_type::kMessagesRefused),
            .gateways = own.known(sequencer::counter_type::kGatewaysOpen)};
        const ClusterRow& before = last[member.client];
        if (row.index && before.index > 0) {
            row.messages_per_s = rate_of(*row.index, before.index.value_or(0), interval);
        }
        judge_inputs(row, own);
        judge_quorum(row, member, look);
        judge_time_and_log(row, own);
        judge_retention(row, own);
        for (const auto& [name, values] : member.holders) {
            judge_holder(row, name, values);
        }
        for (const auto& [name, values] : member.backups) {
            judge_backup_claim(row, name, values);
        }
        rows.push_back(rows_[member.client] = row);
    }
    return rows;
}

}  // namespace fulmar::metrics
