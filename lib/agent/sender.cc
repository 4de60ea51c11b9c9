#include "agent/sender.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <span>
#include <utility>

#include "agent/plain_links.h"
#include "agent/receiver.h"
#include "base/plant.h"
#include "secure/sealer.h"
#include "transport/filling.h"
#include "transport/network_publication.h"

namespace fulmar::agent {

using layout::SystemCounter;

namespace {
constexpr std::size_t kSenderCommandsPerPoll = 16;
/// After turns that sent so many packets, the publications get another one until they have sent a full burst.
constexpr int kLongTurn = 16;
constexpr int kPacketsPerFlush = port::kBurstMax;
/// Early heartbeats make eight datagrams of a lone message. Further streams of gateways send them only after
/// a loss.
constexpr std::size_t kProbingStreamsMax = 64;
constexpr Duration kDestinationCheckInterval = milliseconds(100);
/// So many logs are checked for new claims whenever the queues are polled. That takes less time than a packet
/// is on its way.
constexpr std::size_t kLogsPerLook = 64;
/// A thread without an active stream checks more of them.
constexpr std::size_t kLogsPerIdleLook = 256;
/// After this time every CPU sees a tail that was moved before its producer could see that the log rests.
constexpr Duration kSecondLook = microseconds(20);
/// Sockets are asked for status messages this often. They are asked without a pause while bursts go out,
/// or while a publication waits for its window.
constexpr Duration kCostlyLookInterval = microseconds(100);
/// A link counts as full for so long after its socket had no room.
constexpr Duration kFullFor = milliseconds(10);

/// A producer on this thread may write more between two cycles than one turn sends. Its backlog would grow
/// until the messages have left the cache.
template <class Turns>
[[gnu::always_inline]] inline int repeat_long_turns(Turns&& turns) {
    int total = turns();
    for (int sent = total; sent >= kLongTurn && total < kPacketsPerFlush; total += sent) {
        sent = turns();
    }
    return total;
}

/// Ends a publication's turn. Returns until when it may rest; it stays active unless that is after `now`.
[[gnu::always_inline]] inline Instant end_turn(Instant now, transport::NetworkPublication& publication) {
    const Instant next = publication.has_just_sent() ? now : publication.next_turn(now);
    if (next <= now) {
        publication.show_resting(false);
        publication.end_turn(now);
    }
    return next;
}

[[gnu::noinline]] bool passes(const FeedGate& gate, const SendChannelEndpoint& feed,
    const wire::StatusMessage& message, const port::Endpoint& source) {
    return !gate || gate(message.has_group_tag ? message.group_tag : 0, source,
                        std::ranges::contains(feed.destinations->all(), source,
                            &transport::DestinationTracker::Destination::address));
}
}  // namespace

Sender::Sender(SenderContext context)
    : context_(std::move(context)), producers_(context_.bell), received_(port::kBurstMax) {
    copies_.reserve(port::kBurstMax);
}

int Sender::poll(Instant now, Receiver* neighbour) {
    check_for_stall(now);
    int work = drain_commands(now);
    answer_bell();
    crowd_.begin_cycle();
    answers_left_ = kClientAnswersMax;
    const bool is_crowded = crowd_.is_formed_by(publications_.active());
    const int sent =
        is_crowded ? serve_crowd(now, neighbour) : repeat_long_turns([&] { return transmit(now); });
    work += sent;
    // What receivers say is rare beside the data, and looking for it costs a system call on sockets.
    if (sent == 0 || ++cycles_sent_ >= context_.status_poll_ratio) {
        cycles_sent_ = 0;
        work += look_for_claims(now, neighbour);
        const int received = poll_queues(now);
        work += received + (received > 1 && is_crowded ? read_backlog(now) : 0);
        if (relay_.is_open()) [[unlikely]] {
            work += poll_calls(now);
        }
    }
    if (now >= next_destination_check_) {
        check_destinations(now);
    }
    return work;
}

[[gnu::always_inline]] inline void Sender::answer_bell() {
    producers_.answer_bell(
        [this](transport::NetworkPublication& publication) { publications_.wake(publication); });
}

int Sender::flush() {
    answer_bell();
    if (crowd_.is_formed_by(publications_.active()) && crowd_.is_limited()) [[unlikely]] {
        return flush_crowd();
    }
    return repeat_long_turns([this] { return transmit(last_poll_); });
}

/// Finds resting publications whose producers write again but ring no bell, as stock clients do.
int Sender::look_for_claims(Instant now, const Receiver* neighbour) {
    const bool is_idle = publications_.active().empty() && (neighbour == nullptr || neighbour->is_idle());
    int work = 0;
    producers_.look_around(
        is_idle ? kLogsPerIdleLook : kLogsPerLook, [&](transport::NetworkPublication& publication) {
            if (publication.turn.is_resting) {
                publications_.wake(publication);
                work += transmit(now, publication);
            }
        });
    return work;
}

/// Status messages wait in the queue, behind the check of who has been silent.
inline void Sender::check_for_stall(Instant now) {
    const Duration silence = now - last_poll_;
    if (silence > context_.stall_threshold) {
        publications_.for_each(
            [silence](transport::NetworkPublication& publication) { publication.on_sender_stall(silence); });
        for (SendChannelEndpoint* endpoint : multi_destination_) {
            endpoint->destinations->forgive(silence);
        }
    }
    last_poll_ = now;
}

inline int Sender::drain_commands(Instant now) {
    std::size_t count = 0;
    while (count < kSenderCommandsPerPoll && context_.commands->try_pop(command_)) {
        execute(now, command_);
        ++count;
    }
    return static_cast<int>(count);
}

void Sender::execute(Instant now, const SenderCommand& command) {
    using Kind = SenderCommand::Kind;
    SendChannelEndpoint& endpoint = *command.endpoint;
    FULMAR_SIM_ASSERT(!endpoint.released.load(), "no command names an endpoint after its removal");
    FULMAR_SIM_ASSERT(command.publication == nullptr || !command.publication->released_by_sender.load(),
        "no command names a publication after its removal");
    switch (command.kind) {
        case Kind::kAddEndpoint:
            endpoint.transport.queue->add(*endpoint.transport.binding);
            calls_.add(now, endpoint);
            if (endpoint.destinations != nullptr) {
                multi_destination_.push_back(&endpoint);
            }
            break;
        case Kind::kRemoveEndpoint:
            FULMAR_SIM_ASSERT(endpoint.publications.empty(), "an endpoint is removed after its publications");
            calls_.remove(endpoint);
            endpoint.transport.queue->remove(*endpoint.transport.binding);
            if (endpoint.destinations != nullptr) {
                for (const auto& destination : endpoint.destinations->with_binding()) {
                    Transport::of(*destination.binding).queue->remove(*destination.binding);
                }
                std::erase(multi_destination_, &endpoint);
            }
            // SYNC(endpoint.released): release; the conductor may free it from here on.
            endpoint.released.store(true, std::memory_order_release);
            break;
        case Kind::kAddPublication: {
            transport::NetworkPublication& publication = *command.publication;
            FULMAR_SIM_ASSERT(endpoint.publications.find(
                                  stream_key(publication.session_id(), publication.stream_id())) == nullptr,
                "a session has one publication on an endpoint");
            endpoint.publications.at(stream_key(publication.session_id(), publication.stream_id())) =
                &publication;
            calls_.add_stream(endpoint, stream_key(publication.session_id(), publication.stream_id()));
            publications_.add(publication);
            at_rest_.reserve(publications_.size());
            crowd_.add(publication, publications_.size());
            producers_.add(publication);
            listen_to(publication);
            if (publication.options().may_pause && publications_.size() > kProbingStreamsMax) {
                publication.spare_wakeups();
            }
            break;
        }
        case Kind::kRemovePublication: {
            transport::NetworkPublication& publication = *command.publication;
            FULMAR_SIM_ASSERT(endpoint.publications.find(
                                  stream_key(publication.session_id(), publication.stream_id())) != nullptr,
                "only a publication that was added is removed");
            endpoint.publications.erase(stream_key(publication.session_id(), publication.stream_id()));
            calls_.remove_stream(endpoint, stream_key(publication.session_id(), publication.stream_id()));
            publications_.remove(publication);
            crowd_.remove(publication);
            producers_.remove(publication);
            expected_ = expected_ == &publication ? nullptr : expected_;
            // SYNC(publication.released): release; the conductor may free it from here on.
            publication.released_by_sender.store(true, std::memory_order_release);
            break;
        }
        case Kind::kEndPublication: publications_.wake(*command.publication); break;
        case Kind::kAddDestination: add_destination(now, command); break;
        case Kind::kRemoveDestination: remove_destination(command); break;
        case Kind::kMoveDestination: move_destination(now, command); break;
    }
}

int Sender::transmit(Instant now) {
    const std::size_t count = publications_.active().size();
    if (count == 0) {
        return 0;
    }
    round_robin_ = round_robin_ + 1 < count ? round_robin_ + 1 : 0;
    int work = 0;
    for (std::size_t n = 0, i = round_robin_; n < count; ++n, i = i + 1 < count ? i + 1 : 0) {
        transport::NetworkPublication& publication = *publications_.active()[i];
        if (publication.is_quiet(now)) {
            continue;
        }
        work += transmit(now, publication);
        if (const Instant next = end_turn(now, publication); next > now) {
            FULMAR_SIM_ASSERT(at_rest_.size() < at_rest_.capacity(), "a duty cycle does not allocate");
            at_rest_.emplace_back(&publication, next);
        }
    }
    for (const auto& [publication, next] : at_rest_) {
        rest(now, *publication, next);
    }
    at_rest_.clear();
    return work;
}

inline int Sender::turn_in_crowd(Instant now, transport::NetworkPublication& publication) {
    if (publication.is_quiet(now)) {
        return 0;
    }
    const bool is_ordinary = !publication.options().has_priority;
    if (is_ordinary) {
        collected_.before_turn(*Transport::of(*publication.options().binding).queue);
    }
    const std::int64_t position = publication.sender_position();
    const int sent = transmit(now, publication);
    if (is_ordinary && !batch_.empty() && publication.sender_position() != position) {
        collected_.on_sent();
    }
    // It rests at once, so that a NAK which is read later in this cycle wakes it again.
    if (const Instant next = end_turn(now, publication); next > now) {
        rest(now, publication, next);
    }
    return sent;
}

template <class Read>
inline int Sender::serve_rounds(Instant now, Read&& read) {
    const auto turn = [&](auto& publication) { return turn_in_crowd(now, publication); };
    const auto flush_and_read = [&] {
        collected_.flush();
        return read();
    };
    const int work = repeat_long_turns([&] {
        const int packets = crowd_.serve(publications_.active(), turn, flush_and_read);
        collected_.flush();
        return packets;
    });
    collected_.end_cycle();
    return work;
}

[[gnu::noinline]] int Sender::flush_crowd() {
    return serve_rounds(last_poll_, [] { return 0; });
}

[[gnu::noinline]] int Sender::serve_crowd(Instant now, Receiver* neighbour) {
    return serve_rounds(
        now, [&] { return read_backlog(now) + (neighbour != nullptr ? neighbour->read_backlog(now) : 0); });
}

inline void Sender::rest(Instant now, transport::NetworkPublication& publication, Instant until) {
    publications_.rest(
        publication, publication.show_resting(true) ? earlier(until, now + kSecondLook) : until);
}

int Sender::transmit(Instant now, transport::NetworkPublication& publication) {
    FULMAR_SIM_ASSERT(!publication.released_by_sender.load(), "a released publication gets no turn");
    batch_.clear();
    const std::int64_t position = publication.sender_position();
    publication.poll_transmit(now, batch_);
    if (batch_.size() > 1 || publication.is_flow_limited()) {
        next_costly_look_ = now;
    }
    if (batch_.empty()) {
        // Following spies is work as well: a sender that idled after each step would hold their publisher up.
        if (publication.sender_position() == position) {
            return 0;
        }
        tell_progress(publication);
        return 1;
    }
    SendChannelEndpoint& endpoint = send_endpoint_of(Transport::of(*publication.options().binding));
    if (const auto& offset = endpoint.timestamps.channel_send) {
        publication.write_timestamps(batch_, *offset, context_.clock->epoch_ns());
    } else if (batch_.note(0).kind == transport::TransmitBatch::Kind::kData &&
               endpoint.destinations == nullptr) {
        expected_ = &publication;
    }
    if (batch_.size() > 1 && endpoint.transport.binding->is_socket) {
        const std::uint8_t offers =
            endpoint.destinations != nullptr ? transport::kSmOffers : publication.offers();
        batch_.fill(now >= fills_from_ ? offers : offers & transport::kSmHasSocket);
    }
    std::size_t taken = 0;
    if (endpoint.destinations == nullptr) {
        taken = endpoint.transport.queue->send(now, batch_.packets());
        context_.system[SystemCounter::kBytesSent].increment_relaxed(bytes_of(batch_.packets().first(taken)));
    } else {
        taken = send_to_all(now, endpoint, batch_.packets());
        copied_bytes_ -= bytes_of(batch_.packets().first(taken));
    }
    publication.on_transmitted(now, batch_, taken);
    if (endpoint.transport.binding->is_unreachable && !endpoint.has_group()) [[unlikely]] {
        publication.on_unreachable();
    }
    if (publication.sender_position() >= publication.tell_at) [[unlikely]] {
        tell_progress(publication);
    }
    if (taken < batch_.size()) {
        was_send_short_ = true;
        fills_from_ = now + kFullFor;
        context_.system[SystemCounter::kShortSends].increment_shared();
    }
    return static_cast<int>(taken);
}

bool Sender::send_expected(Instant now) {
    if (expected_ == nullptr) {
        return false;
    }
    FULMAR_SIM_ASSERT(!expected_->released_by_sender.load(), "the sender expects no released publication");
    const port::TxPacket packet = expected_->next_frame();
    if (packet.length == 0 || Transport::of(*packet.binding).queue->send(now, {&packet, 1}) == 0) {
        return false;
    }
    expected_->on_frame_sent(now, packet.length);
    publications_.wake(*expected_);
    expected_->show_resting(false);
    if (expected_->sender_position() >= expected_->tell_at) [[unlikely]] {
        tell_progress(*expected_);
    }
    context_.system[SystemCounter::kBytesSent].increment_relaxed(packet.length);
    return true;
}

void Sender::check_destinations(Instant now) {
    const auto check = [&](std::size_t i) {
        transport::DestinationTracker& destinations = *multi_destination_[i]->destinations;
        if (destinations.mode() == transport::DestinationTracker::Mode::kDynamic) {
            destinations.expire(now);
            return;
        }
        const std::int64_t silent = destinations.next_silent(now);
        if (silent != transport::DestinationTracker::kNoRegistration) {
            report(SenderEvent::kSilentDestination, SilentDestination{silent});
        }
    };
    next_destination_check_ =
        destination_checks_.take(now, kDestinationCheckInterval, multi_destination_.size(), check);
}

int Sender::read_backlog(Instant now) {
    next_costly_look_ = now;
    return read_bursts([&] { return poll_queues(now); });
}

int Sender::poll_queues(Instant now) {
    const bool looks_at_all = now >= next_costly_look_;
    if (looks_at_all) {
        next_costly_look_ = now + kCostlyLookInterval;
    }
    int work = 0;
    for (port::PacketQueue* queue : context_.queues) {
        if (!looks_at_all && queue->is_costly_to_poll()) {
            continue;
        }
        const std::size_t count = queue->receive(now, received_);
        std::int64_t bytes = 0;
        for (std::size_t i = 0; i < count; ++i) {
            bytes += received_[i].length;
            on_datagram(now, send_endpoint_of(Transport::of(*received_[i].binding)), received_[i]);
        }
        if (count > 0) {
            queue->release({received_.data(), count});
            context_.system[SystemCounter::kBytesReceived].increment_shared(bytes);
            work += static_cast<int>(count);
            next_costly_look_ = now;
        }
    }
    return work;
}

[[gnu::noinline]] int Sender::poll_calls(Instant now) {
    return relay_.poll_taken([&](const CallPath& path, std::span<const std::byte> bytes) {
        alignas(wire::kFrameAlignment) std::array<std::byte, CallRelay::kFrameMax> frame;
        FULMAR_SIM_ASSERT(bytes.size() <= frame.size(), "the receiver relays only frames that fit");
        std::ranges::copy(bytes, frame.begin());
        if (SendChannelEndpoint* endpoint = calls_.on_frame(now, path, frame.data())) {
            on_datagram(now, *endpoint,
                {frame.data(), static_cast<std::uint32_t>(bytes.size()), path.caller,
                    endpoint->transport.binding.get(), nullptr, path.peer},
                /*is_relayed=*/true);
        }
    });
}

void Sender::on_datagram(
    Instant now, SendChannelEndpoint& endpoint, const port::RxPacket& packet, bool is_relayed) {
    const std::span<const std::byte> bytes{packet.bytes, packet.length};
    if (wire::check_datagram(bytes) != wire::FrameFault::kNone) {
        on_link_packet(now, packet, context_.sealed_peers);
        context_.system[SystemCounter::kInvalidPackets].increment_shared();
        return;
    }
    const auto find = [&](std::int32_t session_id, std::int32_t stream_id) -> transport::NetworkPublication* {
        transport::NetworkPublication** found = endpoint.publications.find(stream_key(session_id, stream_id));
        if (found == nullptr) {
            return nullptr;
        }
        if (const LinkPeer* requester = (*found)->options().requester;
            requester != nullptr && packet.peer != nullptr && packet.peer != requester) [[unlikely]] {
            context_.sealer->refuse(now, layout::LinkRefusal::kNotOwner, packet.source, packet.peer);
            return nullptr;
        }
        publications_.wake(**found);
        return *found;
    };
    switch (wire::read_frame_header(packet.bytes).type) {
        case wire::FrameType::kStatusMessage: {
            endpoint.transport.on_heard(now);
            packet.binding->is_unreachable = false;
            wire::StatusMessage message = wire::read_status_message(packet.bytes);
            context_.system[SystemCounter::kStatusMessagesReceived].increment_relaxed();
            if ((endpoint.call_tag != 0 && !is_relayed && !calls_.admits(now, endpoint, message)) ||
                (endpoint.is_feed && !passes(context_.feed_gate, endpoint, message, packet.source))) {
                context_.system[SystemCounter::kStatusMessagesRejected].increment_relaxed();
                break;
            }
            auto* publication = find(message.session_id, message.stream_id);
            if (publication != nullptr && packet.binding->is_socket) {
                transport::decline_zeros_if_behind(message, packet.source, *publication);
            }
            const bool accepted =
                publication == nullptr || on_status_message(now, *publication, message, packet.source);
            if (accepted && endpoint.destinations != nullptr &&
                !endpoint.destinations->on_status_message(
                    now, message.receiver_id, packet.source, message.flags)) {
                refuse_receiver(now, *packet.binding);
            }
            break;
        }
        case wire::FrameType::kNak: {
            const wire::Nak nak = wire::read_nak(packet.bytes);
            context_.system[SystemCounter::kNaksReceived].increment_relaxed();
            if (auto* publication = find(nak.session_id, nak.stream_id)) {
                publication->on_nak(now, nak);
            }
            break;
        }
        case wire::FrameType::kRttMeasurement: {
            const wire::RttMeasurement request = wire::read_rtt_measurement(packet.bytes);
            if (auto* publication = find(request.session_id, request.stream_id);
                publication != nullptr &&
                (!crowd_.is_limited() || publication->options().has_priority || answers_left_-- > 0)) {
                replies_.clear();
                publication->on_rtt_measurement(request, packet.binding,
                    endpoint.is_multicast() ? endpoint.destination : packet.source, replies_);
                if (!replies_.empty()) {
                    Transport::of(*packet.binding).queue->send(now, replies_.packets());
                }
            }
            break;
        }
        case wire::FrameType::kError: {
            const wire::ErrorFrame error = wire::read_error(packet.bytes);
            context_.system[SystemCounter::kErrorFramesReceived].increment_relaxed();
            auto* publication = find(error.session_id, error.stream_id);
            if (publication != nullptr && publication->on_error(error)) {
                report_rejection(endpoint, *publication, error, packet.source);
            } else if (publication != nullptr && now >= next_space_report_ &&
                       error.error_code == static_cast<std::int32_t>(ErrorCode::kStorageSpace)) {
                next_space_report_ = now + kRefusalReportInterval;
                report(SenderEvent::kReceiverWithoutSpace, ReceiverWithoutSpace{packet.source}, error.text);
            }
            break;
        }
        case wire::FrameType::kResponseSetup: {
            const wire::ResponseSetup setup = wire::read_response_setup(packet.bytes);
            auto* publication = find(setup.session_id, setup.stream_id);
            if (publication != nullptr && publication->options().requests_response) {
                report(SenderEvent::kResponseNamed,
                    ResponseNamed{publication->options().response_correlation_id, setup.response_session_id});
            }
            break;
        }
        default: context_.system[SystemCounter::kInvalidPackets].increment_shared(); break;
    }
}

bool Sender::on_status_message(Instant now, transport::NetworkPublication& publication,
    const wire::StatusMessage& message, const port::Endpoint& source) {
    const bool was_heard = publication.has_receivers();
    const bool was_connected = publication.is_connected();
    const bool accepted = publication.on_status_message(now, message, source);
    if (!was_connected && publication.is_connected()) {
        last_connection_ = now;
        if (context_.bells != nullptr) {
            context_.bells->ask_for_room();
        }
    }
    if (publication.options().is_response && !was_heard && publication.has_receivers()) {
        report(SenderEvent::kResponseConnected,
            ResponseConnected{publication.options().response_correlation_id});
    }
    return accepted;
}

template <class Event>
bool Sender::report(SenderEvent type, const Event& event, std::string_view text) {
    std::byte* record =
        context_.events->try_claim(sizeof event + text.size(), static_cast<std::int32_t>(type));
    if (record == nullptr) {
        context_.system[SystemCounter::kConductorProxyFails].increment_shared();
        return false;
    }
    std::memcpy(record, &event, sizeof event);
    std::ranges::copy(std::as_bytes(std::span(text)), record + sizeof event);
    context_.events->commit();
    if (context_.bells != nullptr) {
        context_.bells->tell(layout::Topic::kConductor);
    }
    return true;
}

/// Reports are rare, so that a flood leaves the queue to other events.
[[gnu::noinline]] void Sender::refuse_receiver(Instant now, const port::Binding& binding) {
    context_.system[SystemCounter::kStatusMessagesRejected].increment_relaxed();
    if (now >= next_refusal_report_) {
        next_refusal_report_ = now + kRefusalReportInterval;
        report(SenderEvent::kReceiverRefused, ReceiverRefused{binding.local()});
    }
}

void Sender::report_rejection(const SendChannelEndpoint& endpoint,
    const transport::NetworkPublication& publication, const wire::ErrorFrame& error,
    const port::Endpoint& source) {
    const bool has_tag = (error.flags & wire::flag::kHasGroupTag) != 0;
    const std::int64_t destination = endpoint.destinations == nullptr
                                         ? transport::DestinationTracker::kNoRegistration
                                         : endpoint.destinations->registration_of(error.receiver_id, source);
    report(SenderEvent::kRejection,
        Rejection{publication.registration_id(), destination, error.receiver_id,
            has_tag ? error.group_tag : -1, error.error_code, source},
        error.text);
}

}  // namespace fulmar::agent
