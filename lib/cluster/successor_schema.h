/// A leader tells its followers which of them campaigns first when it falls silent. The consensus is safe
/// without this message, and older builds are not sent it (ProtocolVersion).
/// threads: values.
#pragma once

#include "cluster/member_schema.h"

namespace fulmar::cluster {

struct SuccessorSchema : sbe::Schema<"fulmar.cluster.successor", 7161, 1,
                             sbe::Description<"The follower that a cluster's leader wants to succeed it.">> {
    static constexpr ProtocolVersion kProtocol = ProtocolVersion::kFast;
};

/// It is sent when the choice changes, and then several times a second. term: the one that the sender leads.
struct SuccessorNamed : sbe::Message<SuccessorSchema, "SuccessorNamed", 1, ClusterIdField, FromField, ToField,
                            sbe::Field<"term", 4, std::int64_t>, sbe::Field<"successor", 5, std::int32_t>> {};

}  // namespace fulmar::cluster
