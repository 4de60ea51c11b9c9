#include "agent/subscriptions.h"

#include <utility>

#include "agent/endpoint_table.h"
#include "base/plant.h"

namespace fulmar::agent {

Status Subscriptions::check(const PendingAdd& add, const ReceiveChannelEndpoint& endpoint) const {
    const std::int32_t buffer = receive_buffer_of(endpoint);
    const std::int32_t window = add.params.receiver_window_length.value_or(0);
    if (buffer > 0 && window > buffer) {
        return fail(ErrorCode::kInvalidChannel,
            "rcv-wnd=" + std::to_string(window) + " is more than the socket's receive buffer of " +
                std::to_string(buffer) + ": raise so-rcvbuf and net.core.rmem_max");
    }
    const bool reliable = add.params.reliable.value_or(services_.options.reliable);
    const bool rejoin = add.params.rejoin.value_or(services_.options.rejoin);
    // The subscriptions of a stream agree with each other, so one of them stands for all.
    if (const SubscriptionState* other = by_stream_.oldest({&endpoint, add.stream_id})) {
        const auto conflict = [&](const char* option, bool asked) {
            return fail(ErrorCode::kInvalidChannel,
                std::string("option conflicts with existing subscription: ") + option +
                    (asked ? "=true" : "=false") + " existingChannel=" + other->channel +
                    " channel=" + add.channel);
        };
        // One image serves both, so it cannot be repaired for one and not for the other.
        if (other->reliable != reliable) {
            return conflict("reliable", reliable);
        }
        if (other->rejoin != rejoin) {
            return conflict("rejoin", rejoin);
        }
        if (other->params.is_response() != add.params.is_response()) {
            return conflict("isResponse", add.params.is_response());
        }
    }
    return Done{};
}

SubscriptionState& Subscriptions::add(const PendingAdd& add, ReceiveChannelEndpoint* endpoint) {
    const DriverOptions& options = services_.options;
    SubscriptionState& subscription = subscriptions_.add({});
    subscription.channel = add.channel;
    subscription.params = add.params;
    subscription.registration_id = add.correlation_id;
    subscription.client_id = add.client_id;
    subscription.stream_id = add.stream_id;
    subscription.endpoint = endpoint;
    subscription.reliable = add.params.reliable.value_or(options.reliable);
    subscription.traits = add.traits;
    subscription.rejoin = add.params.rejoin.value_or(options.rejoin);
    const bool is_tethered = add.params.tether.value_or(options.tether) && !add.traits.patience;
    subscription.tether = is_tethered ? Tether::kTethered : Tether::kActive;
    subscription.awaits_response = add.params.is_response() && !add.params.session_id;
    if (add.params.is_spy) {
        subscription.spied_channel = canonical_of(add);
    }
    index(subscription);
    if (endpoint != nullptr) {
        FULMAR_SIM_ASSERT(!endpoint->closing, "no subscription is made on an endpoint that is being closed");
        ++endpoint->references;
        if (const auto removal = std::exchange(endpoint->last_removal, std::nullopt)) {
            services_.events.operation_success(*removal);
        }
        if (!subscription.awaits_response) {
            add_interest(subscription);
        }
    }
    return subscription;
}

SubscriptionState& Subscriptions::add_local_destination(
    const PendingAdd& asked, const SubscriptionState& subscription) {
    SubscriptionState& destination = add(asked, nullptr);
    destination.registration_id = subscription.registration_id;
    destination.client_id = subscription.client_id;
    destination.stream_id = subscription.stream_id;
    destination.destination_id = asked.correlation_id;
    index(destination);
    return destination;
}

void Subscriptions::index(SubscriptionState& subscription) {
    by_id_.add(subscription.registration_id, subscription);
    by_client_.add(subscription.client_id, subscription);
    by_endpoint_.add(subscription.endpoint, subscription);
    by_stream_.add({subscription.endpoint, subscription.stream_id}, subscription);
}

void Subscriptions::add_interest(const SubscriptionState& subscription) {
    FULMAR_SIM_ASSERT(subscription.endpoint != nullptr && !subscription.awaits_response,
        "the receiver hears of a subscription when its session is known");
    ReceiverCommand command;
    command.kind = ReceiverCommand::Kind::kAddSubscription;
    command.endpoint = subscription.endpoint;
    command.stream_id = subscription.stream_id;
    command.has_session = subscription.params.session_id.has_value();
    command.session_id = subscription.params.session_id.value_or(0);
    services_.to_receiver.send(command);
}

const SubscriptionState* Subscriptions::find_reader(
    const ReceiveChannelEndpoint& endpoint, std::int32_t stream_id, std::int32_t session_id) const {
    return by_stream_.oldest(
        {&endpoint, stream_id}, [&](const auto& known) { return known.wants_session(session_id); });
}

void Subscriptions::on_remove(const layout::RemoveResource& command) {
    bool is_known = false;
    ReceiveChannelEndpoint* endpoint = nullptr;
    const auto is_clients = [&](const auto& known) { return known.client_id == command.client_id; };
    while (const SubscriptionState* subscription = by_id_.oldest(command.registration_id, is_clients)) {
        endpoint = endpoint == nullptr ? subscription->endpoint : endpoint;
        remove(*subscription);
        is_known = true;
    }
    if (!is_known) {
        services_.refuse(command.correlation_id, ErrorCode::kUnknownSubscription,
            "remove subscription: this client has no subscription of that registration id");
        return;
    }
    const bool is_last =
        endpoint != nullptr && by_endpoint_.oldest(endpoint) == nullptr && endpoint->raw_publications == 0;
    if (is_last) {
        endpoint->last_removal = command.correlation_id;
    } else {
        services_.events.operation_success(command.correlation_id);
    }
}

void Subscriptions::release(std::int64_t client_id) {
    while (const SubscriptionState* subscription = by_client_.newest(client_id)) {
        remove(*subscription);
    }
}

const SubscriptionState* Subscriptions::find_local_destination(
    std::int64_t registration_id, std::string_view channel) const {
    return by_id_.oldest(registration_id,
        [&](const auto& known) { return known.destination_id >= 0 && known.channel == channel; });
}

void Subscriptions::end_local_destination(std::int64_t registration_id, std::int64_t destination_id) {
    const auto is_meant = [&](const auto& known) { return known.destination_id == destination_id; };
    while (const SubscriptionState* destination = by_id_.oldest(registration_id, is_meant)) {
        links_.announce_ends(*destination);
        remove(*destination);
    }
}

void Subscriptions::remove(const SubscriptionState& subscription) {
    links_.remove_subscription(subscription);
    if (ReceiveChannelEndpoint* endpoint = subscription.endpoint) {
        if (!subscription.awaits_response) {
            ReceiverCommand command;
            command.kind = ReceiverCommand::Kind::kRemoveSubscription;
            command.endpoint = endpoint;
            command.stream_id = subscription.stream_id;
            command.has_session = subscription.params.session_id.has_value();
            command.session_id = subscription.params.session_id.value_or(0);
            services_.to_receiver.send(command);
        }
        FULMAR_SIM_ASSERT(
            endpoint->references > 0 && !endpoint->closing, "a subscription keeps its endpoint open");
        --endpoint->references;
    }
    by_id_.remove(subscription);
    by_client_.remove(subscription);
    by_endpoint_.remove(subscription);
    by_stream_.remove(subscription);
    subscriptions_.destroy(subscription);
}

void Subscriptions::clear() {
    links_.clear();
    by_id_.clear();
    by_client_.clear();
    by_endpoint_.clear();
    by_stream_.clear();
    subscriptions_.clear();
}

}  // namespace fulmar::agent
