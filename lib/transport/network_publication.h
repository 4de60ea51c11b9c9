/// The sending side of one (session, stream) over a network channel: setup, data, heartbeats, retransmits,
/// flow control and end of stream for the sender; publisher limit, cleaning and life cycle for the
/// conductor.
///
/// threads: methods are grouped by the agent that may call them. What both touch are the position counters
/// and the atomics at the end, each with one writer.
/// source: Aeron network publication; spec of the sender.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/backoff.h"
#include "base/position.h"
#include "fulmar/time.h"
#include "layout/log_buffer.h"
#include "layout/log_pages.h"
#include "observe/counters.h"
#include "port/packet_port.h"
#include "transport/backlog.h"
#include "transport/group_flow_control.h"
#include "transport/log_readers.h"
#include "transport/producer_watch.h"
#include "transport/receiver_liveness.h"
#include "transport/retransmit_handler.h"
#include "transport/schedule.h"
#include "transport/system_counters.h"
#include "transport/transmit_batch.h"
#include "wire/frame.h"

namespace fulmar::transport {

struct NetworkPublicationOptions {
    std::int64_t registration_id = 0;
    std::int32_t session_id = 0;
    std::int32_t stream_id = 0;
    std::int32_t initial_term_id = 0;
    std::int32_t mtu = 1408;
    std::int32_t ttl = 0;
    std::int64_t initial_position = 0;
    std::int32_t term_window_length = 0;  ///< how far producers may run ahead of the sender
    std::int32_t flow_window_max = 0;     ///< bound of one retransmit and of an accepted receiver window
    bool is_exclusive = false;
    bool signal_eos = true;
    bool group = false;
    /// Of a group that its slowest receiver holds back; nothing: the fastest decides.
    std::optional<GroupFlowControl::Options> group_flow_control;
    bool is_hidden = false;          ///< sends no SETUP, so nobody gets an image of it
    bool requests_response = false;  ///< its SETUP asks for a stream of answers
    bool is_response = false;        ///< answers: goes to whoever asks for its SETUP
    /// The subscription that waits for answers, or the image that is answered.
    std::int64_t response_correlation_id = -1;
    const LinkPeer* requester = nullptr;     ///< of a response: the peer of that image
    bool spies_simulate_connection = false;  ///< spies do for receivers where there are none
    bool may_pause = false;                  ///< It proposes pauses while it is idle (idle_pause.h).
    bool has_priority = false;               ///< It comes before other streams (agent/crowd.h).
    Duration setup_interval = milliseconds(100);
    Duration heartbeat_interval = milliseconds(100);
    /// First heartbeat after data stops, doubling up to heartbeat_interval: a lost last packet is noticed
    /// now rather than after a whole interval.
    Duration tail_probe_delay = microseconds(500);
    Duration connection_timeout = seconds(5);
    Duration unblock_timeout = seconds(15);
    Duration linger_timeout = seconds(5);
    RetransmitHandler::Options retransmit{64, {}, microseconds(500)};
    std::size_t packets_per_send = 32;
    port::Binding* binding = nullptr;
    /// Of a multi-destination publication: the sender agent's to fill in. Of a response: learned.
    port::Endpoint destination;
};

struct NetworkPublicationCounters {
    observe::Counter publisher_limit;
    observe::Counter publisher_position;
    observe::Counter sender_position;
    observe::Counter sender_limit;
    observe::Counter sender_back_pressure;
    observe::Counter naks_received;
    observe::Counter group_receivers;  ///< only where flow control counts them
};

class NetworkPublication {
  public:
    enum class State : std::uint8_t { kActive, kDraining, kLinger, kDone };

    NetworkPublication(const NetworkPublicationOptions& options, layout::LogBuffer log,
        const NetworkPublicationCounters& counters, const SystemCounters& system,
        layout::LogPages pages = {});

