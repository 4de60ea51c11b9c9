// Response channels. A request publication names the subscription that waits for its answers; the image of it
// elsewhere names the publication that answers, and the sender of the request hears the session of that one.
#include <utility>

#include "agent/conductor.h"
#include "base/plant.h"

namespace fulmar::agent {

using config::ChannelParams;

/// What a publication's response-correlation-id refers to must be there. A response takes its peer from it.
Status Conductor::check_response(PendingAdd& add) const {
    const auto& id = add.params.response_correlation_id;
    if (!id) {
        if (add.params.is_response() && !add.params.is_ipc()) {
            return fail(ErrorCode::kInvalidChannel,
                "control-mode=response was specified, but no response-correlation-id set: a publication names "
                "the image that it answers");
        }
        return Done{};
    }
    if (add.params.is_ipc()) {
        return Done{};
    }
    if (!add.params.is_response()) {
        for (const SubscriptionState* subscription : subscriptions_.with_id(*id)) {
            if (subscription->endpoint != nullptr) {
                return Done{};
            }
        }
        return fail(ErrorCode::kInvalidChannel,
            "unable to find response subscription: response-correlation-id=" + std::to_string(*id) +
                " names no network subscription");
    }
    if (*id == ChannelParams::kResponsePrototype) {
        return Done{};
    }
    const ImageState* image = images_.find(*id);
    if (image == nullptr) {
        return fail(ErrorCode::kInvalidChannel, "image.correlationId=" + std::to_string(*id) +
                                                    " not found: response-correlation-id names no image");
    }
    if (!image->requests_response) {
        return fail(ErrorCode::kInvalidChannel,
            "image.correlationId=" + std::to_string(*id) + " did not request a response channel");
    }
    add.requester = image->peer;
    if (image->peer == nullptr && services_.link_mode == layout::LinkMode::kRequire && !add.link.is_plain) {
        return fail(
            ErrorCode::kInvalidChannel, "a plain request has no peer for a sealed response: add ats=false");
    }
    if (image->peer != nullptr && add.link.is_plain) {
        return fail(
            ErrorCode::kInvalidChannel, "a sealed request gets no plain response: leave out ats=false");
    }
    if (image->peer != nullptr && add.params.peer && !port::PeerRule{*add.params.peer}.admits(*image->peer)) {
        return fail(ErrorCode::kInvalidChannel, "the request is from " + image->peer->name +
                                                    ", whom peer=" + *add.params.peer + " does not admit");
    }
    return Done{};
}

/// The image goes on to say who answers it until that one is heard.
void Conductor::answer_image(const NetworkPublicationState& publication) {
    const auto& id = publication.params.response_correlation_id;
    const ImageState* image = publication.params.is_response() && id ? images_.find(*id) : nullptr;
    if (image != nullptr && image->phase == ImageState::Phase::kActive) {
        ReceiverCommand command;
        command.kind = ReceiverCommand::Kind::kRespond;
        command.image = image->core.get();
        command.session_id = publication.session_id;
        services_.to_receiver.send(command);
    }
}

void Conductor::on_response_connected(const ResponseConnected& connected) {
    const ImageState* image = images_.find(connected.image_id);
    if (image != nullptr && image->phase == ImageState::Phase::kActive) {
        ReceiverCommand command;
        command.kind = ReceiverCommand::Kind::kStopResponding;
        command.image = image->core.get();
        services_.to_receiver.send(command);
    }
}

void Conductor::on_response_named(const ResponseNamed& named) {
    const auto candidates = FULMAR_PLANTED(kAnswerToAnybody) ? subscriptions_.all()
                                                             : subscriptions_.with_id(named.subscription_id);
    for (SubscriptionState* subscription : candidates) {
        const bool is_meant =
            subscription->registration_id == named.subscription_id || subscription->awaits_response;
        if (!is_meant || subscription->endpoint == nullptr) {
            continue;
        }
        ReceiverCommand command;
        command.endpoint = subscription->endpoint;
        command.stream_id = subscription->stream_id;
        if (subscription->awaits_response) {
            subscription->awaits_response = false;
            subscription->params.session_id = named.session_id;
            subscriptions_.add_interest(*subscription);
        } else if (subscription->params.session_id) {
            command.kind = ReceiverCommand::Kind::kRequestSetup;
            command.session_id = *subscription->params.session_id;
            services_.to_receiver.send(command);
        }
    }
}

/// Between processes of one host there is nobody in between: the answering publication names the one that
/// asked, and that its subscription.
void Conductor::answer_ipc(const IpcPublicationState& response) {
    const auto& request_id = response.params.response_correlation_id;
    const IpcPublicationState* request = request_id ? ipc_publications_.find(*request_id) : nullptr;
    if (request == nullptr || !request->params.response_correlation_id) {
        return;
    }
    for (SubscriptionState* subscription : subscriptions_.with_id(*request->params.response_correlation_id)) {
        if (subscription->params.is_ipc()) {
            subscription->awaits_response = false;
            subscription->params.session_id = response.session_id;
        }
    }
}

}  // namespace fulmar::agent
