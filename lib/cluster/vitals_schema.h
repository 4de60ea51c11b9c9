/// Members ask each other for their wall clocks and their Standing: whether they are voters, learners,
/// catching up, and so on. The consensus does not depend on these messages.
/// threads: plain values, with no shared state.
#pragma once

#include "cluster/member_schema.h"

namespace fulmar::cluster {

struct VitalsSchema : sbe::Schema<"fulmar.cluster.vitals", 7109, 3,
                          sbe::Description<"The clocks and the standing of a cluster's members.">> {};

/// Asks a member for its clock and its standing.
/// askedAt: the sender's monotonic clock. The answer repeats it, which gives the round trip.
struct VitalsQuestion : sbe::Message<VitalsSchema, "VitalsQuestion", 1, ClusterIdField, FromField, ToField,
                            sbe::Field<"askedAt", 4, std::int64_t>> {};

/// Answers a VitalsQuestion, and repeats its askedAt. `clock` is the sender's wall clock, in ns since 1970.
/// standing: whether the sender is a voter, is catching up, and so on (Standing in health/member_health.h).
/// isSnapshotFailing: 1 if the sender's last snapshot has failed.
/// signs: flags for the sender's conditions, such as a disk that is nearly full (Sign in member_health.h).
/// layerState: a byte that the sender's layer shares with the other members (Layer::state_for_peers()).
/// placement: the sender's kind of port, its core, and whether it spins (layout/placement.h).
struct VitalsAnswer
    : sbe::Message<VitalsSchema, "VitalsAnswer", 2, ClusterIdField, FromField, ToField,
          sbe::Field<"askedAt", 4, std::int64_t>, sbe::Field<"clock", 5, std::int64_t>,
          sbe::Field<"standing", 6, std::uint8_t>, sbe::Field<"isSnapshotFailing", 7, std::uint8_t>,
          sbe::Field<"signs", 8, std::uint8_t, sbe::Since<2>>,
          sbe::Field<"layerState", 9, std::uint8_t, sbe::Since<2>>,
          sbe::Field<"placement", 10, std::int32_t, sbe::Since<3>>> {};

/// The two messages above, sorted by template id.
using VitalsMessages = sbe::Messages<VitalsQuestion, VitalsAnswer>;

struct LinkVitalsSchema : sbe::Schema<"fulmar.cluster.links", 7178, 1,
                              sbe::Description<"The state of the links of a member's driver.">> {};

/// The state of a member's sealed links. A member whose driver has a `secure-dir` sends this before each
/// VitalsAnswer.
/// mode: whether the driver accepts, sends or requires sealed packets (a layout::LinkMode).
/// troubles: the troubles of those links, encoded as in health/trouble_list.h.
struct LinkVitals : sbe::Message<LinkVitalsSchema, "LinkVitals", 1, ClusterIdField, FromField, ToField,
                        sbe::Field<"mode", 4, std::uint8_t>, sbe::Data<"troubles", 5, sbe::VarBytes>> {};

}  // namespace fulmar::cluster
