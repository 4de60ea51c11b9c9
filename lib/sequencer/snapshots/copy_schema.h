/// The messages by which members replicate applications' snapshots among themselves.
/// threads: plain values, with no shared state.
#pragma once

#include <cstddef>
#include <cstdint>

#include "cluster/catchup_messages.h"
#include "sequencer/order/kept_snapshot_fields.h"

namespace fulmar::sequencer {

/// The files travel on this stream, to a member's catch-up address.
inline constexpr std::int32_t kCopyStreamId = 7118;
/// The most uploads that a leader accepts at a time. All of them fit into one PendingSnapshots.
inline constexpr std::size_t kUploadsMax = 8;

template <class... Fields>
using PendingGroupWith = sbe::Group<"uploads", 6, sbe::Field<"number", 7, std::uint64_t>, Fields...>;

/// The leader periodically tells all members to fetch the snapshots that replicas are uploading to it. The
/// leader logs each snapshot once a quorum holds it.
/// logPosition: the end of the leader's log. Any snapshot logged later is first announced in such a message.
/// number: identifies an upload within the leadership `term`.
struct PendingSnapshots
    : sbe::Message<cluster::FilesSchema, "PendingSnapshots", 10, cluster::ClusterIdField, cluster::FromField,
          cluster::ToField, sbe::Field<"term", 4, std::int64_t>, sbe::Field<"logPosition", 5, std::int64_t>,
          WithSnapshotFields<PendingGroupWith>> {};

/// Each member periodically tells all others which snapshots it holds, and how much room it has for the log.
/// The fields are those of MemberHoldings (peer_holdings.h).
struct Holdings : sbe::Message<cluster::FilesSchema, "Holdings", 11, cluster::ClusterIdField,
                      cluster::FromField, cluster::ToField, sbe::Field<"diskHigh", 4, std::uint64_t>,
                      sbe::Field<"diskLow", 5, std::uint64_t>, sbe::Field<"allowed", 6, std::int64_t>,
                      sbe::Field<"diskAllowed", 7, std::int64_t>, sbe::Field<"logBegin", 8, std::int64_t>,
                      sbe::Field<"heldDigest", 9, std::uint64_t>, sbe::Field<"term", 10, std::int64_t>,
                      sbe::Field<"isAtReserve", 11, std::uint8_t>, sbe::Field<"isTroubled", 12, std::uint8_t>,
                      sbe::Group<"uploads", 13, sbe::Field<"number", 14, std::uint64_t>,
                          sbe::Field<"isHeld", 15, std::uint8_t>>> {};

template <class... Fields>
using CopyRequestWith = sbe::Message<cluster::FilesSchema, "CopyRequest", 12, cluster::ClusterIdField,
    cluster::FromField, cluster::ToField, Fields..., sbe::Field<"sessionId", 4, std::int32_t>>;
/// Asks a member to publish this snapshot with this session id, to the requesting member's catch-up address.
struct CopyRequest : WithSnapshotFields<CopyRequestWith> {};

/// Refuses the CopyRequest with this session id: the member does not hold the snapshot, or will not send the
/// rest of it.
struct CopyRefusal : sbe::Message<cluster::FilesSchema, "CopyRefusal", 13, cluster::ClusterIdField,
                         cluster::FromField, cluster::ToField, sbe::Field<"sessionId", 4, std::int32_t>> {};

/// The messages above, sorted by template id.
using CopyMessages = sbe::Messages<PendingSnapshots, Holdings, CopyRequest, CopyRefusal>;

}  // namespace fulmar::sequencer
