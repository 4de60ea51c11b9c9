/// The receiving side of one (session, stream): validates and inserts packets, tracks gaps, asks for what is
/// missing, reports consumption back, and ends with its stream.
///
/// Rebuild, loss detection and status messages all run in the receiver agent, where the packets
/// arrive: no hand-over to the conductor stands between a loss and its NAK.
/// threads: methods are grouped by agent; the conductor reads state through atomics.
/// source: Aeron publication image; spec of the receiver.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/position.h"
#include "fulmar/time.h"
#include "layout/log_buffer.h"
#include "layout/log_pages.h"
#include "observe/counters.h"
#include "port/packet_port.h"
#include "transport/gap_list.h"
#include "transport/image_owners.h"
#include "transport/image_paths.h"
#include "transport/nak_backoff.h"
#include "transport/receive_window.h"
#include "transport/reordering.h"
#include "transport/round_trip.h"
#include "transport/schedule.h"
#include "transport/system_counters.h"
#include "transport/transmit_batch.h"
#include "wire/frame.h"

namespace fulmar::transport {

struct ImageOptions {
    std::int64_t correlation_id = 0;
    std::int32_t session_id = 0;
    std::int32_t stream_id = 0;
    std::int32_t initial_term_id = 0;
    std::int64_t initial_position = 0;
    std::int32_t mtu = 0;
    std::int32_t window_length = 0;  ///< the usual one; at most half a term
    ReceiveWindow::Options window;
    std::int64_t receiver_id = 0;
    std::optional<std::int64_t> group_tag;  ///< shown in status messages
    bool reliable = true;
    bool has_priority = false;  ///< It comes before other streams (agent/crowd.h).
    Duration nak_delay = microseconds(1);
    Duration nak_retry = microseconds(100);
    std::optional<NakBackoff::Options>
        nak_backoff;  ///< of a group, whose receivers wait for random times instead
    Duration status_message_timeout = milliseconds(200);
    /// First repeat of a status message that moved the window, in case it was lost; then ever later.
    Duration status_message_probe_delay = microseconds(500);
    Duration liveness_timeout = seconds(10);
    std::optional<Duration> path_timeout;  ///< for one sender among several; nothing: liveness_timeout
    Instant created;
    port::Binding* binding = nullptr;  ///< where its setup came in
    port::Endpoint control;            ///< where control frames go that way
    const LinkPeer* peer = nullptr;    ///< who has sealed its setup
};

struct ImageCounters {
    observe::Counter receiver_hwm;
    observe::Counter receiver_position;
    observe::Counter naks_sent;
    observe::Counter round_trip{};
    observe::Counter window{};
};

/// Where the sender of a checked SETUP stands.
[[nodiscard]] inline std::int64_t position_of(const wire::Setup& setup) {
    return base::compute_position(setup.active_term_id, setup.term_offset,
        base::term_length_shift(setup.term_length), setup.initial_term_id);
}

/// Called when bytes are first seen missing; for the loss report.
class LossObserver {
  public:
    virtual ~LossObserver() = default;
    virtual void on_loss(std::int64_t correlation_id, std::int64_t bytes) = 0;
};

class Image {
  public:
    static constexpr std::size_t kSubscribersMax = 256;
    static constexpr std::size_t kNaksPerPass = 16;
    static constexpr Duration kBusyAfterData = microseconds(500);
    static constexpr Duration kReadersLook = microseconds(5);

    /// Receiver's view of the life cycle; kLinger means it left the receiver.
    enum class State : std::uint8_t { kActive, kDraining, kLinger };
    /// The path holds the stream back in a way that only an operator can fix.
    enum class Hindrance : std::uint8_t { kNone, kFlightMax, kLongPacketsLost, kSteadyLoss };

    Image(const ImageOptions& options, layout::LogBuffer log, const ImageCounters& counters,
        const SystemCounters& system, LossObserver* loss, layout::LogPages pages = {});