    [[nodiscard]] std::int32_t session_id() const { return options_.session_id; }
    [[nodiscard]] std::int32_t stream_id() const { return options_.stream_id; }
    [[nodiscard]] std::int64_t registration_id() const { return options_.registration_id; }
    [[nodiscard]] const NetworkPublicationOptions& options() const { return options_; }
    [[nodiscard]] const layout::LogBuffer& log() const { return log_; }
    [[nodiscard]] const NetworkPublicationCounters& counters() const { return counters_; }

    // ---- sender agent ------------------------------------------------------------------------------

    /// Adds what is to be sent now: setup, retransmits, new data within the receiver's limit, or a
    /// heartbeat. The batch then goes out, and on_transmitted() hears how many were taken.
    void poll_transmit(Instant now, TransmitBatch& batch);
    void on_transmitted(Instant now, const TransmitBatch& batch, std::size_t taken);
    /// The packet that poll_transmit() would add, if that is a single data frame and nothing else waits.
    /// Otherwise the packet has no length.
    [[nodiscard]] port::TxPacket next_frame() const;
    /// The port has taken that packet.
    void on_frame_sent(Instant now, std::uint32_t length);
    /// No heartbeat has followed its last data yet, but more data may.
    [[nodiscard]] bool has_just_sent() const {
        return has_initial_connection_ && heartbeat_backoff_.wait() == heartbeat_backoff_.wait_after(0);
    }
    /// The sender's thread sleeps, so each heartbeat costs a wake-up. Early ones are then sent only while the
    /// stream loses packets.
    void spare_wakeups();
    /// When poll_transmit() has something to do, unless a producer, a receiver or the conductor gives it
    /// something earlier; `now`: at once.
    [[nodiscard]] Instant next_turn(Instant now) const;
    /// See Schedule::last_moment().
    [[nodiscard]] Instant latest_turn(Instant due) const;
    /// Data waits for a status message that moves the window.
    [[nodiscard]] bool is_flow_limited() const { return flow_limited_; }
    /// Ends a turn of a publication that stays active, and notes what is_quiet() has to watch.
    void end_turn(Instant now);
    /// Whether the sender can skip this turn: no timer is due, no frame was committed, and no spy has moved.
    [[nodiscard]] bool is_quiet(Instant now) const {
        // relaxed: follow_spies() reads the position again before it relies on it.
        return now < turn.quiet_until && wire::frame_length_acquire(next_frame_) <= 0 &&
               spied_position_.load(std::memory_order_relaxed) == spied_seen_;
    }
    /// Writes the time into messages that the batch sends for the first time, as in timestamps.h.
    void write_timestamps(const TransmitBatch& batch, std::int32_t offset, std::int64_t epoch_ns) const;
    /// Adds what a new destination hears first, so that it need not wait for what all hear: a setup, or what
    /// makes it ask for one. Whether it gets there is not followed up.
    void greet(port::Binding* binding, const port::Endpoint& destination, TransmitBatch& batch) const;

    /// The receiver has another address.
    void move_to(const port::Endpoint& destination) { destination_ = destination; }

    /// False: it cannot be one of this stream's.
    bool on_status_message(Instant now, const wire::StatusMessage& message, const port::Endpoint& source);
    [[nodiscard]] bool has_receivers() const { return !receivers_.empty(); }
    /// The flags of the last status message, or none for a group (filling.h).
    [[nodiscard]] std::uint8_t offers() const { return offers_; }
    void on_nak(Instant now, const wire::Nak& nak);
    /// Adds the reply to a measurement that asks for one, by the binding it came in.
    void on_rtt_measurement(const wire::RttMeasurement& request, port::Binding* binding,
        const port::Endpoint& source, TransmitBatch& batch);
    /// The port reports that the destination cannot be reached. Producers see that until a receiver is heard.
    void on_unreachable() { log_.set_unreachable(true); }
    /// A receiver rejected the stream; true if it was a live one (the client is told).
    bool on_error(const wire::ErrorFrame& error);
    /// The sender's process stood still for that long: receivers were not silent, we did not listen.
    void on_sender_stall(Duration length) {
        receivers_.forgive(length);
        requester_heard_ = requester_heard_ + length;
        if (group_) {
            group_->forgive(length);
        }
    }

