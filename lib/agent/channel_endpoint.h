/// Channel endpoints and the transports they are made of. A transport is one bound address, what a port's
/// Binding points back to. Send endpoints carry publications and hear status messages and NAKs; receive
/// endpoints carry subscriptions' interest and images, whose packets may come by several transports.
/// threads: fields are the owning agent's (sender or receiver) after registration, unless they say
/// otherwise; the conductor keeps the objects alive and reads `released` before it frees them.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "agent/flat_table.h"
#include "base/backoff.h"
#include "config/channel_params.h"
#include "observe/counters.h"
#include "port/packet_port.h"
#include "transport/destination_tracker.h"

namespace fulmar::transport {
class Image;
class NetworkPublication;
}  // namespace fulmar::transport

namespace fulmar::agent {

/// What a tag refers to, and what a channel that uses the tag must not contradict. owner: conductor.
struct ChannelIdentity {
    std::optional<std::int64_t> tag;
    config::ControlMode mode = config::ControlMode::kNone;
    port::Endpoint address;  ///< of the endpoint parameter, as resolved; invalid: none
    port::Endpoint control;  ///< likewise
};

struct ChannelEndpoint {
    std::string canonical;  ///< what sharing is decided by, unless tags do; conductor
    ChannelIdentity identity;
    config::TimestampOffsets timestamps;  ///< of whoever opened it
    std::int32_t mtu_max = 0;             ///< largest datagram the port carries
    std::int32_t requested_sndbuf = 0;    ///< by whom it was opened; sharers must agree
    std::int32_t requested_rcvbuf = 0;
    std::int32_t wanted_rcvbuf = 0;  ///< A subscription's socket asks for this, which may be more.
    std::uint8_t tos = 0;
    std::uint8_t ttl = 0;
    port::LinkRequest link;   ///< never changes
    bool is_raw = false;      ///< never changes
    observe::Counter status;  ///< channel status; conductor writes
    int references = 0;       ///< publications or subscriptions on it; conductor
    bool closing = false;     ///< conductor

    /// SYNC(endpoint.released): release by its agent after removal; pairs with acquire by the conductor.
    std::atomic<bool> released{false};
};

enum class EndpointKind : std::uint8_t { kSend, kReceive };

/// One bound address. Common head, so that one cookie type serves both kinds.
struct Transport {
    Transport(EndpointKind k, ChannelEndpoint& e) : kind(k), endpoint(e) {}

    const EndpointKind kind;
    ChannelEndpoint& endpoint;
    std::unique_ptr<port::Binding> binding;
    port::PacketQueue* queue = nullptr;
    Instant progress;  ///< when the queue last took anything of a publication with several ports; sender
    /// Packets that go to one destination after the other. A full socket may leave a row unfinished.
    struct Row {
        const std::byte* first_packet = nullptr;
        std::span<const std::byte> last_packet{};
        std::size_t packets = 0;
        std::size_t destinations = 0;
        std::size_t first_destination = 0;
        std::size_t copies_sent = 0;
    };
    Row row{};
    std::int32_t local_address_counter = layout::kNullCounterId;  ///< conductor
    std::int32_t device_counter = layout::kNullCounterId;         ///< of a DPDK port's; conductor
    /// Commands that are answered when the address may be bound again; conductor.
    std::vector<std::int64_t> removals;

    /// When its agent last heard a peer by it. relaxed: a time alone, for the conductor.
    std::atomic<std::int64_t> heard_ns{0};
    void on_heard(Instant now) { heard_ns.store(now.ns, std::memory_order_relaxed); }
    [[nodiscard]] Instant last_heard() const { return Instant{heard_ns.load(std::memory_order_relaxed)}; }

    // Of a destination, which may go before its endpoint does.
    std::int64_t registration_id = 0;  ///< of the command that added it; conductor
    bool removing = false;             ///< conductor
    /// SYNC(transport.released): release by its agent after removal; pairs with acquire by the conductor.
    std::atomic<bool> released{false};

    /// Takes a binding that was opened on a port, for one of its queues.
    void attach(std::unique_ptr<port::Binding> opened, port::PacketQueue& of) {
        binding = std::move(opened);
        binding->cookie = this;
        queue = &of;
    }
    [[nodiscard]] static Transport& of(const port::Binding& binding) {
        return *static_cast<Transport*>(binding.cookie);
    }
};

/// (session, stream) as one key.
[[nodiscard]] constexpr std::uint64_t stream_key(std::int32_t session_id, std::int32_t stream_id) {
    return (static_cast<std::uint64_t>(static_cast<std::uint32_t>(session_id)) << 32) |
           static_cast<std::uint32_t>(stream_id);
}

/// owner: sender agent.
struct SendChannelEndpoint : ChannelEndpoint {
    Transport transport{EndpointKind::kSend, *this};
    /// Of destinations that another port reaches, each with its own; conductor.
    std::vector<std::unique_ptr<Transport>> transports;
    port::Endpoint destination;
    std::int64_t call_tag = 0;  ///< see call_routes.h; 0: none; never changes
    bool is_feed = false;       ///< never changes
    std::int32_t ttl = 0;       ///< of a multicast group; 0: as the system has it
    std::unique_ptr<transport::DestinationTracker> destinations;  ///< of a multi-destination publication
    observe::Counter destination_count;                           ///< conductor allocates
    port::PacketPort* port = nullptr;                             ///< conductor
    FlatTable<transport::NetworkPublication*> publications;       ///< by stream_key; sender

