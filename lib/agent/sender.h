/// The sender agent: transmits publications in turn and handles what receivers send back. What only
/// publications with several destinations need is in sender_destinations.cc.
/// threads: one; commands arrive over `commands`.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/agent_commands.h"
#include "agent/call_routes.h"
#include "agent/channel_endpoint.h"
#include "agent/collected_sends.h"
#include "agent/crowd.h"
#include "agent/feed_gate.h"
#include "agent/producer_search.h"
#include "agent/sweep.h"
#include "fulmar/time.h"
#include "port/clock.h"
#include "port/packet_port.h"
#include "transport/network_publication.h"
#include "transport/system_counters.h"
#include "transport/transmit_batch.h"
#include "wake/bells.h"
#include "wake/watched.h"

namespace fulmar::secure {
class Sealer;
}

namespace fulmar::agent {

class Receiver;

struct SenderContext {
    SenderQueue* commands = nullptr;          ///< from the conductor
    SenderEventQueue* events = nullptr;       ///< to the conductor
    std::vector<port::PacketQueue*> queues;   ///< polled by this agent; empty when the receiver polls for it
    layout::Bell bell;                        ///< our clients'
    const wake::Bells* bells = nullptr;       ///< none: nobody sleeps on one
    secure::Sealer* sealer = nullptr;         ///< none: all packets are plain
    SealedPeerQueue* sealed_peers = nullptr;  ///< of a driver without a sealer
    transport::SystemCounters system;
    port::Clock* clock = nullptr;  ///< for the times that channels want in their messages
    /// Not polled for longer than this: deadlines that others keep are re-based.
    Duration stall_threshold = seconds(1);
    /// While data goes out, the queues are looked at in one cycle of so many.
    std::int32_t status_poll_ratio = 6;
    CrowdOptions crowd;
    FeedGate feed_gate;  ///< none: a feed admits everybody
};

class Sender {
  public:
    explicit Sender(SenderContext context);

    /// One duty cycle; returns work done. `neighbour`: the receiver if it runs on this thread, or null.
    int poll(Instant now, Receiver* neighbour);
    /// Reads what waits in the queues, in the middle of a long duty cycle. Returns the number of packets.
    int read_backlog(Instant now);
    /// Wakes resting publications whose timers are due, so that the next poll serves them.
    void wake_due(Instant now) { publications_.wake_due(now); }
    /// The part of a duty cycle that sends, at the time of the last poll. Returns work done.
    int flush();
    /// Whether no active publication has anything to do, and no producer has rung.
    [[nodiscard]] bool is_quiet(Instant now) const {
        for (const transport::NetworkPublication* publication : publications_.active()) {
            if (!publication->is_quiet(now)) {
                return false;
            }
        }
        return !context_.bell.is_rung();
    }
    /// The publication that sent the last data, among those with one destination and without timestamps.
    /// Null: none.
    [[nodiscard]] transport::NetworkPublication* expected() const { return expected_; }
    /// Sends that publication's next_frame(). False: it has none, or the port has no room.
    bool send_expected(Instant now);
    /// When a status message last connected a publication.
    [[nodiscard]] Instant last_connection() const { return last_connection_; }
    /// By how much the bytes sent exceed what they would be if each publication had one destination.
    [[nodiscard]] std::int64_t copied_bytes() const { return copied_bytes_; }

    /// A datagram for one of our endpoints; also called by the receiver when both share a queue (and thread).
    void on_datagram(
        Instant now, SendChannelEndpoint& endpoint, const port::RxPacket& packet, bool is_relayed = false);

    [[nodiscard]] CallRelay& relay() { return relay_; }

    // sender_sleep.cc, for DriverWatch:
    /// Producers ring this seat from now on.
    void listen(std::uint64_t seat);
    void stop_listening(std::uint64_t seat);
    /// Changes when the seats begin to listen to another log.
    [[nodiscard]] std::uint64_t additions() const { return additions_; }
    void plan_sleep(bool has_silent_client, wake::Nap& nap);
    void on_woken(std::span<const port::Readable> seen);

