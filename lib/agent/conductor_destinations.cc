// Commands about destinations of multi-destination publications and subscriptions, while these live.
#include <string>

#include "agent/channel_links.h"
#include "agent/conductor.h"

namespace fulmar::agent {

using config::ControlMode;

// ---- of publications -------------------------------------------------------------------------------

Result<SendChannelEndpoint*> Conductor::multi_destination_publication(std::int64_t registration_id) {
    const NetworkPublicationState* publication = network_publications_.find(registration_id);
    if (publication == nullptr) {
        return fail(ErrorCode::kUnknownPublication,
            "no network publication has the registration id " + std::to_string(registration_id));
    }
    if (publication->endpoint->identity.mode != ControlMode::kManual) {
        return fail(ErrorCode::kInvalidChannel,
            "the publication takes no destinations: its channel needs control-mode=manual");
    }
    return publication->endpoint;
}

Result<AddStep> Conductor::step_send_destination(PendingAdd& add) {
    FULMAR_TRY(endpoint, multi_destination_publication(add.target_id));
    FULMAR_TRY_VOID(inherit_link(*endpoint, add));
    FULMAR_TRY(
        step, send_endpoints_.destinations().add(add, *endpoint, network_publications_.mtu_of(*endpoint)));
    if (step == AddStep::kDone) {
        services_.events.operation_success(add.correlation_id);
    }
    return step;
}

void Conductor::on_remove_send_destination(const layout::DestinationCommand& command) {
    auto endpoint = multi_destination_publication(command.registration_id);
    const Status removed = endpoint ? send_endpoints_.destinations().remove(**endpoint, command.channel)
                                    : Status(Unexpected{endpoint.error()});
    if (!removed) {
        services_.refuse(command.correlation_id, removed.error());
        return;
    }
    services_.events.operation_success(command.correlation_id);
}

// ---- of subscriptions ------------------------------------------------------------------------------

Result<SubscriptionState*> Conductor::multi_destination_subscription(std::int64_t registration_id) {
    for (SubscriptionState* subscription : subscriptions_.with_id(registration_id)) {
        if (subscription->destination_id >= 0) {
            continue;
        }
        if (subscription->endpoint == nullptr ||
            subscription->endpoint->identity.mode != ControlMode::kManual) {
            return fail(ErrorCode::kInvalidChannel,
                "the subscription takes no destinations: its channel needs control-mode=manual");
        }
        return subscription;
    }
    return fail(ErrorCode::kUnknownSubscription,
        "no subscription has the registration id " + std::to_string(registration_id));
}

Result<AddStep> Conductor::step_receive_destination(PendingAdd& add) {
    FULMAR_TRY(subscription, multi_destination_subscription(add.target_id));
    FULMAR_TRY_VOID(config::check_destination(add.params));
    if (add.params.is_ipc() && add.params.is_spy) {
        return fail(ErrorCode::kInvalidChannel, "aeron-spy: listens to aeron:udp publications");
    }
    if (!add.params.is_ipc() && !add.params.is_spy) {
        FULMAR_TRY_VOID(inherit_link(*subscription->endpoint, add));
    }
    FULMAR_TRY(resolved, resolve_addresses(services_, add));
    if (resolved == AddStep::kWait) {
        return AddStep::kWait;
    }
    if (add.params.is_ipc() || add.params.is_spy) {
        SubscriptionState& destination = subscriptions_.add_local_destination(add, *subscription);
        services_.events.operation_success(add.correlation_id);
        link_local(destination);
        return AddStep::kDone;
    }
    FULMAR_TRY(step, receive_endpoints_.add_destination(add, *subscription->endpoint));
    if (step == AddStep::kDone) {
        services_.events.operation_success(add.correlation_id);
    }
    return step;
}

void Conductor::on_remove_receive_destination(const layout::DestinationCommand& command) {
    const auto params = config::parse_channel(command.channel);
    if (!params) {
        services_.refuse(command.correlation_id, params.error());
        return;
    }
    if (params->is_ipc() || params->is_spy) {
        const SubscriptionState* destination =
            subscriptions_.find_local_destination(command.registration_id, command.channel);
        if (destination == nullptr) {
            services_.refuse(command.correlation_id, ErrorCode::kUnknownSubscription,
                "remove destination: the subscription has no such destination: " +
                    std::string(command.channel));
            return;
        }
        services_.events.operation_success(command.correlation_id);
        subscriptions_.end_local_destination(command.registration_id, destination->destination_id);
        return;
    }
    auto subscription = multi_destination_subscription(command.registration_id);
    if (!subscription) {
        services_.refuse(command.correlation_id, subscription.error());
        return;
    }
    receive_endpoints_.remove_destination(*(*subscription)->endpoint, *params, command.correlation_id);
}

// ---- of either -------------------------------------------------------------------------------------

void Conductor::on_remove_destination_by_id(const layout::RemoveDestinationById& command) {
    const std::int64_t destination_id = command.destination_registration_id;
    if (auto subscription = multi_destination_subscription(command.resource_registration_id)) {
        receive_endpoints_.remove_destination(
            *(*subscription)->endpoint, destination_id, command.correlation_id);
        subscriptions_.end_local_destination(command.resource_registration_id, destination_id);
        return;
    }
    auto endpoint = multi_destination_publication(command.resource_registration_id);
    if (!endpoint) {
        services_.refuse(command.correlation_id, endpoint.error());
        return;
    }
    send_endpoints_.destinations().remove(**endpoint, destination_id);
    services_.events.operation_success(command.correlation_id);
}

}  // namespace fulmar::agent
