/// The messages by which members detect differences that should not exist: in their configured addresses, in
/// the services that they run, and in those services' state. The consensus does not depend on these messages.
/// threads: plain values, with no shared state.
#pragma once

#include "cluster/consensus_schema.h"

namespace fulmar::cluster {

struct ComparisonSchema : sbe::Schema<"fulmar.cluster.comparison", 7105, 1,
                              sbe::Description<"What members of a cluster compare.">> {};

/// The longest text in these messages. A longer one is truncated before it is sent.
/// units: bytes
inline constexpr std::size_t kComparedTextMax = 480;

/// One entry of the sender's configuration: members reach `member` at `address`, and clients at `ingress`.
/// isReached: the sender has opened a session with `member` at `address`, so that address works.
struct ListedMember : sbe::Message<ComparisonSchema, "ListedMember", 1, ClusterIdField, FromField, ToField,
                          sbe::Field<"member", 4, std::int32_t>, sbe::Field<"isReached", 5, YesNoType>,
                          sbe::Data<"address", 6, sbe::VarUtf8>, sbe::Data<"ingress", 7, sbe::VarUtf8>> {};

/// The names of the services that the sender runs. All members must run the same services.
struct RunningServices : sbe::Message<ComparisonSchema, "RunningServices", 2, ClusterIdField, FromField,
                             ToField, sbe::Data<"names", 4, sbe::VarUtf8>> {};

/// The leader's request for a state hash. When the follower has applied the log up to `position`, it sends
/// its StateHash to all members. `position` is the end of the leader's log, so no follower is past it yet.
struct HashRequest : sbe::Message<ComparisonSchema, "HashRequest", 3, ClusterIdField, FromField, ToField,
                         sbe::Field<"term", 4, std::int64_t>, sbe::Field<"position", 5, std::int64_t>> {};

/// The hash of the sender's state at `position`.
struct StateHash : sbe::Message<ComparisonSchema, "StateHash", 4, ClusterIdField, FromField, ToField,
                       sbe::Field<"position", 4, std::int64_t>, sbe::Field<"hash", 5, std::uint64_t>> {};

/// The messages above, sorted by template id.
using ComparisonMessages = sbe::Messages<ListedMember, RunningServices, HashRequest, StateHash>;

}  // namespace fulmar::cluster