  private:
    static constexpr int kClientPacketsMax = 128;
    /// Beside the service, one cycle answers so many probes of clients.
    static constexpr int kClientAnswersMax = 32;

    void listen_to(transport::NetworkPublication& publication);
    void tell_progress(transport::NetworkPublication& publication) const;
    void check_for_stall(Instant now);
    int drain_commands(Instant now);
    int poll_queues(Instant now);
    int poll_calls(Instant now);
    int transmit(Instant now);
    int transmit(Instant now, transport::NetworkPublication& publication);
    int serve_crowd(Instant now, Receiver* neighbour);
    int flush_crowd();
    template <class Read>
    int serve_rounds(Instant now, Read&& read);
    int turn_in_crowd(Instant now, transport::NetworkPublication& publication);
    void answer_bell();
    void rest(Instant now, transport::NetworkPublication& publication, Instant until);
    int look_for_claims(Instant now, const Receiver* neighbour);
    [[nodiscard]] static std::int64_t bytes_of(std::span<const port::TxPacket> packets) {
        std::int64_t bytes = 0;
        for (const port::TxPacket& packet : packets) {
            bytes += packet.length;
        }
        return bytes;
    }
    using Destinations = std::span<const transport::DestinationTracker::Destination>;
    std::size_t send_to_all(
        Instant now, SendChannelEndpoint& endpoint, std::span<const port::TxPacket> packets);
    std::size_t send_row(Instant now, Transport& transport, Destinations destinations,
        std::span<const port::TxPacket> packets);
    std::size_t flush_copies(Instant now, Transport& transport);
    std::size_t send_copies(Instant now, Transport& transport, Destinations destinations,
        std::span<const port::TxPacket> packets);
    void add_destination(Instant now, const SenderCommand& command);
    void remove_destination(const SenderCommand& command);
    void move_destination(Instant now, const SenderCommand& command);
    void greet(Instant now, const SenderCommand& command);
    void check_destinations(Instant now);
    void execute(Instant now, const SenderCommand& command);
    template <class Event>
    bool report(SenderEvent type, const Event& event, std::string_view text = {});
    bool on_status_message(Instant now, transport::NetworkPublication& publication,
        const wire::StatusMessage& message, const port::Endpoint& source);
    void refuse_receiver(Instant now, const port::Binding& binding);
    void report_rejection(const SendChannelEndpoint& endpoint,
        const transport::NetworkPublication& publication, const wire::ErrorFrame& error,
        const port::Endpoint& source);

    SenderContext context_;
    transport::Schedule<transport::NetworkPublication> publications_;
    std::vector<std::pair<transport::NetworkPublication*, Instant>> at_rest_;  ///< of one duty cycle
    Crowd<transport::NetworkPublication> crowd_{context_.crowd, kClientPacketsMax};
    CollectedSends collected_;
    ProducerSearch producers_;
    transport::NetworkPublication* expected_ = nullptr;
    std::vector<SendChannelEndpoint*> multi_destination_;  ///< endpoints
    std::size_t round_robin_ = 0;
    std::int32_t cycles_sent_ = 0;  ///< since the queues were looked at
    Instant next_costly_look_;
    std::size_t destination_turn_ = 0;
    std::int64_t copied_bytes_ = 0;
    Instant next_destination_check_;
    Instant next_refusal_report_;
    Instant next_space_report_;
    std::uint64_t seats_ = 0;
    std::uint64_t additions_ = 0;
    bool was_send_short_ = false;  ///< since the last sleep
    Instant last_poll_;
    Instant last_connection_;
    SenderCommand command_;  // a member: on the stack it would be initialised at each poll
    transport::TransmitBatch batch_;
    transport::TransmitBatch replies_;
    int answers_left_ = 0;
    Instant fills_from_;                  ///< Zeros would only delay the data on a link that is full.
    std::vector<port::TxPacket> copies_;  ///< of one burst
    std::vector<port::RxPacket> received_;
    Sweep destination_checks_;
    CallRelay relay_{context_.bells};
    CallRoutes calls_{relay_};
};

}  // namespace fulmar::agent
