/// A leader tells its followers which of them should start an election first if the leader fails. The
/// consensus is safe without this message.
/// threads: plain values, with no shared state.
#pragma once

#include "cluster/member_schema.h"

namespace fulmar::cluster {

struct SuccessorSchema : sbe::Schema<"fulmar.cluster.successor", 7161, 1,
                             sbe::Description<"The follower that a cluster's leader wants to succeed it.">> {
};

/// The leader sends this when its choice changes, and then several times a second.
/// term: the sender's leadership term.  successor: the id of the chosen follower.
struct SuccessorNamed : sbe::Message<SuccessorSchema, "SuccessorNamed", 1, ClusterIdField, FromField, ToField,
                            sbe::Field<"term", 4, std::int64_t>, sbe::Field<"successor", 5, std::int32_t>> {};

}  // namespace fulmar::cluster
