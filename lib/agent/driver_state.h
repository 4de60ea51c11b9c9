/// The objects the conductor manages and how they refer to each other. Pointers go to objects held by
/// unique_ptr in the conductor's tables, and each is unlinked before its object dies.
/// threads: the conductor; what sender and receiver own lies inside the cores and endpoints.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "agent/channel_endpoint.h"
#include "agent/log_files.h"
#include "config/channel_params.h"
#include "config/stream_traits.h"
#include "fulmar/time.h"
#include "layout/events.h"
#include "observe/counters.h"
#include "port/memory_map.h"
#include "port/resolver.h"
#include "transport/image.h"
#include "transport/ipc_publication.h"
#include "transport/network_publication.h"

namespace fulmar::agent {

/// Whether a stream waits for a subscription. source: Aeron's untethered subscriptions.
enum class Tether : std::uint8_t {
    kTethered,  ///< always
    kActive,    ///< while it keeps up, and for some time longer
    kLinger,    ///< its client was told that the image is over, and may not have heard yet
    kResting,   ///< no more, until it comes back
};

/// How long a subscription that need not be waited for may lag behind; is still served after it was told; and
/// rests.
struct UntetheredTimeouts {
    /// As the channel says, else the driver's options.
    [[nodiscard]] static UntetheredTimeouts of(
        const DriverOptions& options, const config::ChannelParams& params) {
        UntetheredTimeouts timeouts;
        timeouts.window_limit =
            params.untethered_window_limit_timeout.value_or(options.untethered_window_limit_timeout);
        timeouts.linger = params.untethered_linger_timeout.value_or(
            options.untethered_linger_timeout.value_or(timeouts.window_limit));
        timeouts.resting = params.untethered_resting_timeout.value_or(options.untethered_resting_timeout);
        return timeouts;
    }

    Duration window_limit{};
    Duration linger{};
    Duration resting{};
};

/// What both kinds of publication have in common.
struct PublicationState {
    std::string channel;  ///< as its first client wrote it
    config::ChannelParams params;
    config::StreamTraits traits;
    std::int64_t registration_id = 0;
    std::int64_t client_id = 0;  ///< its first client's, for the counters
    std::int32_t stream_id = 0;
    std::int32_t session_id = 0;
    std::int32_t initial_term_id = 0;
    std::int64_t initial_position = 0;
    std::int32_t mtu = 0;
    UntetheredTimeouts untethered;
    bool is_exclusive = false;
    int references = 0;
    LogFile log;
    std::vector<std::int32_t> counter_ids;  ///< freed with it
};

struct NetworkPublicationState : PublicationState {
    SendChannelEndpoint* endpoint = nullptr;
    std::unique_ptr<transport::NetworkPublication> core;
    bool announced_end = false;  ///< spies heard ON_UNAVAILABLE_IMAGE
    bool is_end_told = false;    ///< to the sender, which may rest
    bool removing = false;       ///< the sender was told; waiting for released_by_sender

    [[nodiscard]] bool takes_readers() const { return core->takes_spies() && !core->options().is_hidden; }
};

struct IpcPublicationState : PublicationState {
    std::unique_ptr<transport::IpcPublication> core;
    bool announced_end = false;  ///< subscribers heard ON_UNAVAILABLE_IMAGE
    bool is_rejected = false;    ///< no subscriber is linked until:
    Instant rejected_until;

    [[nodiscard]] bool takes_readers() const { return core->takes_subscribers() && !is_rejected; }
};

struct ImageState {
    enum class Phase : std::uint8_t {
        kActive,
        kReleasing,  ///< clients were told; the receiver is letting go
        kLinger,     ///< clients may still read their mapping
    };

    std::int64_t correlation_id = 0;
    std::int64_t client_id = 0;  ///< whose subscription it was made for
    std::int32_t session_id = 0;
    std::int32_t stream_id = 0;
    std::string channel;
    std::string source_identity;
    const LinkPeer* peer = nullptr;
    ReceiveChannelEndpoint* endpoint = nullptr;
    std::unique_ptr<transport::Image> core;
    LogFile log;
    std::vector<std::int32_t> counter_ids;
    bool rejoin = true;
    UntetheredTimeouts untethered;
    bool requests_response = false;
    bool is_rejected = false;
    std::string reject_reason;  ///< set once; the receiver reads it
    Phase phase = Phase::kActive;
    Instant linger_deadline;

    [[nodiscard]] bool takes_readers() const { return phase == Phase::kActive && core->takes_subscribers(); }
};

/// A subscription; or what a multi-destination subscription listens to by IPC or as a spy, which has the
/// subscription's registration id, and a channel, parameters and images of its own.
struct SubscriptionState {
    std::string channel;
    config::ChannelParams params;
    config::StreamTraits traits;
    std::int64_t registration_id = 0;
    std::int64_t destination_id = -1;  ///< of the command that added the destination; -1: is none
    std::int64_t client_id = 0;
    std::int32_t stream_id = 0;
    ReceiveChannelEndpoint* endpoint = nullptr;  ///< null for IPC and spies
    std::string spied_channel;                   ///< of a spy: canonical form of what it listens to
    bool reliable = true;
    bool rejoin = true;
    Tether tether = Tether::kTethered;           ///< of its new links
    bool awaits_response = false;                ///< its session is not known yet
    bool is_left_behind = false;                 ///< A stream's patience with it is over.
    std::vector<std::int32_t> kept_counter_ids;  ///< Its client may still write them. Freed with it.

    [[nodiscard]] bool wants_session(std::int32_t session_id) const {
        return params.session_id ? *params.session_id == session_id : !awaits_response;
    }
    [[nodiscard]] bool wants(const ImageState& image) const {
        return endpoint != nullptr && endpoint == image.endpoint && stream_id == image.stream_id &&
               wants_session(image.session_id);
    }
    [[nodiscard]] bool wants(const IpcPublicationState& publication) const {
        return params.is_ipc() && !publication.params.is_raw && stream_id == publication.stream_id &&
               wants_session(publication.session_id);
    }
    [[nodiscard]] bool wants(const NetworkPublicationState& publication) const {
        return spies_on_stream_of(publication) && wants_session(publication.session_id);
    }
    [[nodiscard]] bool spies_on_stream_of(const NetworkPublicationState& publication) const {
        const ChannelEndpoint& channel_endpoint = *publication.endpoint;
        const auto& tags = params.tags;
        const bool is_meant = (tags && tags->channel && tags->channel == channel_endpoint.identity.tag) ||
                              spied_channel == channel_endpoint.canonical;
        return params.is_spy && is_meant && stream_id == publication.stream_id;
    }
};

}  // namespace fulmar::agent
