/// The schema that members of a cluster speak among each other. It is ours, and its id is none of Aeron's, so
/// that whatever strays from one to the other is refused by its first bytes.
/// threads: values.
#pragma once

#include <cstdint>

#include "fulmar/sbe/description.h"
#include "raft/types.h"

namespace fulmar::cluster {

/// Versions of the protocol between members. Each member tells the others which one it reads (member_auth.h),
/// and nobody sends it a message of a later one, so that members of two builds can be in one cluster.
///
/// The messages of a version never change. What a newer build has to say besides is a message of a new
/// schema, which names the version that has brought it.
enum class ProtocolVersion : std::uint16_t {
    kFirst = 0,       ///< consensus, catch-up and snapshots
    kComparison = 1,  ///< and what members compare (comparison_schema.h)
    kShortMac = 2,    ///< and sessions that are sealed with SipHash (member_auth.h)
    kVitals = 3,      ///< and their clocks and standing (vitals_schema.h)
    kHistory = 4,     ///< and their levels and histories (level_schema.h), and a layer's messages
    kFast = 5,        ///< and a leader's successor, heartbeats that pledge, and no MAC without a key
    kSettings = 6,    ///< and the settings that must agree (settings_schema.h)
    kCalls = 7,       ///< and calls to members that do not answer (call_schema.h)
    kLinks = 8,       ///< and the state of their drivers' links (vitals_schema.h)
    kView = 9,        ///< and the leader's view of the service (view_schema.h)
    kSilences = 10,   ///< and the clients that are silent (silence_schema.h)
};
/// Of this build.
inline constexpr ProtocolVersion kOwnProtocol = ProtocolVersion::kSilences;

struct MemberSchema : sbe::Schema<"fulmar.cluster.members", 7100, 1,
                          sbe::Description<"What members of a cluster say to each other.">> {
    static constexpr ProtocolVersion kProtocol = ProtocolVersion::kFirst;
};

/// Who speaks to whom, in which cluster.
struct Direction {
    std::int32_t cluster_id = 0;
    raft::MemberId from = raft::kNobody;
    raft::MemberId to = raft::kNobody;

    bool operator==(const Direction&) const = default;
    [[nodiscard]] Direction reversed() const { return {cluster_id, to, from}; }
};

/// What every message begins with.
using ClusterIdField = sbe::Field<"clusterId", 1, std::int32_t>;
using FromField = sbe::Field<"from", 2, std::int32_t>;
using ToField = sbe::Field<"to", 3, std::int32_t>;

/// The direction that a message claims.
template <class View>
[[nodiscard]] Direction direction_of(const View& message) {
    return {
        message.template get<"clusterId">(), message.template get<"from">(), message.template get<"to">()};
}
template <class Encoder>
void put_direction(Encoder& encoder, const Direction& direction) {
    encoder.template set<"clusterId">(direction.cluster_id)
        .template set<"from">(direction.from)
        .template set<"to">(direction.to);
}

}  // namespace fulmar::cluster