    // ---- conductor agent ---------------------------------------------------------------------------

    /// Moves the publisher limit and cleans behind it; call every duty cycle. Returns work done.
    int update_publisher_limit();
    /// Its limit stays where it is until a producer claims something, or receivers come or go.
    [[nodiscard]] bool is_settled() const {
        const std::int64_t producer = producer_position();
        return state_ != State::kActive ||
               (sender_position() >= producer && spies_.all_reached(producer) && !pages_.lacks_space());
    }
    /// Life cycle, connection state, unblocking; call every timer interval or sooner.
    void on_timer(Instant now);
    /// The last client reference is gone: drain, then linger.
    void close(Instant now);
    /// Ends the stream without delivering what is unsent.
    void revoke(Instant now);
    /// The conductor's process stood still, and producers may have with it: none is blocked since before.
    void on_conductor_stall() { producer_watch_.reset(); }
    [[nodiscard]] State state() const { return state_; }
    /// The sender is to tell receivers that the stream is over: it must not rest until it has seen that.
    [[nodiscard]] bool is_end_due() const { return end_of_stream_.load(std::memory_order_relaxed); }
    [[nodiscard]] bool is_connected() const { return connected_.load(std::memory_order_acquire); }
    [[nodiscard]] std::int64_t producer_position() const { return log_.producer_position(); }
    /// How far the sender may follow the spies. relaxed: only the conductor writes it.
    [[nodiscard]] std::int64_t spied_position() const {
        return spied_position_.load(std::memory_order_relaxed);
    }
    /// Producers wait until the log's file gets more pages.
    [[nodiscard]] bool lacks_space() const { return pages_.lacks_space(); }
    /// End of what was sent; where a spy joins.
    [[nodiscard]] std::int64_t sender_position() const { return counters_.sender_position.get_acquire(); }

    /// Spies read the log itself, ahead of the sender or behind it, and hold the publisher limit as the
    /// sender does. False: LogReaders::kReadersMax reached. The counter must already hold the sender's
    /// position. A spy with the tag of the flow control sets the sender's pace while no receiver has that
    /// tag.
    [[nodiscard]] bool add_spy(const observe::Counter& position, std::optional<std::int64_t> tag = {});
    void remove_spy(std::int32_t counter_id);
    /// Whoever joins finds something to read: not so when all is sent and only lingers.
    [[nodiscard]] bool takes_spies() const {
        return state_ == State::kActive || (state_ == State::kDraining && !is_drained());
    }

    /// What its receivers have not confirmed, or its spies have not read. It reads the sender's state too, so
    /// call it only from a thread that polls both agents.
    [[nodiscard]] Backlog backlog() const;

    /// Tells producers whether to ring the bell. True: they did not know.
    bool show_resting(bool resting) {
        if (shows_resting_ == resting) {
            return false;
        }
        shows_resting_ = resting;
        log_.set_resting(resting);
        return true;
    }
    Turn turn;                 ///< sender
    std::int64_t tell_at = 0;  ///< sender: it wakes the conductor when it has sent this far

    /// The sender no longer knows this publication; the conductor may free it.
    /// SYNC(publication.released): release by sender; pairs with acquire by conductor.
    std::atomic<bool> released_by_sender{false};

