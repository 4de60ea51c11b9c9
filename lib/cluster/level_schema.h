/// Members tell each other which levels they support, and which history their logs belong to.
/// threads: plain values, with no shared state.
#pragma once

#include "cluster/member_schema.h"

namespace fulmar::cluster {

struct LevelSchema : sbe::Schema<"fulmar.cluster.levels", 7114, 2,
                         sbe::Description<"The levels and histories of a cluster's members.">> {};

/// A member sends this when a session begins, and then several times a second.
/// newestLevel: the highest level that the sender's build supports.
/// firstLevel: the level that the sender is configured to give a new cluster.
/// usedUntil: the end of the sender's log, without trailing entries that only begin a term (used_log.h).
/// isResumed: 1 while the sender's cluster goes on by an operator's `resume`, although it was superseded.
/// branches: where each history of the sender's log begins. The oldest ones may be left out.
struct LevelReport
    : sbe::Message<LevelSchema, "LevelReport", 1, ClusterIdField, FromField, ToField,
          sbe::Field<"newestLevel", 4, std::uint16_t>, sbe::Field<"firstLevel", 5, std::uint16_t>,
          sbe::Field<"usedUntil", 6, std::int64_t>, sbe::Field<"isResumed", 12, std::uint8_t, sbe::Since<2>>,
          sbe::Group<"branches", 7, sbe::Field<"historyHigh", 8, std::uint64_t>,
              sbe::Field<"historyLow", 9, std::uint64_t>, sbe::Field<"branchPosition", 10, std::int64_t>,
              sbe::Field<"cause", 11, std::uint8_t>>> {};

}  // namespace fulmar::cluster
