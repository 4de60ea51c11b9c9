/// What a client may ask of an archive, by the driver that it comes from (decisions/0118).
/// threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "archive/messages.h"
#include "fulmar/counters_reader.h"
#include "fulmar/image.h"
#include "fulmar/link_peer.h"
#include "fulmar/sbe/dispatch.h"

namespace fulmar::archive {

/// All that clients send.
using ControlRequests = sbe::Messages<CloseSessionRequest, StartRecordingRequest, StopRecordingRequest,
    ReplayRequest, StopReplayRequest, ListRecordingsRequest, ListRecordingsForUriRequest,
    ListRecordingRequest, ExtendRecordingRequest, RecordingPositionRequest, TruncateRecordingRequest,
    StopRecordingSubscriptionRequest, StopPositionRequest, FindLastMatchingRecordingRequest,
    ListRecordingSubscriptionsRequest, BoundedReplayRequest, StopAllReplaysRequest, ReplicateRequest,
    StopReplicationRequest, StartPositionRequest, DetachSegmentsRequest, DeleteDetachedSegmentsRequest,
    PurgeSegmentsRequest, AttachSegmentsRequest, MigrateSegmentsRequest, AuthConnectRequest,
    ChallengeResponse, KeepAliveRequest, TaggedReplicateRequest, StartRecordingRequest2,
    ExtendRecordingRequest2, StopRecordingByIdentityRequest, ReplicateRequest2, MaxRecordedPositionRequest,
    ArchiveIdRequest, PurgeRecordingRequest, ReplayTokenRequest, UpdateChannelRequest>;

struct Rights {
    /// The archive's own driver counts as a member, and so does a client without a sealed link.
    LinkPeer peer{.name = "", .role = LinkRole::kMember};
    /// The archive's driver has a `secure-dir`, so `peer=` and `ats=` in a channel mean something.
    bool has_links = false;
    bool is_local = false;  ///< The requests come through shared memory.

    /// `counters` are those of the archive's driver.
    [[nodiscard]] static Rights of(const Image& requests, const CountersReader& counters);

    [[nodiscard]] bool is_sealed() const { return !peer.name.empty(); }
    /// Returns whether the stream comes from the same driver as the session.
    [[nodiscard]] bool is_peer_of(const Image& image) const;
    /// Returns whether it may stop a replay to this peer, or a recording of it.
    [[nodiscard]] bool may_stop(std::string_view owner) const {
        return peer.acts_as(LinkRole::kOperator) || owner == peer.name;
    }
    /// Returns why it may not send this kind of request, or an empty text if it may.
    [[nodiscard]] std::string why_not(std::uint16_t template_id) const;
    /// Returns why it may not write to topics, or an empty text if it may.
    [[nodiscard]] std::string why_no_writer(std::optional<LinkRole> least) const;
    /// Returns the text of a refusal. `rule` says who may do it instead.
    [[nodiscard]] std::string refusal(std::string_view rule) const;
};

/// A recording's source identity: the sender's address, and then ` peer=NAME` if the stream is sealed.
[[nodiscard]] std::string source_identity_of(const Image& image);
/// Returns whether a recording may be of this peer's stream. One that was made in the clear may be anybody's.
[[nodiscard]] bool may_be_from(std::string_view source_identity, std::string_view name);

}  // namespace fulmar::archive
