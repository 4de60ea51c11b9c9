#include "metrics/cluster_watch.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "base/units.h"
#include "cluster_member/member_counters.h"
#include "health/member_health.h"
#include "metrics/families.h"
#include "metrics/member_reading.h"
#include "metrics/trail.h"
#include "sequencer/leader/status/counters.h"
#include "sequencer/leader/status/feed_counter.h"

namespace fulmar::metrics {
namespace {

namespace of_cluster = cluster::counter_type;
namespace of_order = sequencer::counter_type;
using health::Trouble;

void judge_order(const CounterValues& own, health::Troubles& found) {
    using health::Kind;
    const auto inputs = own.state<sequencer::InputState>(of_order::kInputs);
    if (inputs == sequencer::InputState::kRefused) {
        found.push_back({Kind::kInputsRefused});
    } else if (inputs == sequencer::InputState::kHeld && own.find(of_order::kInputsStoppedMs) > 1000) {
        found.push_back({Kind::kInputsHeld});
    }
    const auto old = sequencer::old_snapshot(
        own.find(of_order::kLogNeeded).value_or(0), own.find(of_order::kLogAllowed).value_or(-1));
    // At level 2, judge_holder() names the application.
    if (old && !own.find(of_order::kOldestIndex)) {
        found.push_back(*old);
    }
    if (own.is_set(of_order::kDiskAtReserve)) {
        found.push_back({Kind::kDiskAtReserve});
    }
    if (own.is_set(of_order::kSnapshotsLacking)) {
        found.push_back({Kind::kSnapshotsLacking});
    }
    if (own.is_set(of_order::kRetentionShortened)) {
        const std::int64_t kept_ms =
            std::min(own.known(of_order::kTimeKeptMs).value_or(0), INT64_MAX / milliseconds(1).ns);
        found.push_back(
            Trouble{Kind::kRetentionShortened}.with("kept", base::duration_text(milliseconds(kept_ms))));
    }
    if (const std::int64_t taken = own.find(of_order::kSourceIds).value_or(0);
        taken >= sequencer::kSourceIdsAlarm) {
        found.push_back(Trouble{Kind::kSourceIdsLow}.with("taken", taken));
    }
    if (const std::int64_t open = own.find(of_order::kFeedOpen).value_or(0); open > 0) {
        found.push_back(Trouble{Kind::kFeedOpen}.when("sealed", open > 1));
    }
    if (own.find(of_order::kLimits).value_or(0) > 0) {
        found.push_back({Kind::kLimited});
    }
    if (own.find(of_order::kTenantsNamesHeld).value_or(0) > 0) {
        found.push_back({Kind::kTenantsNameHeld});
    }
}

void judge_holder(const std::string& name, const CounterValues& values, health::Troubles& found) {
    using health::Kind;
    // These follow the numbers of ClaimState and SnapshotsState, which begin with kFine.
    constexpr std::array kOfClaim{Kind::kClaimHigh, Kind::kClaimNearLimit, Kind::kClaimLost, Kind::kLogFull};
    constexpr std::array kOfSnapshots{
        Kind::kSnapshotsFailing, Kind::kSnapshotsUnusable, Kind::kSnapshotsDisputed, Kind::kSnapshotDoubted};
    const auto judge = [&](std::int32_t type, std::span<const Kind> kinds) {
        if (const std::int64_t state = values.find(type).value_or(0);
            state > 0 && state <= std::ssize(kinds)) {
            const Kind kind = kinds[static_cast<std::size_t>(state - 1)];
            found.push_back(
                Trouble{kind, name}
                    .when("lost", kind == Kind::kClaimLost)
                    .with("size", base::size_text(values.known(of_order::kClaimBytes).value_or(0))));
        }
    };
    judge(of_order::kClaimState, kOfClaim);
    judge(of_order::kSnapshotsState, kOfSnapshots);
}

}  // namespace

std::vector<ClusterRow> ClusterWatch::rows(const Look& look) {
    auto last = std::exchange(rows_, {});
    const Duration interval = look.now() - std::exchange(looked_, look.now());
    std::vector<ClusterRow> rows;
    for (const MemberReading& member : read_members(look)) {
        // Aeron's members have no id in their counters, and none of the values below.
        if (member.silence || !member.id) {
            continue;
        }
        const CounterValues& own = member.own;
        ClusterRow row{.cluster = member.cluster,
            .leader = own.known(of_cluster::kLeaderId),
            .is_leaders_view = member.leads(),
            .failures_bearable = own.find(cluster::counter_of(&cluster::MemberHealth::failures_bearable)),
            .inputs = state_name(
                sequencer::counter_type::kInputs, own.find(sequencer::counter_type::kInputs).value_or(-1)),
            .index = own.known(sequencer::counter_type::kSequencerIndex),
            .refused = own.known(sequencer::counter_type::kMessagesRefused),
            .gateways = own.known(sequencer::counter_type::kGatewaysOpen)};
        const ClusterRow& before = last[member.client];
        if (row.index && before.index > 0) {
            row.messages_per_s = rate_of(*row.index, before.index.value_or(0), interval);
        }
        if (member.health.standing == cluster::Standing::kRemoved) {
            row.failures_bearable.reset();  // It knows nothing of the others any more.
        }
        health::Troubles found = troubles_of(member.health);
        judge_order(own, found);
        for (const auto& [name, values] : member.holders) {
            judge_holder(name, values, found);
        }
        for (const Trouble& trouble : found) {
            if (row_of(trouble.kind).about != health::About::kMember) {
                add_trouble(row, trouble, look);
            }
        }
        rows.push_back(rows_[member.client] = row);
    }
    return rows;
}

}  // namespace fulmar::metrics
