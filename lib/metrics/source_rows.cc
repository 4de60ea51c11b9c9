#include "metrics/source_rows.h"

#include <algorithm>
#include <utility>

#include "base/units.h"
#include "metrics/families.h"
#include "metrics/member_reading.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::metrics {
namespace {

namespace of_source = sequencer::counter_type;

health::Trouble loop_trouble(
    const MemberReading& member, const std::string& name, const CounterValues& values) {
    const auto other = std::ranges::find_if(member.applications, [&](const auto& each) {
        return each.first != name &&
               each.second.find(of_source::kAnswerLoop) == values.find(of_source::kAnswerLoop);
    });
    return health::Trouble{health::Kind::kAnswerLoop, name}.with(
        "other", other == member.applications.end() ? "" : other->first);
}

SourceRow application_row(
    const MemberReading& member, const std::string& name, const CounterValues& values, const Look& look) {
    SourceRow row{.cluster = member.cluster,
        .name = name,
        .state =
            state_name(of_source::kApplicationState, values.find(of_source::kApplicationState).value_or(-1)),
        .replicas = values.known(of_source::kReplicasLive),
        .standbys = values.known(of_source::kStandbys),
        .diverged = values.known(of_source::kReplicasDiverged),
        .lowest_version = values.known(of_source::kVersionLowest),
        .highest_version = values.known(of_source::kVersionHighest),
        .lag = values.known(of_source::kApplicationLag),
        .canaries = values.known(of_source::kCanaries),
        .canary_outputs = values.known(of_source::kCanaryOutputs),
        .canary_differences = values.known(of_source::kCanaryDifferences),
        .active_version = values.known(of_source::kActiveVersion),
        .parked = values.known(of_source::kReplicasParked).value_or(0)};
    if (const auto age = values.known(of_source::kApplicationSnapshotAgeMs)) {
        row.snapshot_age = milliseconds(std::min(*age, INT64_MAX / milliseconds(1).ns));
    }
    const auto number = [&values](std::int32_t type) {
        return static_cast<std::uint64_t>(values.known(type).value_or(0));
    };
    const sequencer::ApplicationFacts facts{.name = name,
        .state = values.state<sequencer::ApplicationState>(of_source::kApplicationState)
                     .value_or(sequencer::ApplicationState::kRunning),
        .is_awaited = values.is_set(of_source::kApplicationAwaited),
        .has_standby = row.standbys > 0,
        .has_diverged = row.diverged > 0,
        .log = values.state<sequencer::LogClaim>(of_source::kApplicationLog)
                   .value_or(sequencer::LogClaim::kNone),
        .does_canary_differ = row.canary_differences > 0,
        .is_optional = values.is_set(of_source::kIsOptional),
        .is_handing_over = values.is_set(of_source::kHandingOver),
        .faults = {number(of_source::kStoppedAt), number(of_source::kReplicasParked),
            number(of_source::kHungProcess), number(of_source::kUnloadableSnapshot),
            member.faults.contains(name) ? member.faults.at(name) : ""}};
    for (const health::Trouble& trouble : troubles_of(facts)) {
        // From level 2 on, a claim on the whole log is a trouble only when it nears its limit.
        if (trouble.kind != health::Kind::kNeedsSnapshot || !member.own.find(of_source::kOldestIndex)) {
            add_trouble(row, trouble, look);
        }
    }
    if (values.is_set(of_source::kAnswerLoop)) {
        add_trouble(row, loop_trouble(member, name, values), look);
    }
    if (values.is_set(of_source::kIsOverloaded)) {
        add_trouble(row, {health::Kind::kOverloaded, name}, look);
    }
    if (values.is_set(of_source::kIsUnlisted)) {
        add_trouble(row, {health::Kind::kUnlisted, name}, look);
    }
    if (values.is_set(of_source::kIsOnlyEager)) {
        add_trouble(row, {health::Kind::kOnlyEager, name}, look);
    }
    const auto time_of = [&number](std::int32_t type) {
        return base::duration_text(
            milliseconds(static_cast<std::int64_t>(std::min<std::uint64_t>(number(type), INT32_MAX))));
    };
    if (values.is_set(of_source::kReplicaBehindMs)) {
        add_trouble(row,
            health::Trouble{health::Kind::kReplicaBehind, name}.with(
                "time", time_of(of_source::kReplicaBehindMs)),
            look);
    }
    if (values.is_set(of_source::kRecoversSlowly)) {
        add_trouble(row,
            health::Trouble{health::Kind::kSlowRecovery, name}.with("time", time_of(of_source::kRecoveryMs)),
            look);
    }
    if (values.is_set(of_source::kHandOverDoubted)) {
        add_trouble(row, {health::Kind::kHandOverDoubted, name}, look);
    }
    if (const std::uint64_t had = number(of_source::kLastOfReplicas); had > 0) {
        add_trouble(row, health::Trouble{health::Kind::kLastReplica, name}.with("replicas", had), look);
    }
    return row;
}

SourceRow gateway_row(
    const MemberReading& member, const std::string& name, const CounterValues& values, const Look& look) {
    using sequencer::GatewayState;
    SourceRow row{.cluster = member.cluster,
        .name = name,
        .is_gateway = true,
        .state = state_name(of_source::kGatewayState, values.find(of_source::kGatewayState).value_or(-1))};
    const auto state_of = [](const CounterValues& each) {
        return each.state<GatewayState>(of_source::kGatewayState);
    };
    if (state_of(values) == GatewayState::kNoFeed) {
        // Gateways without counters may be served. If none is, the member's own cause says so.
        const bool serves_any = member.own.is_set(of_source::kSourcesNotShown) ||
                                std::ranges::any_of(member.gateways, [&](const auto& each) {
                                    return state_of(each.second) == GatewayState::kOpen;
                                });
        add_trouble(row, health::Trouble{health::Kind::kNoFeed, name}.when("mild", serves_any), look);
    }
    return row;
}

}  // namespace

std::vector<SourceRow> source_rows(const Look& look) {
    std::vector<SourceRow> rows;
    for (const MemberReading& member : read_members(look)) {
        if (member.silence) {
            continue;
        }
        for (const auto& [name, values] : member.applications) {
            rows.push_back(application_row(member, name, values, look));
        }
        for (const auto& [name, values] : member.gateways) {
            rows.push_back(gateway_row(member, name, values, look));
        }
    }
    std::erase_if(rows, [](const SourceRow& row) { return row.state.empty(); });
    std::ranges::stable_sort(rows, {}, [](const SourceRow& row) {
        return std::pair(-static_cast<int>(row.severity), row.is_gateway && row.state != "open");
    });
    return rows;
}

}  // namespace fulmar::metrics
