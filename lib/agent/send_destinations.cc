#include "agent/send_destinations.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "agent/endpoint_counters.h"

namespace fulmar::agent {

using transport::DestinationTracker;

namespace {

Status check_send_destination(const config::ChannelParams& params) {
    if (params.is_spy || params.is_ipc() || !params.endpoint) {
        return fail(ErrorCode::kInvalidChannel, params.is_spy
                                                    ? "spies are invalid as destinations of a publication"
                                                    : "a publication's destination is an aeron:udp endpoint");
    }
    if (params.endpoint->port == 0) {
        return fail(ErrorCode::kInvalidChannel, "a publication's destination needs a port other than 0");
    }
    if (params.socket_tos) {
        return fail(ErrorCode::kInvalidChannel,
            "destinations share a socket, so put socket-tos into the publication's channel");
    }
    return config::check_destination(params);
}

}  // namespace

Result<AddStep> SendDestinations::add(PendingAdd& add, SendChannelEndpoint& endpoint, std::int32_t mtu) {
    FULMAR_TRY_VOID(check_send_destination(add.params));
    FULMAR_TRY(resolved, resolve_addresses(services_, add));
    if (resolved == AddStep::kWait) {
        return AddStep::kWait;
    }
    if (add.is_multicast()) {
        return fail(ErrorCode::kInvalidChannel,
            "a multicast group cannot be a destination, since its receivers answer to the group above it: "
            "give it a publication of its own");
    }
    FULMAR_TRY_VOID(check_another(endpoint));
    Destination destination;
    destination.endpoint = &endpoint;
    destination.registration_id = add.correlation_id;
    const port::Endpoint own = endpoint.transport.binding->local();
    if (add.address.ip.is_any() && !port::parse_ip(add.params.endpoint->host)) {
        // The sender hears of it once somebody has the name.
        const port::Endpoint nobody{any_like(own).ip, add.address.port};
        destination.address = NamedAddress(*add.params.endpoint, nobody, endpoint.port);
        destinations_.push_back(std::move(destination));
        return AddStep::kDone;
    }
    FULMAR_TRY(route, services_.ports.route(add.address.ip));
    const bool shares_binding = route == endpoint.port && add.address.ip.family == own.ip.family;
    if (!shares_binding && add.binding == nullptr) {
        return open_own_binding(add, endpoint, *route, mtu);
    }
    destination.address = NamedAddress(*add.params.endpoint, add.address, route);
    if (!shares_binding) {
        FULMAR_TRY(transport, keep_binding(add, endpoint));
        destination.transport = transport;
    }
    tell_sender(SenderCommand::Kind::kAddDestination, destination);
    destinations_.push_back(std::move(destination));
    return AddStep::kDone;
}

Status SendDestinations::check_another(const SendChannelEndpoint& endpoint) const {
    const auto known = std::count_if(destinations_.begin(), destinations_.end(),
        [&endpoint](const Destination& other) { return other.endpoint == &endpoint; });
    if (static_cast<std::size_t>(known) >= DestinationTracker::kDestinationsMax) {
        return fail(ErrorCode::kGeneric, "the publication has its maximum of " +
                                             std::to_string(DestinationTracker::kDestinationsMax) +
                                             " destinations");
    }
    return Done{};
}

/// Of a destination that the publication's own does not reach.
Result<AddStep> SendDestinations::open_own_binding(
    PendingAdd& add, const SendChannelEndpoint& endpoint, port::PacketPort& port, std::int32_t mtu) {
    if (mtu > port.payload_max()) {
        return fail(ErrorCode::kInvalidChannel,
            "mtu=" + std::to_string(mtu) + " of the publication exceeds what port " +
                std::string(port.name()) + " carries, which reaches the destination: at most " +
                std::to_string(port.payload_max() / wire::kFrameAlignment * wire::kFrameAlignment));
    }
    port::BindRequest bind;
    bind.is_for_sender = true;
    bind.local.ip.family = add.address.ip.family;
    bind.sndbuf_length = endpoint.requested_sndbuf;
    bind.rcvbuf_length = endpoint.requested_rcvbuf;
    bind.tos = endpoint.tos;
    add.port = &port;
    return open_binding(services_, add, bind);
}

Result<Transport*> SendDestinations::keep_binding(PendingAdd& add, SendChannelEndpoint& endpoint) {
    auto transport = std::make_unique<Transport>(EndpointKind::kSend, endpoint);
    FULMAR_TRY_VOID(add_local_address(services_, *transport, *add.binding, add.target_id));
    transport->registration_id = add.correlation_id;
    transport->attach(std::move(add.binding), add.port->queue(port::PacketPort::Role::kSender));
    endpoint.mtu_max = std::min(endpoint.mtu_max, add.port->payload_max());
    endpoint.transports.push_back(std::move(transport));
    return endpoint.transports.back().get();
}

void SendDestinations::tell_sender(SenderCommand::Kind kind, const Destination& destination) {
    SenderCommand command;
    command.kind = kind;
    command.endpoint = destination.endpoint;
    command.transport = destination.transport;
    command.destination_id = destination.registration_id;
    command.address = destination.address.address();
    command.has_name = destination.address.may_move();
    services_.to_sender.send(command);
}

Status SendDestinations::remove(const SendChannelEndpoint& endpoint, std::string_view channel) {
    FULMAR_TRY(params, config::parse_channel(channel));
    FULMAR_TRY_VOID(check_send_destination(params));
    const auto ip = port::parse_ip(params.endpoint->host);
    const auto is_meant = [&](const Destination& known) {
        return known.endpoint == &endpoint &&
               (known.address.name() == *params.endpoint ||
                   (ip && known.address.address() == port::Endpoint{*ip, params.endpoint->port}));
    };
    const auto known = std::find_if(destinations_.begin(), destinations_.end(), is_meant);
    if (known != destinations_.end()) {
        remove(static_cast<std::size_t>(known - destinations_.begin()));
    }
    return Done{};
}

void SendDestinations::remove(const SendChannelEndpoint& endpoint, std::int64_t registration_id) {
    for (std::size_t i = destinations_.size(); i-- > 0;) {
        if (destinations_[i].endpoint == &endpoint && destinations_[i].registration_id == registration_id) {
            remove(i);
        }
    }
}

void SendDestinations::remove(std::size_t index) {
    const Destination& destination = destinations_[index];
    if (destination.transport != nullptr) {
        destination.transport->removing = true;
    }
    tell_sender(SenderCommand::Kind::kRemoveDestination, destination);
    destinations_.erase(destinations_.begin() + static_cast<std::ptrdiff_t>(index));
}

void SendDestinations::forget(const SendChannelEndpoint& endpoint) {
    std::erase_if(
        destinations_, [&endpoint](const Destination& known) { return known.endpoint == &endpoint; });
}

int SendDestinations::reap(SendChannelEndpoint& endpoint) {
    return static_cast<int>(
        std::erase_if(endpoint.transports, [this](const std::unique_ptr<Transport>& transport) {
            // SYNC(transport.released): acquire; pairs with the sender's release after removal.
            const bool is_gone = transport->removing && transport->released.load(std::memory_order_acquire);
            if (is_gone) {
                close_transport(services_, *transport);
            }
            return is_gone;
        }));
}

// ---- names -----------------------------------------------------------------------------------------

void SendDestinations::on_silent(const SilentDestination& silent) {
    for (Destination& destination : destinations_) {
        if (destination.registration_id == silent.destination_id) {
            destination.is_silent = true;
        }
    }
}

void SendDestinations::look_up_silent(Instant now) {
    const Duration interval = services_.options.reresolution_check_interval;
    name_checks_.take(now, interval, destinations_.size(), [&](std::size_t i) {
        Destination& destination = destinations_[i];
        if (destination.address.is_unknown()) {
            destination.address.look_up_if_silent(services_, now, {});
        } else if (destination.is_silent) {
            destination.is_silent = false;
            destination.address.look_up(services_);
        } else {
            destination.address.check_if_due(services_, now);
        }
    });
}

bool SendDestinations::on_resolved(const ResourceTask& task) {
    for (Destination& destination : destinations_) {
        if (destination.address.awaits(task)) {
            const bool was_unknown = destination.address.is_unknown();
            if (destination.address.take_answer(services_, task, "endpoint")) {
                tell_sender(was_unknown ? SenderCommand::Kind::kAddDestination
                                        : SenderCommand::Kind::kMoveDestination,
                    destination);
            }
            return true;
        }
    }
    return false;
}

}  // namespace fulmar::agent
