#include "agent/network_publications.h"

#include <algorithm>
#include <string>
#include <utility>

#include "agent/publication_setup.h"
#include "base/assert.h"
#include "base/plant.h"
#include "layout/counter_keys.h"
#include "layout/log_buffer.h"

namespace fulmar::agent {

using transport::NetworkPublication;

namespace {

/// Of a receiver that nobody configured. source: Aeron.
constexpr std::int32_t kReceiverWindowUsual = 128 * 1024;

/// Returns the bytes of an ended publication that no receiver has confirmed. With linger=0 they do not count.
std::int64_t abandoned_by(const NetworkPublicationState& publication) {
    return publication.params.linger == Duration{} ? 0 : publication.core->backlog().bytes;
}

/// A socket gets as many datagrams as the kernel joins, even if each one is sealed.
std::int32_t usual_burst(const port::Binding& binding, std::int32_t mtu) {
    constexpr std::int32_t kDeviceBurst = 16;
    constexpr std::int32_t kJoinedDatagrams = 48;
    constexpr std::int32_t kJoinedBytes = 63'800;
    return binding.is_socket ? std::clamp(kJoinedBytes / mtu, kDeviceBurst, kJoinedDatagrams) : kDeviceBurst;
}

}  // namespace

NetworkPublicationState* NetworkPublications::find(std::int64_t registration_id) const {
    return index_.by_id.oldest(registration_id);
}

Result<NetworkPublicationState*> NetworkPublications::find_shared(
    const SendChannelEndpoint& endpoint, const PendingAdd& add) const {
    NetworkPublicationState* shared = index_.find_shared(add, &endpoint);
    if (shared == nullptr) {
        return shared;
    }
    const NetworkPublication& core = *shared->core;
    FULMAR_TRY_VOID(check_match(*shared, add, core.log().term_length()));
    const bool existing = core.options().spies_simulate_connection;
    if (existing != spies_simulate_connection(services_.options, add)) {
        return fail(
            ErrorCode::kInvalidChannel, std::string("existing publication has different 'ssc': existing=") +
                                            (existing ? "true" : "false"));
    }
    return shared;
}

bool NetworkPublications::uses_session(
    const SendChannelEndpoint& endpoint, std::int32_t stream_id, std::int32_t session_id) const {
    const auto is_there = [&](const auto& publication) { return publication.endpoint == &endpoint; };
    return index_.by_session.oldest({stream_id, session_id}, is_there) != nullptr;
}

std::int32_t NetworkPublications::mtu_of(const SendChannelEndpoint& endpoint) const {
    std::int32_t mtu = 0;
    for (const NetworkPublicationState* publication : by_endpoint_.of(&endpoint)) {
        mtu = std::max(mtu, publication->mtu);
    }
    return mtu;
}

/// A prototype only holds a place, for those that answer images from the same address.
std::int32_t NetworkPublications::term_length(const PendingAdd& add) const {
    const bool is_prototype = add.params.is_response() &&
                              add.params.response_correlation_id == config::ChannelParams::kResponsePrototype;
    return is_prototype ? wire::kTermLengthMin
                        : add.params.term_length.value_or(services_.options.term_length);
}

transport::NetworkPublicationCounters NetworkPublications::allocate_counters(
    NetworkPublicationState& publication, bool has_group_flow_control) {
    namespace type = layout::counter_type;
    namespace name = layout::counter_name;
    const std::int64_t start = publication.initial_position;
    const auto allocate = [&](std::int32_t type_id, std::string_view text, std::int64_t value) {
        return allocate_stream_counter(services_, publication, type_id, text, value);
    };
    transport::NetworkPublicationCounters counters;
    counters.publisher_position = allocate(type::kPublisherPosition,
        publication.is_exclusive ? name::kPublisherPositionExclusive : name::kPublisherPositionConcurrent,
        start);
    counters.publisher_limit = allocate(type::kPublisherLimit, name::kPublisherLimit, start);
    counters.sender_position = allocate(type::kSenderPosition, name::kSenderPosition, start);
    counters.sender_limit = allocate(type::kSenderLimit, name::kSenderLimit, start);
    counters.sender_back_pressure = allocate(type::kSenderBackPressure, name::kSenderBackPressure, 0);
    counters.naks_received = allocate(type::kSenderNaksReceived, name::kSenderNaksReceived, 0);
    if (has_group_flow_control) {
        counters.group_receivers = allocate(type::kFlowControlReceivers, name::kFlowControlReceivers, 0);
    }
    return counters;
}

Result<std::optional<transport::GroupFlowControl::Options>> NetworkPublications::group_flow_control(
    const PendingAdd& add, const SendChannelEndpoint& endpoint) const {
    using config::FlowControlKind;
    using transport::GroupFlowControl;
    const DriverOptions& defaults = services_.options;
    const config::FlowControl& asked = add.params.flow_control;
    const FlowControlKind kind =
        asked.kind == FlowControlKind::kDefault ? defaults.group_flow_control : asked.kind;
    std::optional<GroupFlowControl::Options> options;
    const bool needs_group = asked.kind == FlowControlKind::kQuorum || asked.kind == FlowControlKind::kFree;
    if (needs_group && !endpoint.has_group()) {
        return fail(ErrorCode::kInvalidChannel,
            std::string(asked.kind == FlowControlKind::kFree ? "fc=free" : "fc=quorum") +
                " is for several receivers: control-mode=manual or dynamic, or a multicast group");
    }
    if (!endpoint.has_group() || kind == FlowControlKind::kMax) {
        return options;  // One receiver decides for itself.
    }
    options.emplace();
    if (kind == FlowControlKind::kTagged) {
        options->tag = asked.group_tag.value_or(defaults.flow_control_group_tag);
    } else if (kind == FlowControlKind::kQuorum) {
        options->tag = asked.group_tag;
        options->is_quorum = true;
    }
    options->is_free = kind == FlowControlKind::kFree;
    options->size_min =
        options->is_free ? 0 : asked.group_min_size.value_or(defaults.flow_control_group_min_size);
    options->receiver_timeout = asked.receiver_timeout.value_or(defaults.flow_control_receiver_timeout);
    if (static_cast<std::size_t>(options->size_min) > GroupFlowControl::kReceiversMax) {
        return fail(ErrorCode::kInvalidChannel, "fc waits for " + std::to_string(options->size_min) +
                                                    " receivers, the driver follows at most " +
                                                    std::to_string(GroupFlowControl::kReceiversMax));
    }
    return options;
}

/// `rrwm:` bounds one retransmit in multiples of a receiver's window, which is taken to be as ours.
std::int32_t NetworkPublications::retransmit_max(const PendingAdd& add, std::int32_t term_length) const {
    const std::int32_t whole = term_length / 2;
    const auto multiple = add.params.flow_control.retransmit_window_multiple;
    if (!multiple) {
        return whole;
    }
    const std::int32_t own = services_.options.initial_window;
    const std::int64_t window = std::min(own > 0 ? own : kReceiverWindowUsual, whole);
    return static_cast<std::int32_t>(std::min<std::int64_t>(window * *multiple, whole));
}

Result<NetworkPublicationState*> NetworkPublications::create(PendingAdd& add, SendChannelEndpoint& endpoint) {
    FULMAR_SIM_ASSERT(!endpoint.closing, "no publication is made on an endpoint that is being closed");
    FULMAR_SIM_ASSERT(!uses_session(endpoint, add.stream_id, add.session_id),
        "a session has one publication on an endpoint");
    const DriverOptions& options = services_.options;
    const std::int32_t length = term_length(add);
    const std::int32_t mtu = add.params.mtu.value_or(options.mtu);
    if (mtu > endpoint.mtu_max) {
        return fail(ErrorCode::kInvalidChannel,
            "mtu=" + std::to_string(mtu) + " exceeds what the port carries: at most " +
                std::to_string(endpoint.mtu_max / wire::kFrameAlignment * wire::kFrameAlignment));
    }
    if (const std::int32_t buffer = send_buffer_of(endpoint); buffer > 0 && mtu > buffer) {
        return fail(ErrorCode::kInvalidChannel,
            "mtu=" + std::to_string(mtu) + " is more than the socket's send buffer of " +
                std::to_string(buffer) + ": raise so-sndbuf and net.core.wmem_max");
    }
    FULMAR_TRY(window, publication_window(add, options.publication_window, length, mtu));
    FULMAR_TRY(group, group_flow_control(add, endpoint));
    auto owned = std::make_unique<NetworkPublicationState>();
    NetworkPublicationState& publication = *owned;
    describe_publication(services_, add, publication);
    publication.mtu = mtu;
    publication.endpoint = &endpoint;
    const layout::LogBuffer log = create_log(options, add, publication, length, window, &endpoint);
    const transport::NetworkPublicationCounters counters = allocate_counters(publication, group.has_value());
    FULMAR_TRY_VOID(check_stream_counters(services_, publication, add));

    transport::NetworkPublicationOptions core_options = options_of(publication, add);
    core_options.term_window_length = window;
    core_options.flow_window_max = retransmit_max(add, length);
    if (group) {
        group->receivers = counters.group_receivers;
        core_options.group_flow_control = group;
    }
    publication.core = std::make_unique<NetworkPublication>(
        core_options, log, counters, services_.system, std::move(publication.log.pages));
    services_.logs.count_mapped(publication.log);
    ++endpoint.references;
    SenderCommand command;
    command.kind = SenderCommand::Kind::kAddPublication;
    command.endpoint = &endpoint;
    command.publication = publication.core.get();
    services_.to_sender.send(command);
    publications_.push_back(std::move(owned));
    if (publication.traits.is_broadcast) {
        broadcasts_.push_back(&publication);
    }
    index_.add(publication, &endpoint);
    by_endpoint_.add(&endpoint, publication);
    if (const auto& tags = publication.params.tags; tags && tags->entity) {
        by_tag_.add(*tags->entity, publication);
    }
    limits_.add(publication);
    return &publication;
}

transport::NetworkPublicationOptions NetworkPublications::options_of(
    const NetworkPublicationState& publication, const PendingAdd& add) const {
    const DriverOptions& defaults = services_.options;
    const SendChannelEndpoint& endpoint = *publication.endpoint;
    transport::NetworkPublicationOptions options;
    options.registration_id = publication.registration_id;
    options.session_id = publication.session_id;
    options.stream_id = publication.stream_id;
    options.initial_term_id = publication.initial_term_id;
    options.mtu = publication.mtu;
    options.ttl = endpoint.ttl;
    options.group = endpoint.has_group();
    options.is_response = add.params.is_response();
    options.response_correlation_id = add.params.response_correlation_id.value_or(-1);
    options.requester = add.requester;
    options.requests_response = !options.is_response && add.params.response_correlation_id.has_value();
    options.initial_position = publication.initial_position;
    options.is_exclusive = publication.is_exclusive;
    options.signal_eos = add.params.eos.value_or(true);
    options.spies_simulate_connection = spies_simulate_connection(defaults, add);
    options.setup_interval = defaults.setup_interval;
    options.heartbeat_interval = defaults.heartbeat_interval;
    options.may_pause = add.traits.may_pause;
    options.has_priority = add.traits.has_priority && !FULMAR_PLANTED(kLongMemberTurn);
    options.is_hidden = add.traits.is_hidden;
    options.connection_timeout = defaults.publication_connection_timeout;
    options.unblock_timeout = defaults.publication_unblock_timeout;
    options.linger_timeout = add.params.linger.value_or(defaults.publication_linger_timeout);
    options.retransmit.slots =
        static_cast<std::size_t>(add.params.max_resend.value_or(defaults.retransmits_max));
    options.retransmit.delay = defaults.retransmit_delay;
    options.retransmit.linger = defaults.retransmit_linger;
    options.packets_per_send = static_cast<std::size_t>(
        defaults.packets_per_send > 0 ? defaults.packets_per_send
                                      : usual_burst(*endpoint.transport.binding, options.mtu));
    options.binding = endpoint.transport.binding.get();
    options.destination = endpoint.destination;
    return options;
}

void NetworkPublications::on_conductor_stall() {
    for (const auto& publication : publications_) {
        publication->core->on_conductor_stall();
    }
}

void NetworkPublications::tell_sender(NetworkPublicationState& publication, SenderCommand::Kind kind) {
    FULMAR_ASSERT(!publication.removing, "no command names a publication after its removal");
    publication.removing = publication.removing || kind == SenderCommand::Kind::kRemovePublication;
    SenderCommand command;
    command.kind = kind;
    command.endpoint = publication.endpoint;
    command.publication = publication.core.get();
    services_.to_sender.send(command);
}

void NetworkPublications::advance(NetworkPublicationState& publication, Instant now) {
    publication.core->on_timer(now);
    if (publication.core->is_end_due() && !publication.is_end_told && !publication.removing) {
        publication.is_end_told = true;
        tell_sender(publication, SenderCommand::Kind::kEndPublication);
    }
}

/// A publisher need not fill a stream for which nobody asks.
void NetworkPublications::show_askers(const NetworkPublicationState& publication) const {
    std::int64_t count = publication.endpoint->destination_count.get_relaxed();
    for (const SubscriptionState* each : subscriptions_.candidates_for(publication)) {
        count += each->spies_on_stream_of(publication) ? 1 : 0;
    }
    publication.core->log().set_askers(static_cast<std::int32_t>(count));
}

bool NetworkPublications::are_mostly_idle() const {
    return !publications_.empty() && std::ranges::all_of(publications_, [](const auto& each) {
        return each->core->options().may_pause && each->core->is_connected();
    });
}

int NetworkPublications::reap(Instant now) {
    for (const NetworkPublicationState* broadcast : broadcasts_) {
        show_askers(*broadcast);
    }
    int work = 0;
    turns_.take(now, publications_, [&](std::size_t i) {
        NetworkPublicationState& publication = *publications_[i];
        services_.report_space(publication.log, publication.core->lacks_space());
        advance(publication, now);
        const auto state = publication.core->state();
        if (!publication.announced_end &&
            (state == NetworkPublication::State::kLinger || state == NetworkPublication::State::kDone)) {
            publication.announced_end = true;
            spies_.end_stream(SubscribedStream(publication));
            ++work;
        }
        if (state == NetworkPublication::State::kDone && !publication.removing && !is_draining_) {
            tell_sender(publication, SenderCommand::Kind::kRemovePublication);
            ++work;
        }
        // SYNC(publication.released): acquire; pairs with the sender's release after removal.
        if (!publication.removing || !publication.core->released_by_sender.load(std::memory_order_acquire)) {
            return;
        }
        abandoned_ += abandoned_by(publication);  // It reads the sender's state, so not before the release.
        FULMAR_SIM_ASSERT(spies_.oldest_reader(SubscribedStream(publication)) == nullptr,
            "no spy's link outlives its publication");
        FULMAR_SIM_ASSERT(publication.endpoint->references > 0 && !publication.endpoint->closing,
            "a publication keeps its endpoint open");
        services_.free_counters(publication.counter_ids);
        services_.logs.remove(publication.log);
        limits_.remove(publication);
        --publication.endpoint->references;
        index_.remove(publication);
        by_endpoint_.remove(publication);
        by_tag_.remove(publication);
        std::erase(broadcasts_, &publication);
        Turns::erase(publications_, i);
        ++work;
    });
    return work;
}

transport::Backlog NetworkPublications::drain(Instant now) {
    is_draining_ = true;
    transport::Backlog backlog{.bytes = abandoned_, .abandoned = abandoned_};
    for (const auto& publication : publications_) {
        if (publication->removing) {
            backlog += {.bytes = abandoned_by(*publication), .abandoned = abandoned_by(*publication)};
        } else {
            publication->core->close(now);
            advance(*publication, now);
            transport::Backlog own = publication->core->backlog();
            own.abandoned = publication->references == 0 && !own.is_awaited ? own.bytes : 0;
            backlog += own;
        }
    }
    return backlog;
}

void NetworkPublications::shut_down() {
    for (const auto& publication : publications_) {
        if (!publication->removing) {
            tell_sender(*publication, SenderCommand::Kind::kRemovePublication);
        }
    }
}

}  // namespace fulmar::agent
