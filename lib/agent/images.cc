#include "agent/images.h"

#include <algorithm>
#include <utility>

#include "agent/endpoint_table.h"
#include "base/assert.h"
#include "base/plant.h"
#include "base/position.h"
#include "layout/counter_keys.h"
#include "layout/log_buffer.h"
#include "layout/stream_counters.h"

namespace fulmar::agent {

using transport::Image;

namespace {

/// How a channel's nak-delay stretches to repeats. source: Aeron's unicast retry ratio.
constexpr std::int64_t kNakRetryRatio = 100;
constexpr Duration kNakDelayMin = microseconds(1);
constexpr int kLeftBehindLingerShare = 10;

/// Receive windows where nobody chose one. A socket's buffer bounds what may be under way, as Aeron's
/// default says; behind a device there is none, and half of a small term or this is right.
constexpr std::int32_t kSocketWindow = 128 * 1024;
constexpr std::int32_t kDeviceWindow = 2 * 1024 * 1024;
/// With `cc=cubic` one part of a term in so many may be unread, however short the path is. A cluster's
/// follower keeps as much in its image while it waits for disks (lib/decisions/0092).
constexpr std::int32_t kBacklogShare = 8;

/// Several receivers get the stream.
bool is_group(const wire::Setup& setup, const ReceiveTransport& transport) {
    return transport.is_multicast() || (setup.flags & wire::flag::kGroup) != 0;
}

}  // namespace

ImageState* Images::find(std::int64_t correlation_id) const {
    return by_id_.oldest(correlation_id);
}

void Images::tell_failed(ReceiveChannelEndpoint& endpoint, const wire::Setup& setup) {
    ReceiverCommand command;
    command.kind = ReceiverCommand::Kind::kImageFailed;
    command.endpoint = &endpoint;
    command.stream_id = setup.stream_id;
    command.session_id = setup.session_id;
    services_.to_receiver.send(command);
}

void Images::tell_no_space(ReceiveChannelEndpoint& endpoint, std::int32_t stream_id, std::int32_t session_id,
    const port::Endpoint& sender) {
    ReceiverCommand command;
    command.kind = ReceiverCommand::Kind::kTellNoSpace;
    command.endpoint = &endpoint;
    command.stream_id = stream_id;
    command.session_id = session_id;
    command.address = sender;
    command.reason = services_.shortages.notice();
    services_.to_receiver.send(command);
}

void Images::tell_senders_of_no_space() {
    for (const auto& image : images_) {
        if (image->phase == ImageState::Phase::kActive) {
            tell_no_space(
                *image->endpoint, image->stream_id, image->session_id, image->core->options().control);
        }
    }
}

bool Images::has_all_sessions(const ReceiveChannelEndpoint& endpoint, std::int32_t stream_id) const {
    std::int64_t room = services_.options.stream_session_limit;
    if (std::cmp_less(images_.size() + pending_.size(), room)) {
        return false;
    }
    for ([[maybe_unused]] const ImageState* image : of_stream(endpoint, stream_id)) {
        --room;
    }
    return room <= std::ranges::count_if(pending_, [&](const PendingImage& pending) {
        return pending.endpoint == &endpoint && pending.setup.stream_id == stream_id;
    });
}

Status Images::check(const ImageRequest& request, std::int32_t& window) const {
    const wire::Setup& setup = request.setup;
    const SubscriptionState* subscription = subscriptions_.find_reader(
        receive_endpoint_of(*request.transport), setup.stream_id, setup.session_id);
    if (subscription == nullptr) {
        return fail(ErrorCode::kNone, {});  // It was removed meanwhile; nothing is wrong.
    }
    if (images_.size() >= kImagesMax || pending_.size() >= kPendingImagesMax) {
        return fail(ErrorCode::kGeneric, "the driver holds its maximum of " + std::to_string(kImagesMax) +
                                             " images, or of " + std::to_string(kPendingImagesMax) +
                                             " being created");
    }
    if (has_all_sessions(receive_endpoint_of(*request.transport), setup.stream_id)) {
        // It names only the host, so that a sender that tries again does not fill the error log.
        return fail(ErrorCode::kGeneric,
            "a sender at " + port::to_string(request.source.ip) + " was refused, because stream " +
                std::to_string(setup.stream_id) + " has reached the session limit of " +
                std::to_string(services_.options.stream_session_limit) +
                "; raise stream-session-limit, or close another sender: channel=" + subscription->channel);
    }
    if (const auto& longest = subscription->params.term_length; request.peer != nullptr &&
                                                                request.peer->role == LinkRole::kTenant &&
                                                                longest && setup.term_length > *longest) {
        return fail(ErrorCode::kInvalidChannel,
            "a stream of " + request.peer->name + " was refused, because a tenant's terms may have at most " +
                std::to_string(*longest) + " bytes here: shorten its term-length");
    }
    const auto& asked = subscription->params.receiver_window_length;
    const std::int32_t buffer = request.transport->binding->rcvbuf_length();
    const std::int32_t by_port = buffer > 0 ? kSocketWindow : kDeviceWindow;
    const std::int32_t usual =
        services_.options.initial_window > 0 ? services_.options.initial_window : by_port;
    window = std::min(asked.value_or(usual), setup.term_length / 2);
    if (buffer > 0 && window > buffer) {
        window = asked ? buffer / 2 : buffer;
    }
    if (setup.mtu > window) {
        return fail(ErrorCode::kInvalidChannel,
            "mtuLength=" + std::to_string(setup.mtu) + " > initialWindowLength=" + std::to_string(window) +
                ": no packet of that sender fits the receiver's window; raise "
                "rcv-wnd or lower the sender's mtu: channel=" +
                subscription->channel);
    }
    return Done{};
}

/// A stock sender that waits for its slowest receiver does not take one in whose window is much smaller than
/// the others'. So the receivers of a group begin with their whole window, and it grows only if the channel
/// asks for that.
transport::ReceiveWindow::Options Images::window_rules(
    const PendingImage& pending, const config::ChannelParams& asked) const {
    using Kind = config::CongestionControlKind;
    if (pending.transport->is_multicast()) {
        return {};
    }
    const Kind by_driver = services_.options.congestion_control;
    const Kind kind = by_driver == Kind::kDefault ? asked.congestion_control : by_driver;
    const std::int32_t chosen = asked.receiver_window_length.value_or(services_.options.initial_window);
    const std::int32_t longest = std::min(chosen > 0 ? chosen : INT32_MAX, pending.setup.term_length / 2);
    const bool is_asked_to_grow = kind == Kind::kCubic || asked.congestion_control == Kind::kCubic;
    const std::int32_t backlog_min =
        is_asked_to_grow ? std::min(longest, pending.setup.term_length / kBacklogShare) : 0;
    if (kind == Kind::kStatic) {
        return {.backlog_min = backlog_min};  // The subscriber needs it, whatever the path is like.
    }
    const bool is_alone = !is_group(pending.setup, *pending.transport);
    if (!is_alone && !is_asked_to_grow) {
        return {.shrinks = true};
    }
    // The kernel reports twice what it has granted, and needs the rest for its bookkeeping.
    const std::int32_t granted = pending.transport->binding->rcvbuf_length() / 2;
    return {.shrinks = true,
        .first = is_alone && chosen == 0 ? kSocketWindow : 0,
        .flight_max = granted > 0 ? std::min(granted, longest) : longest,
        .backlog_max = longest,
        .backlog_min = backlog_min};
}

void Images::show_hindrance(Instant now, const ImageState& image) {
    const transport::ImageOptions& options = image.core->options();
    switch (image.core->hindrance()) {
        case Image::Hindrance::kNone: break;
        case Image::Hindrance::kLongPacketsLost: long_packets_lost_.raise(services_, now, options.mtu); break;
        case Image::Hindrance::kSteadyLoss:
            steady_loss_.raise(services_, now, image.core->loss_percent());
            break;
        case Image::Hindrance::kFlightMax:
            if (options.window.flight_max <
                std::min(options.window.backlog_max, image.endpoint->wanted_rcvbuf)) {
                window_limit_.raise(services_, now, options.window.flight_max);
            }
            break;
    }
}

/// The receiver forgets a stream when its last subscription goes, and asks again for the next one, although
/// the session's image is on its way.
bool Images::has_image(const ReceiveChannelEndpoint& endpoint, const wire::Setup& setup) const {
    const bool is_made = active_by_session_.oldest({&endpoint, setup.stream_id, setup.session_id}) != nullptr;
    return is_made || std::any_of(pending_.begin(), pending_.end(), [&](const PendingImage& pending) {
        return pending.endpoint == &endpoint && pending.setup.stream_id == setup.stream_id &&
               pending.setup.session_id == setup.session_id;
    });
}

void Images::on_request(const ImageRequest& request) {
    ReceiveChannelEndpoint& endpoint = receive_endpoint_of(*request.transport);
    if (request.is_refused) {
        services_.log_refusal(ErrorCode::kGeneric,
            "a sender was refused, because stream " + std::to_string(request.setup.stream_id) +
                " has the limit of " + std::to_string(kPendingSessionsMax) +
                " sessions on one endpoint; spread the senders over more streams or endpoints");
        return;
    }
    if (endpoint.closing || shutting_down_ || has_image(endpoint, request.setup)) {
        return;
    }
    if (request.transport->removing) {
        tell_failed(endpoint, request.setup);  // Another destination may ask for it.
        return;
    }
    std::int32_t window = 0;
    if (auto checked = check(request, window); !checked) {
        if (checked.error().code == ErrorCode::kInvalidChannel) {
            // The stream never starts until somebody changes a channel, and no client is told.
            services_.log_error(checked.error().code, checked.error().message);
        } else if (checked.error().code != ErrorCode::kNone) {
            services_.log_refusal(checked.error().code, checked.error().message);
        }
        tell_failed(endpoint, request.setup);
        return;
    }
    PendingImage pending;
    pending.correlation_id = services_.next_correlation_id();
    pending.transport = request.transport;
    pending.endpoint = &endpoint;
    pending.setup = request.setup;
    pending.source = request.source;
    pending.peer = request.peer;
    pending.window_length = window;
    const SubscriptionState& reader =
        *subscriptions_.find_reader(endpoint, request.setup.stream_id, request.setup.session_id);
    pending.is_sparse = reader.params.sparse.value_or(services_.options.sparse_terms);
    std::optional<FirstPages> first_pages;
    if (pending.is_sparse) {
        const std::int64_t start = transport::position_of(request.setup);
        first_pages = {request.setup.term_length, start, start};
    }
    pending.task_id = services_.logs.create(
        reader.client_id, "images", pending.correlation_id, request.setup.term_length, first_pages);
    ++endpoint.references;
    ++pending.transport->images_awaited;
    pending_.push_back(pending);
}

bool Images::on_log_created(Instant now, ResourceTask& task) {
    const auto awaiting = std::find_if(pending_.begin(), pending_.end(),
        [&](const PendingImage& pending) { return pending.task_id == task.id; });
    if (awaiting == pending_.end()) {
        return false;
    }
    const PendingImage pending = *awaiting;
    pending_.erase(awaiting);
    FULMAR_SIM_ASSERT(pending.transport->images_awaited > 0 && pending.endpoint->references > 0,
        "an image that waits for its log holds its transport and its endpoint");
    --pending.transport->images_awaited;
    ReceiveChannelEndpoint& endpoint = *pending.endpoint;
    LogFile log = LogFiles::take(task);
    const bool wanted =
        !shutting_down_ && !pending.transport->removing &&
        subscriptions_.find_reader(endpoint, pending.setup.stream_id, pending.setup.session_id) != nullptr;
    if (task.error || !wanted) {
        if (task.error) {
            services_.log_error(task.error->code, task.error->message);
            if (task.error->code == ErrorCode::kStorageSpace) {
                tell_no_space(endpoint, pending.setup.stream_id, pending.setup.session_id, pending.source);
            }
        }
        services_.logs.remove(log);
        tell_failed(endpoint, pending.setup);
        --endpoint.references;
        return true;
    }
    create(now, pending, std::move(log));
    return true;
}

void Images::create(Instant now, const PendingImage& pending, LogFile log_file) {
    const wire::Setup& setup = pending.setup;
    ReceiveChannelEndpoint& endpoint = *pending.endpoint;
    const SubscriptionState& subscription =
        *subscriptions_.find_reader(endpoint, setup.stream_id, setup.session_id);
    FULMAR_SIM_ASSERT(!endpoint.closing && !pending.transport->removing,
        "no image is made for an address that is being closed");
    FULMAR_SIM_ASSERT(!has_image(endpoint, setup), "a session has one image at a time");
    auto owned = std::make_unique<ImageState>();
    ImageState& image = *owned;
    image.correlation_id = pending.correlation_id;
    image.session_id = setup.session_id;
    image.stream_id = setup.stream_id;
    image.channel = subscription.channel;
    image.client_id = subscription.client_id;
    image.source_identity = port::to_string(pending.source);
    image.peer = pending.peer;
    image.endpoint = &endpoint;  // takes over the reference of the pending one
    image.log = std::move(log_file);
    image.rejoin = subscription.rejoin;
    image.requests_response = (setup.flags & wire::flag::kSendResponse) != 0;

    image.untethered = UntetheredTimeouts::of(services_.options, subscription.params);
    const layout::LogBuffer log = create_log(image, pending, subscription);
    log.set_rings_bell();

    const config::ChannelParams& asked = subscription.params;
    transport::ImageOptions options;
    options.correlation_id = image.correlation_id;
    options.session_id = setup.session_id;
    options.stream_id = setup.stream_id;
    options.initial_term_id = setup.initial_term_id;
    options.initial_position = transport::position_of(setup);
    options.mtu = setup.mtu;
    options.window_length = pending.window_length;
    options.window = window_rules(pending, asked);
    options.receiver_id = endpoint.receiver_id;
    options.group_tag = endpoint.group_tag;
    options.reliable = subscription.reliable;
    options.has_priority = subscription.traits.has_priority;
    options.path_timeout = subscription.traits.path_timeout;
    options.nak_delay = subscription.params.nak_delay.value_or(services_.options.nak_delay);
    options.nak_retry = asked.nak_delay ? std::max(*asked.nak_delay, kNakDelayMin) * kNakRetryRatio
                                        : services_.options.nak_retry;
    const bool is_in_group =
        services_.options.receiver_group.value_or(is_group(pending.setup, *pending.transport));
    if (asked.group.value_or(is_in_group)) {
        options.nak_backoff = {
            services_.options.nak_group_backoff, services_.options.nak_group_size, services_.prng.next()};
    }
    options.status_message_timeout = services_.options.status_message_timeout;
    options.liveness_timeout = services_.options.image_liveness_timeout;
    options.created = now;
    options.peer = pending.peer;
    options.binding = pending.transport->binding.get();
    options.control = pending.transport->control.valid() ? pending.transport->control : pending.source;

    transport::ImageCounters counters;
    if (!allocate_counters(image, options.initial_position, counters)) {
        services_.log_error(ErrorCode::kGeneric, "the counters file is full");
        services_.logs.remove(image.log);
        tell_failed(endpoint, setup);
        --endpoint.references;
        return;
    }
    image.core = std::make_unique<Image>(
        options, log, counters, services_.system, &losses_, std::move(image.log.pages));
    services_.logs.count_mapped(image.log);
    ReceiverCommand command;
    command.kind = ReceiverCommand::Kind::kAddImage;
    command.endpoint = &endpoint;
    command.image = image.core.get();
    services_.to_receiver.send(command);
    images_.push_back(std::move(owned));
    by_id_.add(image.correlation_id, image);
    active_by_stream_.add({&endpoint, image.stream_id}, image);
    active_by_session_.add({&endpoint, image.stream_id, image.session_id}, image);
    services_.final_losses.on_begin(image, subscription.registration_id);
    subscriptions_.link_all(image);
}

layout::LogBuffer Images::create_log(
    const ImageState& image, const PendingImage& pending, const SubscriptionState& subscription) const {
    const wire::Setup& setup = pending.setup;
    layout::LogMetadata metadata;
    metadata.correlation_id = image.correlation_id;
    metadata.initial_term_id = setup.initial_term_id;
    metadata.mtu = setup.mtu;
    metadata.term_length = setup.term_length;
    metadata.page_size = services_.options.log_page_size;
    metadata.receiver_window_length = pending.window_length;
    describe_socket_buffers(*pending.endpoint, *pending.transport->binding, metadata);
    metadata.session_id = setup.session_id;
    metadata.stream_id = setup.stream_id;
    metadata.group = is_group(setup, *pending.transport);
    metadata.entity_tag = 0;  // What only publications are asked about is 0 in an image's log.
    metadata.response_correlation_id = 0;
    metadata.signal_eos = false;
    const config::ChannelParams& asked = subscription.params;
    metadata.untethered_window_limit_timeout_ns = image.untethered.window_limit.ns;
    metadata.untethered_linger_timeout_ns = image.untethered.linger.ns;
    metadata.untethered_resting_timeout_ns = image.untethered.resting.ns;
    metadata.tether = subscription.tether == Tether::kTethered;
    metadata.is_response = asked.is_response();
    metadata.reliable = subscription.reliable;
    metadata.rejoin = subscription.rejoin;
    metadata.sparse = pending.is_sparse;
    metadata.type = layout::LogType::kImage;
    return layout::LogBuffer::create(image.log.mapping->bytes(), metadata);
}

bool Images::allocate_counters(ImageState& image, std::int64_t position, transport::ImageCounters& counters) {
    const std::string peer =
        image.peer != nullptr ? std::string(layout::kImagePeerMark) + image.peer->name : "";
    const auto allocate = [&](std::int32_t type_id, std::string_view name, std::int64_t value) {
        const layout::CounterKey key = layout::stream_counter_key(
            image.correlation_id, image.session_id, image.stream_id, image.channel);
        const layout::CounterLabel label = layout::stream_counter_label(
            name, image.correlation_id, image.session_id, image.stream_id, image.channel, peer);
        const observe::Counter counter = services_.allocate_counter(
            {type_id, key.span(), label.view(), image.correlation_id, image.client_id, 0, value});
        image.counter_ids.push_back(counter.id());
        return counter;
    };
    counters.receiver_hwm =
        allocate(layout::counter_type::kReceiverHwm, layout::counter_name::kReceiverHwm, position);
    counters.receiver_position =
        allocate(layout::counter_type::kReceiverPosition, layout::counter_name::kReceiverPosition, position);
    counters.naks_sent =
        allocate(layout::counter_type::kReceiverNaksSent, layout::counter_name::kReceiverNaksSent, 0);
    const auto& ids = image.counter_ids;
    if (std::find(ids.begin(), ids.end(), layout::kNullCounterId) == ids.end()) {
        // An image can do without these.
        using layout::counter_type::kImageRoundTrip, layout::counter_type::kImageWindow;
        counters.round_trip = allocate(kImageRoundTrip, layout::stream_counter_name(kImageRoundTrip), 0);
        counters.window = allocate(kImageWindow, layout::stream_counter_name(kImageWindow), 0);
        return true;
    }
    services_.free_counters(image.counter_ids);
    return false;
}

void Images::reject(ImageState& image, std::string_view reason) {
    // The first reason stands: the receiver may be reading it.
    if (image.phase == ImageState::Phase::kActive && !image.is_rejected) {
        image.is_rejected = true;
        image.reject_reason = reason;
        ReceiverCommand rejection;
        rejection.kind = ReceiverCommand::Kind::kRejectImage;
        rejection.endpoint = image.endpoint;
        rejection.image = image.core.get();
        rejection.reason = image.reject_reason;
        services_.to_receiver.send(rejection);
    }
}

void Images::release(ImageState& image) {
    FULMAR_ASSERT(image.phase == ImageState::Phase::kActive, "the receiver is told once to remove an image");
    image.phase = ImageState::Phase::kReleasing;
    active_by_stream_.remove(image);
    active_by_session_.remove(image);
    ReceiverCommand command;
    command.kind = ReceiverCommand::Kind::kRemoveImage;
    command.endpoint = image.endpoint;
    command.image = image.core.get();
    services_.to_receiver.send(command);
}

/// True when the image is over and its memory can go.
bool Images::advance(Instant now, ImageState& image) {
    switch (image.phase) {
        case ImageState::Phase::kActive:
            services_.report_space(image.log, image.core->take_lack_of_space());
            show_hindrance(now, image);
            if (image.core->state() == Image::State::kLinger) {
                if (const SubscriptionState* reader = links_.oldest_reader(SubscribedStream(image))) {
                    services_.final_losses.on_end(image, reader->registration_id);
                }
                release(image);
                links_.end_stream(SubscribedStream(image));
            }
            return false;
        case ImageState::Phase::kReleasing:
            // SYNC(image.released): acquire; pairs with the receiver's release after removal.
            if (image.core->released_by_receiver.load(std::memory_order_acquire)) {
                image.phase = ImageState::Phase::kLinger;
                // A subscriber that is always too slow leaves several of these a second.
                image.linger_deadline =
                    now + services_.options.image_liveness_timeout /
                              (image.core->was_left_behind() ? kLeftBehindLingerShare : 1);
                if (image.rejoin && !shutting_down_ && !FULMAR_PLANTED(kNeverRejoins)) {
                    ReceiverCommand command;
                    command.kind = ReceiverCommand::Kind::kEndCoolDown;
                    command.endpoint = image.endpoint;
                    command.stream_id = image.stream_id;
                    command.session_id = image.session_id;
                    services_.to_receiver.send(command);
                }
                FULMAR_SIM_ASSERT(image.endpoint->references > 0 && !image.endpoint->closing,
                    "an image keeps its endpoint open");
                --image.endpoint->references;
                image.endpoint = nullptr;
            }
            return false;
        case ImageState::Phase::kLinger: return shutting_down_ || now >= image.linger_deadline;
    }
    return false;
}

int Images::reap(Instant now) {
    window_limit_.expire(now);
    long_packets_lost_.expire(now);
    steady_loss_.expire(now);
    int work = 0;
    turns_.take(now, images_, [&](std::size_t i) {
        ImageState& image = *images_[i];
        if (!advance(now, image)) {
            return;
        }
        FULMAR_ASSERT(image.core->released_by_receiver.load(),
            "an image is freed only after the receiver has released it");
        FULMAR_SIM_ASSERT(links_.oldest_reader(SubscribedStream(image)) == nullptr,
            "no subscriber's link outlives its image");
        reported_.erase(image.correlation_id);
        services_.free_counters(image.counter_ids);
        services_.logs.remove(image.log);
        by_id_.remove(image);
        Turns::erase(images_, i);
        ++work;
    });
    return work;
}

void Images::report_losses() {
    losses_.drain([this](const LossBridge::Loss& loss) {
        if (const auto known = reported_.find(loss.correlation_id); known != reported_.end()) {
            known->second.record(loss.bytes, services_.epoch_ms());
        } else if (const ImageState* image = find(loss.correlation_id)) {
            const observe::LossSource source{
                image->session_id, image->stream_id, image->channel, image->source_identity};
            reported_.emplace(loss.correlation_id, report_.create(source, loss.bytes, services_.epoch_ms()));
        }
    });
}

bool Images::has_deserted() const {
    return std::ranges::any_of(images_, [this](const auto& image) {
        return image->phase == ImageState::Phase::kActive && image->core->state() == Image::State::kActive &&
               links_.oldest_reader(SubscribedStream(*image)) == nullptr;
    });
}

void Images::shut_down() {
    shutting_down_ = true;
    for (const auto& image : images_) {
        if (image->phase == ImageState::Phase::kActive) {
            release(*image);
        }
        if (image->endpoint != nullptr) {
            ++image->endpoint->references;
        }
    }
    for (const PendingImage& pending : pending_) {
        ++pending.endpoint->references;
    }
}

}  // namespace fulmar::agent
