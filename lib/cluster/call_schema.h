/// Messages that prevent or detect a split of one cluster into two separate ones (lib/decisions/0075).
/// threads: plain values, with no shared state.
#pragma once

#include "cluster/member_schema.h"
#include "fulmar/sbe/value.h"

namespace fulmar::cluster {

struct CallSchema : sbe::Schema<"fulmar.cluster.calls", 7175, 1,
                        sbe::Description<"How members find out that there are two clusters.">> {};

/// Tells a member that has gone silent which cluster it belongs to. That member may have restarted with an
/// empty directory, and would otherwise create a second cluster. A MAC follows the message.
/// firstHigh, firstLow: the id of the cluster's first history.  historyHigh, historyLow: of its present one.
/// foundedAt: when the first history began, or 0 if the cluster was created at level 1 of the log.
/// seat: the sender's own member record (an encoded MemberSeat), if an operator has added the sender.
struct MemberCall
    : sbe::Message<CallSchema, "MemberCall", 1, ClusterIdField, FromField, ToField,
          sbe::Field<"firstHigh", 4, std::uint64_t>, sbe::Field<"firstLow", 5, std::uint64_t>,
          sbe::Field<"historyHigh", 6, std::uint64_t>, sbe::Field<"historyLow", 7, std::uint64_t>,
          sbe::Field<"foundedAt", 8, std::int64_t>, sbe::Data<"seat", 9, sbe::VarBytes>> {};

/// A follower reports to its leader that another cluster, the rival, has replaced theirs. The leader then
/// suspends its own cluster. The follower repeats the report for as long as it hears from the rival.
/// branch: the log position at which an operator recovered the rival from this cluster (0 at level 1).
/// The value -1 means that the rival was founded separately, and is the older cluster.
struct RivalHeard : sbe::Message<CallSchema, "RivalHeard", 2, ClusterIdField, FromField, ToField,
                        sbe::Field<"branch", 4, std::int64_t>> {};

}  // namespace fulmar::cluster
