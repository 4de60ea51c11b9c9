/// The messages that keep a member from rejoining with its old disk after a recovery.
///
/// A recovery lets a cluster continue after it has lost a quorum of its disks. It gives up the missing disks
/// for good (raft/given_up_disks.h).
/// threads: plain values, with no shared state.
#pragma once

#include "cluster/member_schema.h"

namespace fulmar::cluster {

struct RecoverySchema : sbe::Schema<"fulmar.cluster.recovery", 7106, 1,
                            sbe::Description<"What members say of disks that were given up.">> {};

/// The id of the sender's disk. This is the first message in each session.
struct OwnDisk : sbe::Message<RecoverySchema, "OwnDisk", 1, ClusterIdField, FromField, ToField,
                     sbe::Field<"diskHigh", 4, std::uint64_t>, sbe::Field<"diskLow", 5, std::uint64_t>> {};

/// Refuses the recipient, because a recovery has given up the recipient's disk. The fields are the disk's id.
struct DiskGivenUp : sbe::Message<RecoverySchema, "DiskGivenUp", 2, ClusterIdField, FromField, ToField,
                         sbe::Field<"diskHigh", 4, std::uint64_t>, sbe::Field<"diskLow", 5, std::uint64_t>> {
};

/// The messages above, sorted by template id.
using RecoveryMessages = sbe::Messages<OwnDisk, DiskGivenUp>;

}  // namespace fulmar::cluster
