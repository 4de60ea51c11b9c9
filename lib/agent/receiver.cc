#include "agent/receiver.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "agent/fast_path.h"
#include "agent/plain_links.h"
#include "agent/receiver_detail.h"
#include "agent/sender.h"
#include "base/assert.h"
#include "base/plant.h"
#include "base/position.h"
#include "secure/sealer.h"
#include "transport/image.h"
#include "transport/timestamps.h"

namespace fulmar::agent {

using layout::SystemCounter;

namespace {
constexpr std::size_t kReceiverCommandsPerPoll = 16;
/// A session whose SETUP does not come by then: its next data asks again, or it is forgotten.
constexpr Duration kPendingSetupTimeout = milliseconds(20);
constexpr Duration kPendingCheckInterval = milliseconds(100);

[[nodiscard]] bool is_interested(StreamInterest& stream, std::int32_t session_id) {
    return stream.any_session > 0 || stream.sessions.find(key_of(session_id)) != nullptr;
}

[[nodiscard]] bool is_heartbeat(const port::RxPacket& packet) {
    return base::load_le<std::int32_t>(packet.bytes, wire::field::kFrameLength) == 0;
}

/// Stock clients believe each frame's own session id, so a peer must not hide another's behind its first
/// frame.
[[nodiscard, gnu::noinline]] bool has_one_session(const port::RxPacket& packet) {
    const auto field = [&](std::size_t frame, std::size_t offset) {
        return base::load_le<std::int32_t>(packet.bytes, frame + offset);
    };
    for (std::size_t at = 0;
         at + wire::kDataHeaderLength <= packet.length && !wire::is_padding(packet.bytes + at);) {
        if (field(at, wire::field::kSessionId) != field(0, wire::field::kSessionId) ||
            field(at, wire::field::kStreamId) != field(0, wire::field::kStreamId)) {
            return false;
        }
        at += static_cast<std::size_t>(wire::align_frame(
            std::clamp(field(at, wire::field::kFrameLength), wire::kDataHeaderLength, wire::kMtuMax)));
    }
    return true;
}

[[nodiscard]] transport::PacketOrigin origin_of(
    const ReceiveTransport& transport, const port::RxPacket& packet) {
    return {packet.binding, transport.control.valid() ? transport.control : packet.source};
}

/// Ends an image's turn. Returns until when it may rest; it stays active unless that is after `now`.
[[gnu::always_inline]] inline Instant end_turn(Instant now, transport::Image& image) {
    if (!image.has_just_received(now)) {
        return image.next_turn(now);
    }
    image.end_turn(now);
    return now;
}
}  // namespace

Receiver::Receiver(ReceiverContext context) : context_(std::move(context)) {}

int Receiver::poll(Instant now, Sender* neighbour) {
    check_for_stall(now);
    setup_requests_left_ = kSetupRequestsMax;
    int work = drain_commands(now);
    if (is_called_ || has_raw_) [[unlikely]] {
        work += flush() + (is_called_ ? context_.relay->send_posted(now) : 0);
    }
    const int received = poll_queues(now, true);
    work += received;
    // An application that polls the driver itself gets a single packet first. The rest waits for one cycle.
    is_postponed_ = received == 1 && !is_postponed_;
    if (is_postponed_) {
        return work;
    }
    // The fast path may hold a single packet, and then its queue cannot be read.
    if (crowd_.is_formed_by(images_.active()) && received != 1) [[unlikely]] {
        work += received > 0 ? read_backlog(now) : 0;
        work += serve_crowd(now, neighbour);
    } else {
        work += transmit(now);
    }
    if (bytes_received_ != 0) {
        context_.system[SystemCounter::kBytesReceived].increment_shared(std::exchange(bytes_received_, 0));
    }
    if (now >= next_pending_check_) {
        expire_pending(now);
    }
    return work;
}

/// One burst from the queue does not hold a packet of every stream, and a full queue lost some.
inline void Receiver::check_for_stall(Instant now) {
    const Duration silence = now - last_poll_;
    if (silence > context_.stall_threshold) {
        images_.for_each([silence](transport::Image& image) { image.on_receiver_stall(silence); });
    }
    last_poll_ = now;
}

inline int Receiver::drain_commands(Instant now) {
    std::size_t count = 0;
    while (count < kReceiverCommandsPerPoll && context_.commands->try_pop(command_)) {
        execute(now, command_);
        ++count;
    }
    return static_cast<int>(count);
}

int Receiver::read_backlog(Instant now) {
    check_for_stall(now);
    return read_bursts([&] { return poll_queues(now, false); });
}

[[gnu::always_inline]] inline int Receiver::poll_queues(Instant now, bool may_hold) {
    int work = 0;
    for (port::PacketQueue* queue : context_.queues) {
        const std::size_t count = queue->receive(now, received_);
        if (count == 0) {
            continue;
        }
        if (count > 1 || !may_hold || fast_path_ == nullptr || !fast_path_->hold(received_[0])) {
            on_packets(now, {received_.data(), count});
            queue->release({received_.data(), count});
        }
        work += static_cast<int>(count);
    }
    return work;
}

[[gnu::noinline]] void Receiver::on_packets(Instant now, std::span<const port::RxPacket> packets) {
    for (const port::RxPacket& packet : packets) {
        on_packet(now, packet);
    }
    if (listeners_ != 0) [[unlikely]] {
        context_.bells->ring(std::exchange(listeners_, 0));
    }
}

inline void Receiver::on_packet(Instant now, const port::RxPacket& packet) {
    bytes_received_ += packet.length;
    Transport& any = Transport::of(*packet.binding);
    if (any.kind != EndpointKind::kReceive) {
        if (context_.sender != nullptr) {
            context_.sender->on_datagram(now, send_endpoint_of(any), packet);
        }
        return;
    }
    auto& transport = static_cast<ReceiveTransport&>(any);
    transport::Image* image = transport.expected.image;
    if (image == nullptr || packet.peer != transport.expected.peer ||
        !image->is_next(packet.bytes, packet.length)) {
        return on_unexpected(now, transport, packet);
    }
    on_next(now, transport, *image, packet);
}

[[gnu::always_inline]] inline void Receiver::on_next(
    Instant now, ReceiveTransport& transport, transport::Image& image, const port::RxPacket& packet) {
    FULMAR_SIM_ASSERT(!image.released_by_receiver.load(), "no transport expects a released image");
    transport.on_heard(now);
    images_.wake(image);
    image.on_next(now, origin_of(transport, packet), packet.bytes, static_cast<std::int32_t>(packet.length));
    if (image.log().is_heeded()) [[unlikely]] {
        note_arrival(image, packet);
    }
}

/// The packets of many senders alternate at one address, and each is usually its session's next.
[[gnu::noinline]] void Receiver::on_unexpected(
    Instant now, ReceiveTransport& transport, const port::RxPacket& packet) {
    if (packet.length >= wire::kDataHeaderLength) {
        const Recent& recent = recent_of(base::load_le<std::int32_t>(packet.bytes, wire::field::kSessionId));
        if (recent.image != transport.expected.image && recent.transport == &transport &&
            recent.peer == packet.peer && recent.image->is_next(packet.bytes, packet.length)) {
            transport.expected.image = recent.image;
            transport.expected.peer = packet.peer;
            return on_next(now, transport, *recent.image, packet);
        }
    }
    on_datagram(now, transport, packet);
}

void Receiver::end_quiet() {
    for (transport::Image* image : images_.active()) {
        image->turn.quiet_until = {};
    }
}

void Receiver::plan_sleep(bool has_silent_client, wake::Nap& nap) const {
    nap.must_look |= has_silent_client && !is_idle();
    raw_.plan_sleep(has_silent_client, nap);
    for (const transport::Image* image : images_.active()) {
        if (const Instant due = image->sleep_until(last_poll_); due > last_poll_) {
            nap.end_by(due);
        } else {
            nap.must_look = true;
        }
    }
    nap.end_by(earlier(images_.last_moment(), next_pending_check_));
    for (const port::PacketQueue* queue : context_.queues) {
        nap.end_on(queue->descriptor());
    }
}

int Receiver::transmit(Instant now) {
    int work = 0;
    for (transport::Image* image : images_.active()) {
        if (now < image->turn.quiet_until) {
            continue;
        }
        // A crowd comes this way too, in a cycle that has received a single packet.
        if (work >= kClientPacketsMax && crowd_.is_limited() && !image->options().has_priority) [[unlikely]] {
            continue;
        }
        work += transmit(now, *image);
        if (const Instant next = end_turn(now, *image); next > now) {
            FULMAR_SIM_ASSERT(at_rest_.size() < at_rest_.capacity(), "a duty cycle does not allocate");
            at_rest_.emplace_back(image, next);
        }
    }
    for (const auto& [image, until] : at_rest_) {
        images_.rest(*image, until);
    }
    at_rest_.clear();
    return work;
}

[[gnu::noinline]] int Receiver::serve_crowd(Instant now, Sender* neighbour) {
    const auto turn = [&](transport::Image& image) {
        if (now < image.turn.quiet_until) {
            return 0;
        }
        const int sent = transmit(now, image);
        // It rests at once, so that data which is read later in this cycle wakes it again.
        if (const Instant next = end_turn(now, image); next > now) {
            images_.rest(image, next);
        }
        return sent;
    };
    const auto read = [&] {
        return read_backlog(now) + (neighbour != nullptr ? neighbour->read_backlog(now) : 0);
    };
    crowd_.begin_cycle();
    return crowd_.serve(images_.active(), turn, read);
}

int Receiver::transmit(Instant now, transport::Image& image) {
    FULMAR_SIM_ASSERT(!image.released_by_receiver.load(), "a released image gets no turn");
    batch_.clear();
    if (image.options().reliable) [[likely]] {
        image.poll_transmit(now, batch_);
    } else {
        const std::int64_t rebuilt = image.rebuild_position();
        image.poll_transmit(now, batch_);
        if (image.rebuild_position() != rebuilt) {
            tell_readers(image);  // A gap was filled with padding.
        }
    }
    image.on_timer(now);
    if (batch_.empty()) {
        return 0;
    }
    const std::size_t taken = send(now, batch_.packets());
    image.on_transmitted(batch_, taken);
    if (taken < batch_.size()) {
        context_.system[SystemCounter::kShortSends].increment_shared();
    }
    return static_cast<int>(taken);
}

/// An image's packets may leave by several sockets and ports. One that is full does not hold up the others.
std::size_t Receiver::send(Instant now, std::span<const port::TxPacket> packets) {
    std::size_t taken = 0;
    while (!packets.empty()) {
        const port::Binding* binding = packets.front().binding;
        std::size_t length = 1;
        while (length < packets.size() && packets[length].binding == binding) {
            ++length;
        }
        taken += Transport::of(*binding).queue->send(now, packets.first(length));
        packets = packets.subspan(length);
    }
    return taken;
}

void Receiver::on_datagram(Instant now, ReceiveTransport& transport, const port::RxPacket& packet) {
    if (transport.endpoint.is_raw) {
        listeners_ |= raw_.on_datagram(transport, packet);
        return;
    }
    const std::span<const std::byte> bytes{packet.bytes, packet.length};
    if (wire::check_datagram(bytes) != wire::FrameFault::kNone) {
        if (!on_link_packet(now, packet, context_.sealed_peers)) {
            transport.foreign.fetch_add(1, std::memory_order_relaxed);  // relaxed: a count alone
        }
        context_.system[SystemCounter::kInvalidPackets].increment_shared();
        return;
    }
    transport.on_heard(now);
    switch (wire::read_frame_header(packet.bytes).type) {
        case wire::FrameType::kData:
        case wire::FrameType::kPad: on_data(now, transport, packet); break;
        case wire::FrameType::kSetup: on_setup(now, transport, packet); break;
        case wire::FrameType::kRttMeasurement: on_rtt_measurement(now, transport, packet); break;
        default:
            if (!relay(transport, packet)) {
                context_.system[SystemCounter::kInvalidPackets].increment_shared();
            }
            break;
    }
}

[[gnu::noinline]] bool Receiver::relay(ReceiveTransport& transport, const port::RxPacket& packet) {
    const bool is_taken = context_.relay != nullptr && context_.relay->take(transport, packet);
    is_called_ = is_called_ || is_taken;
    return is_taken;
}

inline bool Receiver::is_from_owner(Instant now, transport::Image& image, const port::RxPacket& packet) {
    if (packet.peer == nullptr || image.admits(packet) || FULMAR_PLANTED(kForeignFrameTaken)) [[likely]] {
        return true;
    }
    if (const LinkPeer* first = image.options().peer;
        first != nullptr && first != packet.peer && first->name == packet.peer->name) {
        // Its subscribers know the former role, so the stream must begin anew.
        images_.wake(image);
        image.reject("the role of this driver has changed");
    } else {
        context_.sealer->refuse(now, layout::LinkRefusal::kNotOwner, packet.source, packet.peer);
    }
    return false;
}

void Receiver::on_rtt_measurement(Instant now, ReceiveTransport& transport, const port::RxPacket& packet) {
    ReceiveChannelEndpoint& endpoint = receive_endpoint_of(transport);
    const wire::RttMeasurement request = wire::read_rtt_measurement(packet.bytes);
    auto* stream = endpoint.streams.find(key_of(request.stream_id));
    auto* entry = stream == nullptr ? nullptr : (*stream)->entries.find(key_of(request.session_id));
    if (entry != nullptr && entry->image != nullptr &&
        (request.receiver_id == 0 || request.receiver_id == endpoint.receiver_id)) {
        if (!is_from_owner(now, *entry->image, packet)) {
            return;
        }
        batch_.clear();
        images_.wake(*entry->image);
        entry->image->on_rtt_measurement(now, request, origin_of(transport, packet), batch_);
        (void)send(now, batch_.packets());
    } else {
        (void)relay(transport, packet);
    }
}

void Receiver::on_data(Instant now, ReceiveTransport& transport, const port::RxPacket& packet) {
    ReceiveChannelEndpoint& endpoint = receive_endpoint_of(transport);
    const std::int32_t stream_id = base::load_le<std::int32_t>(packet.bytes, wire::field::kStreamId);
    const std::int32_t session_id = base::load_le<std::int32_t>(packet.bytes, wire::field::kSessionId);
    auto* found = endpoint.streams.find(key_of(stream_id));
    if (found == nullptr) {
        return;
    }
    StreamInterest& stream = **found;
    const SessionEntry* entry = stream.entries.find(key_of(session_id));
    if (entry != nullptr && entry->image != nullptr) {
        transport::Image& image = *entry->image;
        if (packet.peer != nullptr) {
            if (!has_one_session(packet)) {
                return context_.sealer->refuse(
                    now, layout::LinkRefusal::kNotOwner, packet.source, packet.peer);
            }
            if (!is_from_owner(now, image, packet)) {
                return;
            }
        }
        if (endpoint.timestamps.media_receive || endpoint.timestamps.channel_receive) {
            write_timestamps(endpoint.timestamps, packet);
        } else if (!is_heartbeat(packet)) {
            transport.expected.image = &image;
            transport.expected.peer = packet.peer;
            recent_of(session_id) = {&transport, &image, packet.peer};
        }
        images_.wake(image);
        image.on_data(
            now, origin_of(transport, packet), packet.bytes, static_cast<std::int32_t>(packet.length));
        if (image.log().is_heeded()) [[unlikely]] {
            note_arrival(image, packet);
        }
        return;
    }
    if (entry != nullptr && (entry->state != SessionState::kPendingSetup || now < entry->deadline)) {
        return;
    }
    const auto flags = base::load_le<std::uint8_t>(packet.bytes, wire::field::kFlags);
    const bool end_of_stream = is_heartbeat(packet) && (flags & wire::flag::kEndOfStream) != 0;
    if (end_of_stream || !is_interested(stream, session_id) ||
        (crowd_.is_limited() && setup_requests_left_-- <= 0)) {
        return;
    }
    if (entry == nullptr && stream.entries.size() >= kPendingSessionsMax) {
        context_.system[SystemCounter::kInvalidPackets].increment_shared();
        return;
    }
    stream.entries.at(key_of(session_id)) = {
        nullptr, SessionState::kPendingSetup, now + kPendingSetupTimeout};
    pending_setups_.add(endpoint, stream_id, session_id, now + kPendingSetupTimeout);
    elicit_setup(now, transport, session_id, stream_id, origin_of(transport, packet).control);
}

/// A heartbeat concerns subscribers only if it ends the stream.
void Receiver::note_arrival(const transport::Image& image, const port::RxPacket& packet) {
    const layout::LogBuffer& log = image.log();
    if (log.is_resting() && !is_heartbeat(packet)) {
        log.set_resting(false);
        context_.arrivals.post(image.correlation_id());
    }
    const auto flags = base::load_le<std::uint8_t>(packet.bytes, wire::field::kFlags);
    if (!is_heartbeat(packet) || (flags & wire::flag::kEndOfStream) != 0) {
        listeners_ |= layout::Audience(log.frame_listeners(), context_.bells).listeners();
    }
}

/// The driver's own time stands in where the port does not say when the medium had a packet.
void Receiver::write_timestamps(const config::TimestampOffsets& offsets, const port::RxPacket& packet) {
    const std::int64_t epoch_ns = context_.clock->epoch_ns();
    const std::span frames(packet.bytes, packet.length);
    if (offsets.media_receive) {
        const std::int64_t media_ns = Transport::of(*packet.binding).queue->received_at(packet);
        transport::write_timestamps(frames, *offsets.media_receive, media_ns != 0 ? media_ns : epoch_ns);
    }
    if (offsets.channel_receive) {
        transport::write_timestamps(frames, *offsets.channel_receive, epoch_ns);
    }
}

void Receiver::elicit_setup(Instant now, ReceiveTransport& transport, std::int32_t session_id,
    std::int32_t stream_id, const port::Endpoint& to) {
    send_status(now, transport,
        {.flags = wire::flag::kSendSetup, .session_id = session_id, .stream_id = stream_id}, to);
}

/// Sends a status message that belongs to no image.
void Receiver::send_status(
    Instant now, ReceiveTransport& transport, wire::StatusMessage message, const port::Endpoint& to) {
    const ReceiveChannelEndpoint& endpoint = receive_endpoint_of(transport);
    message.receiver_id = endpoint.receiver_id;
    message.has_group_tag = endpoint.group_tag.has_value();
    message.group_tag = endpoint.group_tag.value_or(0);
    batch_.clear();
    const std::int32_t length =
        message.has_group_tag ? wire::kStatusMessageWithTagLength : wire::kStatusMessageLength;
    wire::write_status_message(batch_.add_control(length, transport.binding.get(), to), message);
    transport.queue->send(now, batch_.packets());
    context_.system[SystemCounter::kStatusMessagesSent].increment_relaxed();
}

/// Whoever sends behind a control address learns from this who wants data, and from its repeats that it
/// still does. Returns when to call again.
Instant Receiver::request_setups(Instant now) {
    return setup_requests_.take(now, kPendingCheckInterval, endpoints_.size(), [&](std::size_t i) {
        if (endpoints_[i]->streams.empty()) {
            return;
        }
        for (ReceiveTransport* transport : endpoints_[i]->polled) {
            if (transport->asks_for_setups() && now >= transport->next_setup_request) {
                transport->next_setup_request = now + transport->setup_backoff.next();
                elicit_setup(now, *transport, 0, 0, transport->control);
            }
        }
    });
}

/// One session is wanted, so that its sender need not be awaited.
void Receiver::request_setup(Instant now, const ReceiverCommand& command) {
    for (ReceiveTransport* transport : command.endpoint->polled) {
        if (transport->control.valid()) {
            elicit_setup(now, *transport, command.session_id, command.stream_id, transport->control);
        }
    }
}

void Receiver::on_setup(Instant now, ReceiveTransport& transport, const port::RxPacket& packet) {
    ReceiveChannelEndpoint& endpoint = receive_endpoint_of(transport);
    const wire::Setup setup = wire::read_setup(packet.bytes);
    const bool possible =
        setup.term_length >= wire::kTermLengthMin && setup.term_length <= wire::kTermLengthMax &&
        base::is_power_of_two(setup.term_length) && setup.term_offset >= 0 &&
        setup.term_offset < setup.term_length && base::is_aligned(setup.term_offset, wire::kFrameAlignment) &&
        setup.mtu > wire::kDataHeaderLength && setup.mtu <= wire::kMtuMax &&
        base::is_aligned(setup.mtu, wire::kFrameAlignment) &&
        base::wrapping_subtract(setup.active_term_id, setup.initial_term_id) >= 0;
    if (!possible) {
        context_.system[SystemCounter::kInvalidPackets].increment_shared();
        return;
    }
    auto* found = endpoint.streams.find(key_of(setup.stream_id));
    if (found == nullptr) {
        return;
    }
    StreamInterest& stream = **found;
    SessionEntry* entry = stream.entries.find(key_of(setup.session_id));
    if (entry == nullptr) {
        if (!is_interested(stream, setup.session_id)) {
            return;
        }
        if (stream.entries.size() >= kPendingSessionsMax) {
            return report_full_stream(now, transport, setup);
        }
        entry = &stream.entries.at(key_of(setup.session_id));
        entry->state = SessionState::kPendingSetup;
    }
    if (entry->image != nullptr) {
        if (is_from_owner(now, *entry->image, packet)) {
            images_.wake(*entry->image);
            entry->image->on_setup(now, origin_of(transport, packet), transport::position_of(setup));
        }
        return;
    }
    if (entry->state != SessionState::kPendingSetup) {
        return;
    }
    if (transport.is_multicast() && transport.ttl < setup.ttl) {
        // What we say may not get as far as what we hear.
        context_.system[SystemCounter::kPossibleTtlAsymmetry].increment_relaxed();
    }
    if (context_.requests->try_push({&transport, setup, packet.source, packet.peer})) {
        entry->state = SessionState::kInitInProgress;
        entry->deadline = Instant::never();
        if (context_.bells != nullptr) {
            context_.bells->tell(layout::Topic::kConductor);
        }
    } else {
        entry->deadline = now + kPendingSetupTimeout;
        pending_setups_.add(endpoint, setup.stream_id, setup.session_id, entry->deadline);
        context_.system[SystemCounter::kConductorProxyFails].increment_shared();
    }
}

/// Reports are rare, so that a flood leaves the queue to the requests of other streams.
void Receiver::report_full_stream(Instant now, ReceiveTransport& transport, const wire::Setup& setup) {
    if (now >= next_refusal_report_) {
        next_refusal_report_ = now + kRefusalReportInterval;
        (void)context_.requests->try_push({.transport = &transport, .setup = setup, .is_refused = true});
    }
}

void Receiver::expire_pending(Instant now) {
    next_pending_check_ = controls_ > 0 ? request_setups(now) : now + kPendingCheckInterval;
    if (pending_setups_.expire(now)) {
        next_pending_check_ = now;
    }
}

}  // namespace fulmar::agent
