/// A canary's report to the leader: how many outputs and states it has compared, and how many differ. The
/// report replaces the heartbeat (lib/decisions/0068). Its HeartbeatAnswer never asks for a snapshot.
/// threads: plain values, with no shared state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "sequencer/order/heartbeat.h"

namespace fulmar::sequencer {

struct CanaryReport {
    std::string name;  ///< the application's name
    std::string replica;
    std::uint64_t instance = 0;  ///< This field and the next four are as in ReplicaHeartbeat.
    ApplicationId application = 0;
    std::uint32_t version = 0;
    std::uint64_t applied = 0;
    bool is_live = false;
    std::uint64_t outputs = 0;  ///< This field and the next two are as in Findings.
    std::uint64_t states = 0;
    std::uint64_t differences = 0;
    std::uint64_t first_difference = 0;  ///< the index of the first difference
    std::uint64_t threw_at = 0;          ///< the index at which the canary has thrown; 0 while it runs

    [[nodiscard]] std::size_t names_length() const { return name.size() + replica.size(); }
};

template <template <class...> class Holder>
using WithCanaryFields = Holder<sbe::Field<"instance", 11, std::uint64_t>,
    sbe::Field<"applied", 12, std::uint64_t>, sbe::Field<"outputs", 13, std::uint64_t>,
    sbe::Field<"states", 14, std::uint64_t>, sbe::Field<"differences", 15, std::uint64_t>,
    sbe::Field<"firstDifference", 16, std::uint64_t>, ApplicationField, VersionField,
    sbe::Field<"isLive", 17, std::uint8_t>, sbe::Field<"threwAt", 20, std::uint64_t>,
    sbe::Data<"name", 18, sbe::VarAscii>, sbe::Data<"replica", 19, sbe::VarAscii>>;

template <class... Fields>
using CanaryRequestWith = sbe::Message<AttendSchema, "CanaryRequest", 3, Fields...>;
struct CanaryRequest : WithCanaryFields<CanaryRequestWith> {};

template <class To>
void put_canary(To&& to, const CanaryReport& report) {
    to.template set<"instance">(report.instance)
        .template set<"applied">(report.applied)
        .template set<"outputs">(report.outputs)
        .template set<"states">(report.states)
        .template set<"differences">(report.differences)
        .template set<"firstDifference">(report.first_difference)
        .template set<"threwAt">(report.threw_at)
        .template set<"application">(report.application)
        .template set<"version">(report.version)
        .template set<"isLive">(report.is_live ? 1 : 0);
    to.template data<"name">(report.name);
    to.template data<"replica">(report.replica);
}

template <class View>
[[nodiscard]] CanaryReport canary_of(const View& from) {
    return {.name = std::string(from.template data<"name">()),
        .replica = std::string(from.template data<"replica">()),
        .instance = from.template get<"instance">(),
        .application = from.template get<"application">(),
        .version = from.template get<"version">(),
        .applied = from.template get<"applied">(),
        .is_live = from.template get<"isLive">() != 0,
        .outputs = from.template get<"outputs">(),
        .states = from.template get<"states">(),
        .differences = from.template get<"differences">(),
        .first_difference = from.template get<"firstDifference">(),
        .threw_at = from.template get<"threwAt">()};
}

}  // namespace fulmar::sequencer
