#include "agent/subscribed_stream.h"

#include <algorithm>

#include "base/assert.h"
#include "base/plant.h"

namespace fulmar::agent {
namespace {

template <class... Functions>
struct ByKind : Functions... {
    using Functions::operator()...;
};
template <class... Functions>
ByKind(Functions...) -> ByKind<Functions...>;

std::int64_t join_position_of(const ImageState& image, const ImageReaders& readers) {
    const std::int64_t newest = image.core->rebuild_position();
    const std::int64_t oldest = image.core->consumed_position();
    std::int64_t join = std::max(std::min(newest, readers.slowest), oldest);
    if (FULMAR_PLANTED(kJoinOffByOneFrame)) {
        join += wire::kFrameAlignment;
    }
    if (FULMAR_PLANTED(kJoinAtHighest)) {
        join = image.core->counters().receiver_hwm.get_acquire();
    }
    return join;
}

void tell_receiver(ConductorServices& services, ReceiverCommand::Kind kind, const ImageState& image,
    const observe::Counter& position) {
    FULMAR_ASSERT(image.phase == ImageState::Phase::kActive, "no command names an image after its removal");
    ReceiverCommand command;
    command.kind = kind;
    command.endpoint = image.endpoint;
    command.image = image.core.get();
    command.position = position;
    services.to_receiver.send(command);
}

}  // namespace

SubscribedStream::Description SubscribedStream::describe() const {
    const auto of_publication = [](const PublicationState* publication) {
        return Description{publication->registration_id, publication->session_id, publication->stream_id,
            publication->log.path, kLocalSourceIdentity};
    };
    return std::visit(ByKind{[](const ImageState* image) {
                                 return Description{image->correlation_id, image->session_id,
                                     image->stream_id, image->log.path, image->source_identity, image->peer};
                             },
                          of_publication},
        stream_);
}

bool SubscribedStream::may_wait_for(std::int64_t client_id) const {
    const auto* spied = std::get_if<NetworkPublicationState*>(&stream_);
    return spied == nullptr || !(*spied)->traits.is_broadcast || (*spied)->client_id == client_id;
}

bool SubscribedStream::is_active() const {
    return std::visit(
        [](const auto* stream) {
            const auto& core = *stream->core;
            return core.state() == std::decay_t<decltype(core)>::State::kActive;
        },
        stream_);
}

const UntetheredTimeouts& SubscribedStream::untethered() const {
    return std::visit(
        [](const auto* stream) -> const UntetheredTimeouts& { return stream->untethered; }, stream_);
}

std::int64_t SubscribedStream::join_position(const ImageReaders& readers) const {
    return std::visit(
        ByKind{[&](const ImageState* image) { return join_position_of(*image, readers); },
            [](const IpcPublicationState* publication) {
                publication->core->look_at_subscribers();  // The conductor may have slept while they read.
                return publication->core->join_position();
            },
            [](const NetworkPublicationState* spied) { return spied->core->sender_position(); }},
        stream_);
}

std::int64_t SubscribedStream::newest_position() const {
    return std::visit(
        ByKind{[](const ImageState* image) { return image->core->rebuild_position(); },
            [](const IpcPublicationState* publication) { return publication->core->furthest_position(); },
            [](const NetworkPublicationState* spied) { return spied->core->sender_position(); }},
        stream_);
}

std::int64_t SubscribedStream::lag_limit(const ImageReaders& readers) const {
    const auto limit = [](std::int64_t furthest, std::int32_t window) {
        return furthest - window + window / 4;
    };
    return std::visit(
        ByKind{[&](const ImageState* image) {
                   const std::int64_t furthest = std::min(readers.furthest, image->core->rebuild_position());
                   return limit(std::max(furthest, image->core->consumed_position()),
                       image->core->options().window_length);
               },
            [&](const auto* publication) {
                return limit(newest_position(), publication->core->options().term_window_length);
            }},
        stream_);
}

bool SubscribedStream::is_end_held_by(std::int64_t position) const {
    return std::holds_alternative<NetworkPublicationState*>(stream_) && !is_active() &&
           position < newest_position();
}

bool SubscribedStream::add_reader(ConductorServices& services, const observe::Counter& position,
    std::optional<std::int64_t> group_tag) const {
    return std::visit(
        ByKind{[&](const ImageState* image) {
                   tell_receiver(services, ReceiverCommand::Kind::kAddSubscriber, *image, position);
                   return true;
               },
            [&](IpcPublicationState* publication) { return publication->core->add_subscriber(position); },
            [&](NetworkPublicationState* spied) { return spied->core->add_spy(position, group_tag); }},
        stream_);
}

void SubscribedStream::rest_reader(ConductorServices& services, const observe::Counter& position) const {
    if (const auto* image = std::get_if<ImageState*>(&stream_)) {
        tell_receiver(services, ReceiverCommand::Kind::kRestSubscriber, **image, position);
    } else {
        remove_reader(services, position);
    }
}

void SubscribedStream::remove_reader(ConductorServices& services, const observe::Counter& position) const {
    std::visit(
        ByKind{[&](const ImageState* image) {
                   // The receiver lets go of an image with its readers.
                   if (image->phase == ImageState::Phase::kActive) {
                       tell_receiver(services, ReceiverCommand::Kind::kRemoveSubscriber, *image, position);
                   }
               },
            [&](IpcPublicationState* publication) { publication->core->remove_subscriber(position.id()); },
            [&](NetworkPublicationState* spied) { spied->core->remove_spy(position.id()); }},
        stream_);
}

}  // namespace fulmar::agent
