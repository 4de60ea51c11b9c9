/// A sequencer's leader tells its followers which gateways are silent, so that elections do not keep a dead
/// one's session open (lib/decisions/0147). The message is not logged, and may be lost.
/// threads: plain values, with no shared state.
#pragma once

#include "cluster/member_schema.h"

namespace fulmar::cluster {

struct SilenceSchema : sbe::Schema<"fulmar.cluster.silence", 7180, 1,
                           sbe::Description<"The clients from which a cluster's leader hears nothing.">> {};

/// A long list takes several messages.
/// first: the place of this message's first client in the list. 0 begins a new list.
struct SilentClients : sbe::Message<SilenceSchema, "SilentClients", 1, ClusterIdField, FromField, ToField,
                           sbe::Field<"first", 4, std::uint32_t>,
                           sbe::Group<"clients", 5, sbe::Field<"clusterSessionId", 6, std::int64_t>,
                               sbe::Field<"milliseconds", 7, std::uint32_t>>> {};

}  // namespace fulmar::cluster
