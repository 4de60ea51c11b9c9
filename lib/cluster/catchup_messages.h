/// How a follower that has missed a part of the log asks for it, and says that it has enough; and how members
/// get each other's snapshots. Either comes as a stream of its own (lib/cluster_member/catchup_server.h,
/// file_server.h).
/// threads: values.
#pragma once

#include "cluster/member_schema.h"

namespace fulmar::cluster {

/// Follower to leader: publish the log from `position` on to my catch-up address, with this session id.
struct CatchupRequest : sbe::Message<MemberSchema, "CatchupRequest", 30, ClusterIdField, FromField, ToField,
                            sbe::Field<"term", 4, std::int64_t>, sbe::Field<"position", 5, std::int64_t>,
                            sbe::Field<"sessionId", 6, std::int32_t>> {};

/// Follower to leader: end that stream; what it would bring comes live, or from another leader.
struct CatchupStop : sbe::Message<MemberSchema, "CatchupStop", 31, ClusterIdField, FromField, ToField,
                         sbe::Field<"sessionId", 4, std::int32_t>> {};

/// Leader to follower: my log begins at `position` only, behind what you have asked for: get a snapshot.
struct CatchupRefusal : sbe::Message<MemberSchema, "CatchupRefusal", 32, ClusterIdField, FromField, ToField,
                            sbe::Field<"term", 4, std::int64_t>, sbe::Field<"position", 5, std::int64_t>> {};

/// To everybody, at intervals: the newest snapshot on my disk is of `position`; -1: I have none.
struct SnapshotHeld : sbe::Message<MemberSchema, "SnapshotHeld", 33, ClusterIdField, FromField, ToField,
                          sbe::Field<"position", 4, std::int64_t>> {};

/// To who holds one: publish your newest snapshot to my catch-up address, with this session id.
struct SnapshotRequest : sbe::Message<MemberSchema, "SnapshotRequest", 34, ClusterIdField, FromField, ToField,
                             sbe::Field<"sessionId", 4, std::int32_t>> {};

/// In the order of their template ids.
using CatchupMessages =
    sbe::Messages<CatchupRequest, CatchupStop, CatchupRefusal, SnapshotHeld, SnapshotRequest>;

/// A layer that keeps files of its own uses the template ids from 10 on.
struct FilesSchema : sbe::Schema<"fulmar.cluster.files", 7118, 1,
                         sbe::Description<"What members say to each other about the files that they keep.">> {
};

/// Leader to everybody, at intervals: a member that cannot go on with its own log begins with my snapshot of
/// `position`, so that it gets all that claims cover. 0: it needs no snapshot. -1: any new snapshot will do.
struct JoinAt : sbe::Message<FilesSchema, "JoinAt", 1, ClusterIdField, FromField, ToField,
                    sbe::Field<"position", 4, std::int64_t>> {};

/// Follower to leader, at intervals: I am such a member. Keep the log from there on, and learn its terms.
struct Joining : sbe::Message<FilesSchema, "Joining", 2, ClusterIdField, FromField, ToField> {};

/// As SnapshotRequest, for the snapshot of `position`. A member that lacks it does nothing.
struct OlderSnapshotRequest
    : sbe::Message<FilesSchema, "OlderSnapshotRequest", 3, ClusterIdField, FromField, ToField,
          sbe::Field<"sessionId", 4, std::int32_t>, sbe::Field<"position", 5, std::int64_t>> {};

/// In the order of their template ids.
using JoinMessages = sbe::Messages<JoinAt, Joining, OlderSnapshotRequest>;

}  // namespace fulmar::cluster
