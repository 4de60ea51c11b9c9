/// How a member passes an operator's command on to its leader, and gets the answer.
/// threads: plain values, with no shared state.
#pragma once

#include "cluster/member_schema.h"

namespace fulmar::cluster {

struct RelaySchema
    : sbe::Schema<"fulmar.cluster.relay", 7110, 1, sbe::Description<"Operators' commands between members.">> {
};

/// Forwards a command to the leader. The receiver does not forward it again.
/// command: an OperatorRequest (operator_schema.h), or a command for the layer.
struct RelayedCommand : sbe::Message<RelaySchema, "RelayedCommand", 1, ClusterIdField, FromField, ToField,
                            sbe::Data<"command", 4, sbe::VarBytes>> {};

/// The leader's answer to a RelayedCommand. The fields are those of an OperatorAnswer.
struct RelayedAnswer
    : sbe::Message<RelaySchema, "RelayedAnswer", 2, ClusterIdField, FromField, ToField,
          sbe::Field<"correlationId", 4, std::int64_t>, sbe::Field<"isTransient", 5, std::uint8_t>,
          sbe::Data<"refusal", 6, sbe::VarUtf8>> {};

}  // namespace fulmar::cluster