    [[nodiscard]] bool is_multicast() const { return destination.ip.is_multicast(); }
    /// Several receivers may listen to what is sent once.
    [[nodiscard]] bool has_group() const { return destinations != nullptr || is_multicast(); }
};

/// Why a (stream, session) without an image takes no data at the moment.
enum class SessionState : std::uint8_t { kPendingSetup, kInitInProgress, kCoolDown, kNoInterest };

struct SessionEntry {
    transport::Image* image = nullptr;
    SessionState state = SessionState::kNoInterest;
    Instant deadline = Instant::never();  ///< PENDING_SETUP ends here
};

/// Interest of subscriptions in one stream.
struct StreamInterest {
    int any_session = 0;              ///< subscriptions to all sessions
    FlatTable<int> sessions;          ///< subscriptions to one session, by session id
    FlatTable<SessionEntry> entries;  ///< images and states, by session id; bounded
    int images = 0;
};

struct RawStream;
struct ReceiveChannelEndpoint;

/// A subscription's own address, or one of its receive destinations. owner: receiver agent.
struct ReceiveTransport : Transport {
    explicit ReceiveTransport(ReceiveChannelEndpoint& e);

    /// Of the control parameter, or of a group: hears everything that is said back; invalid: whoever sends
    /// does.
    port::Endpoint control;
    std::int32_t ttl = 0;        ///< of a multicast group
    Instant next_setup_request;  ///< where setups are asked for
    /// Aeron asks once a second. The first repeats come sooner here: a request may be lost or come before
    /// there is a sender, and no stream begins until one arrives.
    base::Backoff setup_backoff{milliseconds(20), seconds(1)};

    /// What the next packet probably is.
    struct Expected {
        transport::Image* image = nullptr;  ///< had the last data; none where packets get timestamps
        const LinkPeer* peer = nullptr;     ///< of that data
        std::int32_t passes = 0;            ///< so many packets are not held, since no handler took the last
        std::int32_t next_passes = 0;       ///< if that happens again
    } expected;

    std::vector<RawStream*> raw_streams;  ///< the subscriptions of a raw endpoint
    /// Datagrams that were no frames. relaxed: a count alone, for the conductor.
    std::atomic<std::int64_t> foreign{0};
    std::int64_t foreign_seen = 0;  ///< conductor

    int images_awaited = 0;  ///< those in the making of what came by it; conductor
    std::string key;         ///< a destination as its channel names it; conductor

    [[nodiscard]] bool is_multicast() const { return control.ip.is_multicast(); }
    /// Whoever sends to a control address does not know of us before; what is sent to a group comes anyhow.
    [[nodiscard]] bool asks_for_setups() const { return control.valid() && !is_multicast(); }
};

/// owner: receiver agent.
struct ReceiveChannelEndpoint : ChannelEndpoint {
    std::int64_t receiver_id = 0;           ///< unique per endpoint, goes into every status message
    std::optional<std::int64_t> group_tag;  ///< so does this; never changes
    FlatTable<std::unique_ptr<StreamInterest>> streams;         ///< by stream id; receiver
    std::vector<ReceiveTransport*> polled;                      ///< receiver
    std::vector<std::unique_ptr<ReceiveTransport>> transports;  ///< conductor
    /// The command that removed its last subscription; answered when its addresses may be bound again, or
    /// when somebody else subscribes by them. Conductor.
    std::optional<std::int64_t> last_removal;
    int raw_publications = 0;  ///< that send from it; conductor
};

// What a socket was asked for counts, although systems give it more; else what they give by themselves. 0:
// there is no socket.
[[nodiscard]] inline std::int32_t send_buffer_of(const SendChannelEndpoint& endpoint) {
    return endpoint.requested_sndbuf > 0 ? endpoint.requested_sndbuf
                                         : endpoint.transport.binding->sndbuf_length_default();
}
[[nodiscard]] inline std::int32_t receive_buffer_of(const ReceiveChannelEndpoint& endpoint) {
    const bool has_binding = !endpoint.transports.empty() && endpoint.transports.front()->binding != nullptr;
    return endpoint.requested_rcvbuf > 0 ? endpoint.requested_rcvbuf
           : has_binding                 ? endpoint.transports.front()->binding->rcvbuf_length_default()
                                         : 0;
}

inline ReceiveTransport::ReceiveTransport(ReceiveChannelEndpoint& e) : Transport(EndpointKind::kReceive, e) {}

[[nodiscard]] inline SendChannelEndpoint& send_endpoint_of(const Transport& transport) {
    return static_cast<SendChannelEndpoint&>(transport.endpoint);
}
[[nodiscard]] inline ReceiveChannelEndpoint& receive_endpoint_of(const Transport& transport) {
    return static_cast<ReceiveChannelEndpoint&>(transport.endpoint);
}

}  // namespace fulmar::agent