    [[nodiscard]] std::int64_t correlation_id() const { return options_.correlation_id; }
    [[nodiscard]] std::int32_t session_id() const { return options_.session_id; }
    [[nodiscard]] std::int32_t stream_id() const { return options_.stream_id; }
    [[nodiscard]] const ImageOptions& options() const { return options_; }
    [[nodiscard]] const layout::LogBuffer& log() const { return log_; }
    [[nodiscard]] const ImageCounters& counters() const { return counters_; }

    // ---- receiver agent ----------------------------------------------------------------------------

    /// A DATA, PAD or heartbeat datagram whose envelope was checked. Anything wrong inside is counted.
    void on_data(Instant now, const PacketOrigin& origin, const std::byte* packet, std::int32_t length);
    /// Whether a datagram, of which nothing was checked yet, is one data frame that follows all that has
    /// arrived, within the window. Such a frame passes every check of on_data(), and has its pages.
    [[nodiscard]] bool is_next(const std::byte* packet, std::uint32_t length);
    [[nodiscard]] std::int64_t next_position() const { return gaps_.hwm(); }
    /// Does what on_data() would do with a datagram that is_next().
    void on_next(Instant now, const PacketOrigin& origin, const std::byte* packet, std::int32_t length);
    /// A further SETUP of the same stream: its sender is one too, and stands at `position`.
    void on_setup(Instant now, const PacketOrigin& origin, std::int64_t position);
    /// Returns whether a sealed packet is from the peer that may write into the image by that binding.
    [[nodiscard]] bool admits(const port::RxPacket& packet) {
        return owners_.claim(packet.binding, packet.peer);
    }
    /// That binding is going: nothing may be sent by it any more.
    void remove_path(const port::Binding* binding);
    /// Status messages, NAKs, and gap filling when unreliable; also moves the window.
    void poll_transmit(Instant now, TransmitBatch& batch);
    /// Packets of the batch from `taken` on were not sent: what they carried is due again.
    void on_transmitted(const TransmitBatch& batch, std::size_t taken);
    /// The conductor's commands, executed on the receiver. False: kSubscribersMax reached.
    bool add_subscriber(const observe::Counter& position);
    void remove_subscriber(std::int32_t counter_id);
    /// It is not waited for until it is added again, but keeps the image from being deserted.
    void rest_subscriber(std::int32_t counter_id);
    /// A new subscription wants this session. If all subscribers have left, it needs a new image, so this one
    /// ends as soon as it has told its sender. Returns whether that is so.
    bool on_new_subscription() { return is_in_the_way_ |= had_subscriber_ && subscriber_count_ == 0; }
    /// From now on tells the sender which session answers it, until that one is heard.
    void respond(std::int32_t response_session_id);
    void stop_responding() { is_responding_ = false; }
    /// From now on answers with ERR instead of status messages.
    void reject(std::string_view reason);
    void on_rtt_measurement(
        Instant now, const wire::RttMeasurement& frame, const PacketOrigin& origin, TransmitBatch& batch);
    /// The receiver's process stood still for that long: the sender was not silent, we did not listen.
    void on_receiver_stall(Duration length) {
        last_packet_ = last_packet_ + length;
        paths_.forgive(length);
    }
    /// Draining on end of stream, silence or no subscribers; then linger. Call once per duty cycle.
    void on_timer(Instant now);
    /// When poll_transmit() and on_timer() have something to do, unless a packet or the conductor gives them
    /// something earlier; `now`: at once.
    [[nodiscard]] Instant next_turn(Instant now) const;
    /// See Schedule::last_moment().
    [[nodiscard]] Instant latest_turn(Instant due) const;
    /// The same for a thread that sleeps for a tenth of a second at most, and is woken by subscribers when
    /// they can move the window. `now` or earlier: the last turn has left something undone.
    [[nodiscard]] Instant sleep_until(Instant now) const;
    /// More may follow.
    [[nodiscard]] bool has_just_received(Instant now) const { return now - last_data_ < kBusyAfterData; }
    /// Ends a turn of an image that stays active, and notes how long the receiver can skip it.
    void end_turn(Instant now) {
        // Subscribers that have not read everything can move at any time.
        const Instant look =
            consumed_position_ == gaps_.contiguous() ? last_data_ + kBusyAfterData : now + kReadersLook;
        turn.quiet_until = earlier(next_turn(now), look);
    }
    Turn turn;

