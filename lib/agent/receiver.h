/// The receiver agent: polls receive endpoints, keeps each endpoint's interest and session states, inserts
/// into images, and sends their status messages and NAKs.
/// threads: one; commands arrive over `commands`.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "agent/agent_commands.h"
#include "agent/channel_endpoint.h"
#include "agent/crowd.h"
#include "agent/pending_setups.h"
#include "agent/raw_traffic.h"
#include "agent/sweep.h"
#include "fulmar/time.h"
#include "layout/arrivals.h"
#include "port/clock.h"
#include "port/packet_port.h"
#include "transport/image.h"
#include "transport/system_counters.h"
#include "transport/transmit_batch.h"
#include "wake/bells.h"
#include "wake/watched.h"

namespace fulmar::secure {
class Sealer;
}

namespace fulmar::agent {

class CallRelay;
class FastPath;
class Sender;

struct ReceiverContext {
    ReceiverQueue* commands = nullptr;
    ImageRequestQueue* requests = nullptr;
    std::vector<port::PacketQueue*> queues;
    /// Set when sender and receiver share queues and thread: its datagrams go there.
    Sender* sender = nullptr;
    CallRelay* relay = nullptr;               ///< the sender's
    secure::Sealer* sealer = nullptr;         ///< none: all packets are plain
    SealedPeerQueue* sealed_peers = nullptr;  ///< of a driver without a sealer
    layout::Arrivals arrivals;
    const wake::Bells* bells = nullptr;  ///< none: nobody sleeps on one
    transport::SystemCounters system;
    port::Clock* clock = nullptr;  ///< for the times that channels want in their messages
    /// Not polled for longer than this: deadlines that others keep are re-based.
    Duration stall_threshold = seconds(1);
    CrowdOptions crowd;
};

class Receiver {
  public:
    explicit Receiver(ReceiverContext context);

    /// One duty cycle; returns work done. `neighbour`: the sender if it runs on this thread, or null.
    int poll(Instant now, Sender* neighbour);
    /// Reads what waits in the queues, in the middle of a long duty cycle. Returns the number of packets.
    /// The fast path must hold no packet, and gets none.
    int read_backlog(Instant now);
    /// Wakes resting images whose timers are due, so that the next poll serves them.
    void wake_due(Instant now) { images_.wake_due(now); }
    /// Whether every image rests.
    [[nodiscard]] bool is_idle() const { return images_.active().empty(); }

    /// Where a queue puts the packets that it receives.
    [[nodiscard]] std::span<port::RxPacket> burst() { return received_; }
    /// Handles packets that the caller has received, and will release.
    void on_packets(Instant now, std::span<const port::RxPacket> packets);
    /// While this is set, poll() lets it hold a packet that came alone.
    void hold_by(FastPath* fast_path) { fast_path_ = fast_path; }

    /// Wakes the subscribers that sleep on an image. Call this after writing to its log.
    void tell_readers(const transport::Image& image) const {
        layout::Audience(image.log().frame_listeners(), context_.bells).tell();
    }

    /// Sends what raw publications have taken since the last poll. Returns work done.
    int flush() { return has_raw_ ? raw_.poll(last_poll_) : 0; }

    // For DriverWatch:
    [[nodiscard]] RawTraffic& raw() { return raw_; }
    /// The next poll gives each active image a turn.
    void end_quiet();
    void plan_sleep(bool has_silent_client, wake::Nap& nap) const;

