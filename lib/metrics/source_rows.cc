#include "metrics/source_rows.h"

#include <algorithm>
#include <utility>

#include "metrics/families.h"
#include "metrics/member_reading.h"
#include "sequencer/leader/counters.h"

namespace fulmar::metrics {
namespace {

namespace of_source = sequencer::counter_type;

void judge_application(SourceRow& row, sequencer::ApplicationState state, const CounterValues& values) {
    using sequencer::ApplicationState;
    const bool is_awaited = values.is_set(of_source::kApplicationAwaited);
    switch (state) {
        case sequencer::ApplicationState::kRunning: break;
        case sequencer::ApplicationState::kHalted:
            return add_matter(row, Severity::kWarning,
                "it is halted and answers no gateway's message; " +
                    (row.standbys > 0 ? "run `fulmar sequencer promote '" + row.name + "'`"
                                      : std::string("start a replica again to go on")));
        case sequencer::ApplicationState::kStarting:
            add_matter(
                row, is_awaited ? Severity::kWarning : Severity::kNotice, "no replica has caught up yet");
            break;
        case sequencer::ApplicationState::kBehind:
            add_matter(row, Severity::kWarning, "its fastest replica is behind the order");
            break;
        case sequencer::ApplicationState::kStalled:
            add_matter(
                row, Severity::kCritical, "it has stopped handling messages; a replica hangs or has died");
            break;
        case sequencer::ApplicationState::kAway:
            add_matter(row, is_awaited ? Severity::kCritical : Severity::kWarning,
                row.standbys > 0 ? "it has no live replica; run `fulmar sequencer promote '" + row.name + "'`"
                : !is_awaited
                    ? "it has no live replica; start one"
                    : "it has no live replica; start one, or stop waiting for it with `fulmar sequencer halt '" +
                          row.name + "'`, after which it answers no gateway's message");
            break;
        case sequencer::ApplicationState::kHeld:
            add_matter(row, Severity::kCritical,
                "it is held because its replicas disagree; run `fulmar sequencer continue '" + row.name +
                    "'` or `fulmar sequencer halt '" + row.name + "'`");
            break;
    }
    if (row.diverged > 0 && state != sequencer::ApplicationState::kHeld) {
        add_matter(row, Severity::kWarning, "a replica has diverged; `fulmar sequencer status` names it");
    }
    const auto claim = values.state<sequencer::LogClaim>(of_source::kApplicationLog);
    if (claim == sequencer::LogClaim::kLost) {
        add_matter(row, Severity::kCritical, "it could not start again; run `fulmar sequencer snapshot`");
    } else if (claim == sequencer::LogClaim::kWholeLog) {
        add_matter(
            row, Severity::kWarning, "members keep the whole log for it; run `fulmar sequencer snapshot`");
    }
}

SourceRow application_row(std::int32_t cluster, const std::string& name, const CounterValues& values) {
    SourceRow row{.cluster = cluster,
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
        .active_version = values.known(of_source::kActiveVersion)};
    if (const auto age = values.known(of_source::kApplicationSnapshotAgeMs)) {
        row.snapshot_age = milliseconds(std::min(*age, INT64_MAX / milliseconds(1).ns));
    }
    if (const std::int64_t index = values.known(of_source::kStoppedAt).value_or(0); index > 0) {
        add_matter(row, values.known(of_source::kIsOptional) > 0 ? Severity::kWarning : Severity::kCritical,
            "its replicas throw at index " + std::to_string(index) +
                "; `fulmar sequencer status` says what helps");
    }
    if (values.known(of_source::kHandingOver) > 0) {
        add_matter(row, Severity::kNotice, "it is handing over to another version");
    }
    if (const auto state = values.state<sequencer::ApplicationState>(of_source::kApplicationState)) {
        judge_application(row, *state, values);
    }
    if (row.canary_differences > 0) {
        add_matter(row, Severity::kNotice, "a canary differs; `fulmar sequencer status` says where");
    }
    return row;
}

}  // namespace

std::vector<SourceRow> source_rows(const Look& look) {
    std::vector<SourceRow> rows;
    for (const MemberReading& member : read_members(look)) {
        if (!member.silence.empty()) {
            continue;
        }
        for (const auto& [name, values] : member.applications) {
            rows.push_back(application_row(member.cluster, name, values));
        }
        for (const auto& [name, values] : member.gateways) {
            rows.push_back({.cluster = member.cluster,
                .name = name,
                .is_gateway = true,
                .state = state_name(
                    of_source::kGatewayState, values.find(of_source::kGatewayState).value_or(-1))});
        }
    }
    std::erase_if(rows, [](const SourceRow& row) { return row.state.empty(); });
    std::ranges::stable_sort(rows, {}, [](const SourceRow& row) {
        return std::pair(-static_cast<int>(row.severity), row.is_gateway && row.state != "open");
    });
    return rows;
}

}  // namespace fulmar::metrics