    // ---- conductor agent ---------------------------------------------------------------------------

    /// SYNC(image.state): acquire; pairs with the receiver's release in on_timer.
    [[nodiscard]] State state() const { return state_.load(std::memory_order_acquire); }
    [[nodiscard]] std::int64_t rebuild_position() const { return counters_.receiver_position.get_acquire(); }
    /// Up to here every subscriber has read, as of the receiver's last cycle: always between two frames.
    [[nodiscard]] std::int64_t consumed_position() const { return consumed_.load(std::memory_order_acquire); }
    /// Whoever joins finds something to read, now or later: also when its sender has closed, as long as some
    /// subscriber has not read everything. An image that ends because all subscribers left takes no new one.
    [[nodiscard]] bool takes_subscribers() const {
        const State now = state();
        // relaxed: it is set before the state is released.
        return now == State::kActive ||
               (now == State::kDraining && !is_deserted_.load(std::memory_order_relaxed) &&
                   consumed_position() < rebuild_position());
    }
    [[nodiscard]] bool is_end_of_stream() const { return end_of_stream_.load(std::memory_order_acquire); }
    /// It has ended because its sender could not repair it any more. Ask only in State::kLinger.
    [[nodiscard]] bool was_left_behind() const { return is_left_behind_; }
    /// Whether packets were dropped since the last call, because the log's file got no more pages.
    /// relaxed: it tells of nothing else.
    [[nodiscard]] bool take_lack_of_space() {
        return lacked_space_.load(std::memory_order_relaxed) &&
               lacked_space_.exchange(false, std::memory_order_relaxed);
    }
    /// relaxed: it tells of nothing else.
    [[nodiscard]] Hindrance hindrance() const { return hindrance_.load(std::memory_order_relaxed); }
    /// The share of its latest packets that was lost. relaxed: it tells of nothing else.
    [[nodiscard]] std::int32_t loss_percent() const { return loss_percent_.load(std::memory_order_relaxed); }

    /// The receiver no longer knows this image; the conductor may free it.
    /// SYNC(image.released): release by receiver; pairs with acquire by conductor.
    std::atomic<bool> released_by_receiver{false};

