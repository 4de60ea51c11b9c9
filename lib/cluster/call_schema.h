/// The messages by which members find out that there are two clusters (lib/decisions/0075).
/// threads: plain values, with no shared state.
#pragma once

#include "cluster/member_schema.h"
#include "fulmar/sbe/value.h"

namespace fulmar::cluster {

struct CallSchema : sbe::Schema<"fulmar.cluster.calls", 7175, 1,
                        sbe::Description<"How members find out that there are two clusters.">> {
    static constexpr ProtocolVersion kProtocol = ProtocolVersion::kCalls;
};

/// Tells a silent member that it belongs to the sender's cluster, so that it does not found another one. The
/// message needs no session, and is followed by its MAC.
/// firstHigh, firstLow: the id of the cluster's first history.
/// foundedAt: when that history began, or 0 if the cluster was created at level 1.
/// seat: the sender's own member record (an encoded MemberSeat), if an operator's command has added it.
struct MemberCall
    : sbe::Message<CallSchema, "MemberCall", 1, ClusterIdField, FromField, ToField,
          sbe::Field<"firstHigh", 4, std::uint64_t>, sbe::Field<"firstLow", 5, std::uint64_t>,
          sbe::Field<"historyHigh", 6, std::uint64_t>, sbe::Field<"historyLow", 7, std::uint64_t>,
          sbe::Field<"foundedAt", 8, std::int64_t>, sbe::Data<"seat", 9, sbe::VarBytes>> {};

/// A follower tells its leader that another cluster has superseded theirs, so that the leader suspends the
/// cluster. The follower repeats this while it is in contact with the other cluster.
/// branch: the log position at which the other cluster was recovered from this one. It is 0 at level 1, and
/// -1 if the other cluster was not recovered from this one but founded before it.
struct RivalHeard : sbe::Message<CallSchema, "RivalHeard", 2, ClusterIdField, FromField, ToField,
                        sbe::Field<"branch", 4, std::int64_t>> {};

}  // namespace fulmar::cluster