  private:
    void on_packet(Instant now, const port::RxPacket& packet);
    void on_datagram(Instant now, ReceiveTransport& transport, const port::RxPacket& packet);
    [[nodiscard]] bool relay(ReceiveTransport& transport, const port::RxPacket& packet);
    [[nodiscard]] bool is_from_owner(Instant now, transport::Image& image, const port::RxPacket& packet);
    void check_for_stall(Instant now);
    int drain_commands(Instant now);
    int poll_queues(Instant now, bool may_hold);
    int serve_crowd(Instant now, Sender* neighbour);
    int transmit(Instant now);
    int transmit(Instant now, transport::Image& image);
    void execute(Instant now, const ReceiverCommand& command);
    std::size_t send(Instant now, std::span<const port::TxPacket> packets);
    void on_unexpected(Instant now, ReceiveTransport& transport, const port::RxPacket& packet);
    void on_next(
        Instant now, ReceiveTransport& transport, transport::Image& image, const port::RxPacket& packet);
    /// A transport's `expected` image, for each of many sessions.
    struct Recent {
        const ReceiveTransport* transport = nullptr;
        transport::Image* image = nullptr;
        const LinkPeer* peer = nullptr;
    };
    [[nodiscard]] Recent& recent_of(std::int32_t session_id) {
        return recent_[static_cast<std::uint32_t>(session_id) % recent_.size()];
    }
    void on_data(Instant now, ReceiveTransport& transport, const port::RxPacket& packet);
    void note_arrival(const transport::Image& image, const port::RxPacket& packet);
    void on_setup(Instant now, ReceiveTransport& transport, const port::RxPacket& packet);
    void report_full_stream(Instant now, ReceiveTransport& transport, const wire::Setup& setup);
    void on_rtt_measurement(Instant now, ReceiveTransport& transport, const port::RxPacket& packet);
    void write_timestamps(const config::TimestampOffsets& offsets, const port::RxPacket& packet);
    void send_status(
        Instant now, ReceiveTransport& transport, wire::StatusMessage message, const port::Endpoint& to);
    void elicit_setup(Instant now, ReceiveTransport& transport, std::int32_t session_id,
        std::int32_t stream_id, const port::Endpoint& to);
    Instant request_setups(Instant now);
    void request_setup(Instant now, const ReceiverCommand& command);
    void tell_no_space(Instant now, const ReceiverCommand& command);
    void add_transport(Instant now, ReceiveTransport& transport);
    void remove_transport(ReceiveTransport& transport);
    void remove_endpoint(ReceiveChannelEndpoint& endpoint);
    void add_interest(Instant now, const ReceiverCommand& command);
    static void remove_interest(const ReceiverCommand& command);
    static void endpoint_forget(ReceiveChannelEndpoint& endpoint, std::int32_t stream_id);
    void add_image(ReceiveChannelEndpoint& endpoint, transport::Image& image);
    void remove_image(ReceiveChannelEndpoint& endpoint, transport::Image& image);
    void expire_pending(Instant now);

    ReceiverContext context_;
    std::vector<ReceiveChannelEndpoint*> endpoints_;
    transport::Schedule<transport::Image> images_;
    std::vector<std::pair<transport::Image*, Instant>> at_rest_;  ///< of one duty cycle
    static constexpr int kClientPacketsMax = 64;
    /// While a stream has priority, a cycle asks only so many unknown senders for their setups.
    static constexpr int kSetupRequestsMax = 32;
    int setup_requests_left_ = 0;
    Crowd<transport::Image> crowd_{context_.crowd, kClientPacketsMax};
    ReceiverCommand command_;  // a member: on the stack it would be initialised at each poll
    transport::TransmitBatch batch_;
    std::array<port::RxPacket, port::kBurstMax> received_;
    FastPath* fast_path_ = nullptr;
    Instant next_pending_check_;
    std::size_t controls_ = 0;         ///< transports that ask for setups by themselves
    std::int64_t bytes_received_ = 0;  ///< not added to the shared counter yet
    std::uint64_t listeners_ = 0;      ///< of the images that this burst has written to
    bool is_postponed_ = false;        ///< the last cycle ended before it served the images
    bool is_called_ = false;           ///< the relay is open
    bool has_raw_ = false;             ///< There has been a raw stream.
    Instant last_poll_;
    PendingSetups pending_setups_;
    Sweep setup_requests_;
    std::array<Recent, 256> recent_{};
    Instant next_refusal_report_;
    RawTraffic raw_{context_.arrivals, context_.bells, context_.clock};
};

}  // namespace fulmar::agent