  private:
    [[nodiscard]] bool has_pages(std::int64_t position);
    void heard(Instant now, const PacketOrigin& origin);
    void check_path(Instant now, const PacketOrigin& origin);
    void show_paths();
    void on_heartbeat(Instant now, const PacketOrigin& origin, std::int64_t position, std::uint8_t flags);
    void on_proposed_pause(Instant now, std::int64_t position, Duration pause);
    void insert_frames(Instant now, std::int64_t position, const std::byte* packet, std::int32_t length);
    [[nodiscard]] bool packet_extent(
        const std::byte* packet, std::int32_t& length, std::int64_t& extent) const;
    void stop_readers_at(std::int64_t position);
    void on_beyond_window(Instant now, const PacketOrigin& origin, std::int64_t position);
    /// Since the last packet that the image could use, its sender has been seen beyond the window.
    [[nodiscard]] bool is_overtaken() const { return beyond_since_ > last_packet_; }
    void publish_positions();
    /// The furthest that anything we ever sent invites.
    [[nodiscard]] std::int64_t window_end() const { return last_sm_position_ + (log_.term_length() >> 1); }
    /// The sender stays within what this image has invited. That of a feed or a group need not.
    [[nodiscard]] bool is_heeded() const { return gaps_.hwm() <= invited_; }
    [[nodiscard]] bool is_worth_telling(std::int64_t consumed) const {
        return consumed > tell_after_.consumed && gaps_.arrived() > tell_after_.arrived;
    }
    void plan_status_message() { tell_after_ = window_.step_beyond(invited_); }
    void move_window();
    void watch_path(Instant now, TransmitBatch& batch);
    void send_probe(Instant now, TransmitBatch& batch);
    void send_status_message(Instant now, TransmitBatch& batch, std::uint8_t flags);
    void send_response_setup(TransmitBatch& batch);
    void send_error(Instant now, TransmitBatch& batch);
    void start_draining(Instant now);
    [[nodiscard]] bool is_rejected() const { return reject_frame_length_ > 0; }
    void draw_nak_delay();
    [[nodiscard]] std::size_t find_subscriber(std::int32_t counter_id) const;
    [[nodiscard]] bool subscribers_at(std::int64_t position) const;
    void add_naks(Instant now, TransmitBatch& batch);
    void ask_for(Instant now, Gap& gap, std::int64_t ahead, TransmitBatch& batch);
    [[nodiscard]] Duration pause_after(std::int32_t repeats) const;
    [[nodiscard]] bool may_be_under_way(Instant now, const Gap& gap) const;
    [[nodiscard]] std::int64_t repairs_max() const;
    [[nodiscard]] bool loses_long_packets(Instant now) const;
    [[nodiscard]] Hindrance find_hindrance(Instant now) const;
    [[nodiscard]] bool learns_reordering() const { return options_.window.shrinks && options_.reliable; }
    [[nodiscard]] GapList::Fit fit_old(Instant now, std::int64_t begin, std::int64_t end);
    [[nodiscard]] std::int64_t late_bytes(Instant now, std::int64_t begin, std::int64_t end);
    void fill_gaps(Instant now);
    void report_loss(Instant now, std::int64_t begin, std::int64_t end);
    [[nodiscard]] std::int64_t min_subscriber_position() const;

    const ImageOptions options_;
    const layout::LogBuffer log_;
    const ImageCounters counters_;
    const SystemCounters system_;
    LossObserver* const loss_;

    layout::LogPages pages_;
    GapList gaps_;
    ImagePaths paths_;
    RoundTrip round_trip_;
    ReceiveWindow window_;
    std::int64_t invited_;  ///< the highest limit that a status message has named
    ReceiveWindow::Progress tell_after_;
    Instant next_repair_;  ///< when add_naks() has more to do, unless a packet comes
    std::int64_t last_sm_position_;
    std::int64_t consumed_position_;  ///< what every subscriber has consumed, clamped to what can be true
    Instant sm_deadline_;
    Duration sm_interval_;
    Instant paused_at_;
    Duration agreed_pause_;  ///< what the next status message agrees to, or zero
    Instant last_packet_;
    Instant last_data_;
    Instant drain_started_;
    Instant beyond_since_;  ///< since when the sender is beyond the window, and no subscriber is the reason
    bool is_left_behind_ = false;
    bool had_subscriber_ = false;
    bool is_in_the_way_ = false;  ///< of a subscription that waits for a new image
    bool sm_due_ = true;
    bool revoked_ = false;
    bool is_responding_ = false;
    std::int32_t response_session_id_ = 0;
    std::int64_t end_position_ = -1;        ///< from an EOS heartbeat
    std::int32_t reject_frame_length_ = 0;  ///< 0: not rejected
    std::array<std::byte, wire::kErrorHeaderLength + wire::kErrorTextMax> reject_frame_{};
    Duration nak_delay_;  ///< of the next gap
    std::optional<NakBackoff> nak_backoff_;
    std::size_t subscriber_count_ = 0;  ///< all of them
    std::size_t reader_count_ = 0;      ///< those that are waited for, which come first
    std::array<observe::Counter, kSubscribersMax> subscribers_;
    ImageOwners owners_;
    Reordering reordering_;

    std::atomic<State> state_{State::kActive};
    std::atomic<std::int64_t> consumed_;
    std::atomic<bool> end_of_stream_{false};
    std::atomic<bool> lacked_space_{false};
    std::atomic<Hindrance> hindrance_{Hindrance::kNone};
    std::atomic<std::int32_t> loss_percent_{0};
    std::atomic<bool> is_deserted_{false};
};

}  // namespace fulmar::transport
