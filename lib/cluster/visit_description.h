/// What a member says about its cluster and its directory when a visitor sends Describe.
/// threads: values.  units: lengths in bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/history.h"
#include "cluster/visit_schema.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

struct ClusterDescription {
    struct Snapshot {
        std::int64_t position = 0;
        std::int64_t length = 0;

        bool operator==(const Snapshot&) const = default;
    };

    std::int32_t cluster_id = 0;
    std::int32_t member_id = 0;
    std::int64_t begin_position = 0;  ///< of this member's log; it may lie within a message
    /// ReadLog gets the log up to here, and `history` is the state at this position.
    std::int64_t commit_position = 0;
    std::int64_t time_ns = 0;  ///< the member's clock
    std::int32_t stream_id = 0;
    std::int32_t term_length = 0;
    std::int32_t mtu = 0;
    std::int32_t segment_length = 0;
    bool is_sequencer = false;
    History history;
    std::vector<Snapshot> snapshots;  ///< the member's own; the oldest comes first
    std::string services;             ///< as MemberOptions::services
};

inline void encode_description(const ClusterDescription& from, sbe::Encoder<Described>& to) {
    to.set<"clusterId">(from.cluster_id).set<"memberId">(from.member_id);
    to.set<"beginPosition">(from.begin_position).set<"commitPosition">(from.commit_position);
    to.set<"timeNs">(from.time_ns).set<"streamId">(from.stream_id).set<"termLength">(from.term_length);
    to.set<"mtu">(from.mtu).set<"segmentLength">(from.segment_length);
    to.set<"level">(static_cast<std::uint16_t>(from.history.level));
    to.set<"isSequencer">(static_cast<std::uint8_t>(from.is_sequencer));
    auto branches = to.group<"branches">();
    for (const Branch& each : from.history.branches) {
        auto branch = branches.add();
        branch.set<"historyHigh">(each.id.high).set<"historyLow">(each.id.low);
        branch.set<"position">(each.position).set<"timeNs">(each.time_ns);
        branch.set<"cause">(static_cast<std::uint8_t>(each.cause));
    }
    auto snapshots = to.group<"snapshots">();
    for (const ClusterDescription::Snapshot& each : from.snapshots) {
        snapshots.add().set<"position">(each.position).set<"length">(each.length);
    }
    to.data<"services">(from.services);
}

/// Returns nothing if `answer` is not a Described.
[[nodiscard]] inline std::optional<ClusterDescription> decode_description(std::span<const std::byte> answer) {
    const auto from = sbe::Decoder<Described>::decode(answer);
    if (!from) {
        return std::nullopt;
    }
    ClusterDescription to{.cluster_id = from->get<"clusterId">(),
        .member_id = from->get<"memberId">(),
        .begin_position = from->get<"beginPosition">(),
        .commit_position = from->get<"commitPosition">(),
        .time_ns = from->get<"timeNs">(),
        .stream_id = from->get<"streamId">(),
        .term_length = from->get<"termLength">(),
        .mtu = from->get<"mtu">(),
        .segment_length = from->get<"segmentLength">(),
        .is_sequencer = from->get<"isSequencer">() != 0,
        .history = {static_cast<Level>(from->get<"level">()), {}},
        .snapshots = {},
        .services = std::string(from->data<"services">())};
    for (const auto& each : from->group<"branches">()) {
        to.history.branches.push_back({{each.get<"historyHigh">(), each.get<"historyLow">()},
            static_cast<BranchCause>(each.get<"cause">()), each.get<"position">(), each.get<"timeNs">()});
    }
    for (const auto& each : from->group<"snapshots">()) {
        to.snapshots.push_back({each.get<"position">(), each.get<"length">()});
    }
    return to;
}

}  // namespace fulmar::cluster
