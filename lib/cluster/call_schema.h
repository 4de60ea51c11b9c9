/// The messages by which members find out that there are two clusters (lib/decisions/0075).
/// threads: values.
#pragma once

#include "cluster/member_schema.h"
#include "fulmar/sbe/value.h"

namespace fulmar::cluster {

struct CallSchema : sbe::Schema<"fulmar.cluster.calls", 7175, 1,
                        sbe::Description<"How members find out that there are two clusters.">> {
    static constexpr ProtocolVersion kProtocol = ProtocolVersion::kCalls;
};

/// The sender's membership lists the receiver. The message needs no session, and its MAC follows it.
/// firstHigh and firstLow: the cluster's first history. foundedAt: when that began, or 0 if the cluster was
/// created at level 1. seat: the sender's MemberSeat, if it was added by a command.
struct MemberCall
    : sbe::Message<CallSchema, "MemberCall", 1, ClusterIdField, FromField, ToField,
          sbe::Field<"firstHigh", 4, std::uint64_t>, sbe::Field<"firstLow", 5, std::uint64_t>,
          sbe::Field<"historyHigh", 6, std::uint64_t>, sbe::Field<"historyLow", 7, std::uint64_t>,
          sbe::Field<"foundedAt", 8, std::int64_t>, sbe::Data<"seat", 9, sbe::VarBytes>> {};

/// A follower repeats this to its leader while it hears a cluster that has taken their place.
/// branch: the position of the recovery, 0 at level 1, or -1 if that cluster is an older one.
struct RivalHeard : sbe::Message<CallSchema, "RivalHeard", 2, ClusterIdField, FromField, ToField,
                        sbe::Field<"branch", 4, std::int64_t>> {};

}  // namespace fulmar::cluster