  private:
    [[nodiscard]] Instant next_timer(Instant now) const;
    void add_setup(Instant now, TransmitBatch& batch);
    void write_setup(port::Binding* binding, const port::Endpoint& to, TransmitBatch& batch) const;
    void write_heartbeat(
        port::Binding* binding, const port::Endpoint& to, std::uint8_t flags, TransmitBatch& batch) const;
    void add_retransmits(Instant now, TransmitBatch& batch);
    void add_data(Instant now, TransmitBatch& batch);
    void add_heartbeat(Instant now, TransmitBatch& batch);
    void expire_receivers(Instant now);
    /// The pause that a heartbeat proposes now, or zero.
    [[nodiscard]] Duration proposed_pause() const;
    void restart_heartbeats(Instant now);
    void set_probe_delay(Duration delay);
    void note_loss(Instant now);
    [[nodiscard]] std::int64_t oldest_unconsumed() const;
    [[nodiscard]] std::int64_t retransmit_floor() const;
    [[nodiscard]] bool is_frame_at(const std::byte* frame, std::int64_t position) const;
    void follow_spies();
    void update_connected();
    void set_connected(bool connected);
    void set_sender_limit(std::int64_t limit);
    [[nodiscard]] bool has_required_receivers() const {
        return !receivers_.empty() && (!group_ || group_->has_required_receivers());
    }
    /// What is unsent when the stream ends has somebody to wait for, or not: a group that fell apart takes
    /// nothing more. source: Aeron.
    void show_receivers() {
        has_receivers_.store(has_required_receivers(), std::memory_order_release);
        // relaxed: it tells of nothing else.
        has_untold_receivers_.store(!eos_announced_ && !receivers_.empty(), std::memory_order_relaxed);
    }
    [[nodiscard]] bool owes_end() const;
    LogReaders::Span read_spies();
    void announce_end();
    void check_for_blocked_producer(Instant now);
    [[nodiscard]] bool is_drained() const;
    int clean_to(std::int64_t position);
    [[nodiscard]] std::int64_t claim_overshoot() const;
    int raise_limit(std::int64_t wanted, std::int64_t consumed);

    const NetworkPublicationOptions options_;
    const layout::LogBuffer log_;
    const NetworkPublicationCounters counters_;
    const SystemCounters system_;

    // sender writes
    alignas(base::kCacheLineBytes) std::int64_t sender_position_;
    std::int64_t sender_limit_;
    const std::byte* next_frame_ = log_.at(options_.initial_position);  ///< at sender_position_
    std::int64_t spied_seen_ = base::kNullPosition;  ///< spied_position_, as of follow_spies()
    Instant last_setup_;
    Instant next_setup_;
    Instant next_heartbeat_ = Instant::never();
    Instant end_of_stream_due_;  ///< not told earlier
    base::Backoff heartbeat_backoff_;
    Duration least_probe_delay_{};  ///< Quicker tail probes would take the data's room at a bottleneck.
    Instant next_expiry_check_;
    Instant lossy_until_ = Instant::never();  ///< never: the probes' delay stays as it is
    port::Endpoint destination_;
    Instant requester_heard_;  ///< by a response publication, from destination_
    std::uint8_t offers_ = 0;
    bool eos_announced_ = false;
    bool has_initial_connection_ = false;
    bool setup_elicited_ = false;
    bool flow_limited_ = false;
    bool shows_resting_ = false;
    bool spares_wakeups_ = false;
    ReceiverLiveness receivers_;
    /// By the receiver that was last heard. One that leaves wants none of what was sent.
    std::int64_t confirmed_ = options_.initial_position;
    std::optional<GroupFlowControl> group_;
    RetransmitHandler retransmits_;

    // sender writes, conductor reads
    alignas(base::kCacheLineBytes) std::atomic<bool> connected_{false};
    std::atomic<bool> receiver_saw_eos_{false};
    std::atomic<bool> has_receivers_{false};
    std::atomic<bool> has_untold_receivers_{false};  ///< No heartbeat has told them of an end.

    // conductor writes, sender reads
    alignas(base::kCacheLineBytes) std::atomic<bool> end_of_stream_{false};
    std::atomic<bool> revoked_{false};
    /// How far the furthest spy has read; kNullPosition without one, or where spies simulate nothing.
    std::atomic<std::int64_t> spied_position_{base::kNullPosition};
    std::atomic<bool> has_tagged_spy_{false};  // relaxed: it tells of nothing else
    std::vector<std::int32_t> tagged_spies_;   ///< their counters; the conductor's

    // conductor only
    State state_ = State::kActive;
    layout::LogPages pages_;
    std::int64_t clean_position_;
    std::int64_t last_limit_ = 0;
    ProducerWatch producer_watch_;
    Instant linger_since_;
    const std::int64_t claim_overshoot_ = claim_overshoot();
    LogReaders spies_;
};

}  // namespace fulmar::transport
