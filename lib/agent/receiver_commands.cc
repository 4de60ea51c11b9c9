// What the conductor tells the receiver: endpoints and their transports, interest, images and their
// subscribers.
#include <algorithm>
#include <array>
#include <memory>

#include "agent/call_relay.h"
#include "agent/receiver.h"
#include "agent/receiver_detail.h"
#include "base/assert.h"
#include "base/plant.h"
#include "transport/destination_tracker.h"
#include "transport/image.h"

namespace fulmar::agent {

using layout::SystemCounter;

void Receiver::execute(Instant now, const ReceiverCommand& command) {
    using Kind = ReceiverCommand::Kind;
    FULMAR_SIM_ASSERT(command.endpoint == nullptr || !command.endpoint->released.load(),
        "no command names an endpoint after its removal");
    FULMAR_SIM_ASSERT(command.transport == nullptr || !command.transport->released.load(),
        "no command names a transport after its removal");
    FULMAR_SIM_ASSERT(command.image == nullptr || !command.image->released_by_receiver.load(),
        "no command names an image after its removal");
    if (command.image != nullptr && command.kind != Kind::kAddImage) {
        images_.wake(*command.image);
    }
    switch (command.kind) {
        case Kind::kAddEndpoint: endpoints_.push_back(command.endpoint); break;
        case Kind::kRemoveEndpoint: remove_endpoint(*command.endpoint); break;
        case Kind::kAddTransport: add_transport(now, *command.transport); break;
        case Kind::kRemoveTransport: remove_transport(*command.transport); break;
        case Kind::kAddSubscription: add_interest(now, command); break;
        case Kind::kRemoveSubscription: remove_interest(command); break;
        case Kind::kAddImage: add_image(*command.endpoint, *command.image); break;
        case Kind::kRemoveImage: remove_image(*command.endpoint, *command.image); break;
        case Kind::kImageFailed:
        case Kind::kEndCoolDown:
            if (auto* stream = command.endpoint->streams.find(key_of(command.stream_id))) {
                SessionEntry* entry = (*stream)->entries.find(key_of(command.session_id));
                if (entry != nullptr && entry->image == nullptr) {
                    (*stream)->entries.erase(key_of(command.session_id));
                }
            }
            break;
        case Kind::kAddSubscriber:
            if (!command.image->add_subscriber(command.position)) {
                context_.system[SystemCounter::kReceiverProxyFails].increment_shared();
            }
            break;
        case Kind::kRestSubscriber: command.image->rest_subscriber(command.position.id()); break;
        case Kind::kRemoveSubscriber: command.image->remove_subscriber(command.position.id()); break;
        case Kind::kRejectImage: command.image->reject(command.reason); break;
        case Kind::kRespond: command.image->respond(command.session_id); break;
        case Kind::kStopResponding: command.image->stop_responding(); break;
        case Kind::kRequestSetup: request_setup(now, command); break;
        case Kind::kTellNoSpace: tell_no_space(now, command); break;
        case Kind::kAddRaw:
            has_raw_ = true;
            raw_.add(now, *command.raw);
            break;
        case Kind::kRemoveRaw: raw_.remove(*command.raw); break;
        case Kind::kMoveControl:
            command.transport->control = command.address;
            command.transport->next_setup_request = now;
            command.transport->setup_backoff.reset();
            break;
    }
}

/// The ERR frame has a receiver id that the sender does not know. So no sender takes it for a rejection, and
/// those of other versions ignore it. With several transports, the way back to the sender is not known.
void Receiver::tell_no_space(Instant now, const ReceiverCommand& command) {
    const ReceiveChannelEndpoint& endpoint = *command.endpoint;
    if (endpoint.polled.size() != 1 || endpoint.polled.front()->is_multicast()) {
        return;
    }
    ReceiveTransport& transport = *endpoint.polled.front();
    std::array<std::byte, wire::kErrorHeaderLength + wire::kErrorTextMax> frame;
    const std::int32_t length =
        wire::write_error(frame.data(), {.session_id = command.session_id,
                                            .stream_id = command.stream_id,
                                            .receiver_id = ~endpoint.receiver_id,
                                            .error_code = static_cast<std::int32_t>(ErrorCode::kStorageSpace),
                                            .text = command.reason});
    const port::TxPacket packet{
        frame.data(), static_cast<std::uint32_t>(length), transport.binding.get(), command.address};
    (void)transport.queue->send(now, {&packet, 1});
    context_.system[SystemCounter::kErrorFramesSent].increment_relaxed();
}

void Receiver::add_transport(Instant now, ReceiveTransport& transport) {
    receive_endpoint_of(transport).polled.push_back(&transport);
    transport.queue->add(*transport.binding);
    if (transport.asks_for_setups()) {
        ++controls_;
        transport.next_setup_request = now + transport.setup_backoff.next();
        elicit_setup(now, transport, 0, 0, transport.control);
    }
}

void Receiver::remove_transport(ReceiveTransport& transport) {
    std::ranges::replace_if(
        recent_, [&](const Recent& each) { return each.transport == &transport; }, Recent{});
    ReceiveChannelEndpoint& endpoint = receive_endpoint_of(transport);
    FULMAR_SIM_ASSERT(
        std::ranges::count(endpoint.polled, &transport) == 1, "only a transport that was added is removed");
    std::erase(endpoint.polled, &transport);
    if (is_called_) {
        context_.relay->forget(transport);
    }
    if (transport.asks_for_setups()) {
        --controls_;
        send_status(last_poll_, transport, {.flags = transport::kSmLeaves}, transport.control);
    }
    transport.queue->remove(*transport.binding);
    endpoint.streams.for_each([&transport](std::uint64_t, std::unique_ptr<StreamInterest>& stream) {
        stream->entries.for_each([&transport](std::uint64_t, SessionEntry& entry) {
            if (entry.image != nullptr) {
                entry.image->remove_path(transport.binding.get());
            }
        });
    });
    // SYNC(transport.released): release; the conductor may free it from here on.
    transport.released.store(true, std::memory_order_release);
}

void Receiver::remove_endpoint(ReceiveChannelEndpoint& endpoint) {
    while (!endpoint.polled.empty()) {
        remove_transport(*endpoint.polled.back());
    }
    std::erase(endpoints_, &endpoint);
    pending_setups_.forget(endpoint);
    // SYNC(endpoint.released): release; the conductor may free it from here on.
    endpoint.released.store(true, std::memory_order_release);
}

void Receiver::add_interest(Instant now, const ReceiverCommand& command) {
    auto& stream = command.endpoint->streams.at(key_of(command.stream_id));
    if (stream == nullptr) {
        stream = std::make_unique<StreamInterest>();
    }
    const auto tell_image = [this](std::uint64_t, const SessionEntry& entry) {
        if (entry.image != nullptr && entry.image->on_new_subscription()) {
            images_.wake(*entry.image);
        }
    };
    if (command.has_session) {
        ++stream->sessions.at(key_of(command.session_id));
        if (const SessionEntry* entry = stream->entries.find(key_of(command.session_id))) {
            tell_image(0, *entry);
        }
        request_setup(now, command);
    } else {
        ++stream->any_session;
        stream->entries.for_each(tell_image);
    }
}

void Receiver::remove_interest(const ReceiverCommand& command) {
    auto* found = command.endpoint->streams.find(key_of(command.stream_id));
    if (found == nullptr) {
        return;
    }
    StreamInterest& stream = **found;
    if (command.has_session) {
        int* count = stream.sessions.find(key_of(command.session_id));
        if (count != nullptr && --*count == 0) {
            stream.sessions.erase(key_of(command.session_id));
        }
    } else {
        FULMAR_SIM_ASSERT(stream.any_session > 0, "only an interest that was added is removed");
        --stream.any_session;
    }
    if (stream.any_session == 0 && stream.sessions.empty() && stream.images == 0) {
        endpoint_forget(*command.endpoint, command.stream_id);
    }
}

void Receiver::endpoint_forget(ReceiveChannelEndpoint& endpoint, std::int32_t stream_id) {
    endpoint.streams.erase(key_of(stream_id));
}

void Receiver::add_image(ReceiveChannelEndpoint& endpoint, transport::Image& image) {
    auto& stream = endpoint.streams.at(key_of(image.stream_id()));
    if (stream == nullptr) {
        stream = std::make_unique<StreamInterest>();
    }
    SessionEntry& entry = stream->entries.at(key_of(image.session_id()));
    FULMAR_ASSERT(entry.image == nullptr, "the conductor makes one image of a session at a time");
    entry = {&image, SessionState::kInitInProgress, Instant::never()};
    ++stream->images;
    images_.add(image);
    at_rest_.reserve(images_.size());
    crowd_.add(image, images_.size());
}

void Receiver::remove_image(ReceiveChannelEndpoint& endpoint, transport::Image& image) {
    if (auto* stream = endpoint.streams.find(key_of(image.stream_id()))) {
        SessionEntry* entry = (*stream)->entries.find(key_of(image.session_id()));
        FULMAR_SIM_ASSERT(entry != nullptr && entry->image == &image && (*stream)->images > 0,
            "an image keeps its session's entry until it is removed");
        if (entry != nullptr && entry->image == &image) {
            *entry = {nullptr, SessionState::kCoolDown, Instant::never()};
            --(*stream)->images;
        }
        if ((*stream)->images == 0 && (*stream)->any_session == 0 && (*stream)->sessions.empty()) {
            endpoint_forget(endpoint, image.stream_id());
        }
    }
    for (ReceiveTransport* transport : endpoint.polled) {
        if (transport->expected.image == &image) {
            transport->expected = {};
        }
    }
    if (Recent& recent = recent_of(image.session_id()); recent.image == &image) {
        recent = {};
    }
    images_.remove(image);
    crowd_.remove(image);
    // SYNC(image.released): release; the conductor may free it from here on.
    image.released_by_receiver.store(true, std::memory_order_release);
}

}  // namespace fulmar::agent
