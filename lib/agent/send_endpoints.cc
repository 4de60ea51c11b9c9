#include "agent/send_endpoints.h"

#include <memory>
#include <utility>

#include "agent/endpoint_counters.h"

namespace fulmar::agent {

using config::ControlMode;

Result<AddStep> SendEndpoints::ensure(PendingAdd& add, SendChannelEndpoint*& out) {
    FULMAR_TRY(known, endpoints_.find(add));
    if (known != nullptr) {
        if (known->closing) {
            return AddStep::kWait;
        }
        FULMAR_TRY_VOID(check_shared_endpoint(*known, add));
        out = known;
        return AddStep::kDone;
    }
    if (add.binding == nullptr) {
        return endpoints_.begin_opening(add) ? open_binding_of(add) : AddStep::kWait;
    }
    FULMAR_TRY(created, create(add));
    out = created;
    return AddStep::kDone;
}

Result<AddStep> SendEndpoints::open_binding_of(PendingAdd& add) {
    const DriverOptions& options = services_.options;
    port::BindRequest bind;
    bind.is_for_sender = true;
    bind.is_tentative = add.call_tag() != 0;
    bind.local = add.control.valid() ? add.control : add.local.valid() ? add.local : any_like(add.address);
    add.is_for_calls_only |= add.call_tag() != 0 && !services_.ports.route(add.address.ip);
    const bool names_port = !bind.local.ip.is_any() || !add.address.valid() || add.is_for_calls_only;
    FULMAR_TRY(route, services_.ports.route(add.is_multicast() ? add.local.ip
                                            : names_port       ? bind.local.ip
                                                               : add.address.ip));
    add.port = route;
    const bool has_one_peer =
        !add.is_multicast() && !add.params.is_multi_destination() && !add.params.is_response();
    if (options.connect_sockets && has_one_peer && !add.is_for_calls_only) {
        bind.remote = add.address;
    }
    bind.interface = add.local.ip;
    bind.sndbuf_length = add.params.socket_sndbuf_length.value_or(options.so_sndbuf);
    bind.rcvbuf_length = add.params.socket_rcvbuf_length.value_or(options.so_rcvbuf);
    bind.ttl = add.ttl(options);
    bind.tos = add.tos(options);
    bind.interface_query = add.found_by;
    return open_binding(services_, add, bind);
}

Result<SendChannelEndpoint*> SendEndpoints::create(PendingAdd& add) {
    auto endpoint = std::make_unique<SendChannelEndpoint>();
    describe_endpoint(services_.options, add, *endpoint);
    if (!add.params.is_response()) {
        endpoint->destination = add.address;
    }
    endpoint->ttl = add.is_multicast() ? add.ttl(services_.options) : 0;
    endpoint->port = add.port;
    endpoint->call_tag = add.call_tag();
    endpoint->is_feed = add.traits.is_broadcast;
    FULMAR_TRY_VOID(add_endpoint_counters(services_, endpoint->transport, *add.binding, add));
    if (add.params.is_multi_destination()) {
        FULMAR_TRY_VOID(add_destination_tracker(*endpoint, add));
    }
    endpoint->transport.attach(std::move(add.binding), add.port->queue(port::PacketPort::Role::kSender));
    SenderCommand command;
    command.kind = SenderCommand::Kind::kAddEndpoint;
    command.endpoint = endpoint.get();
    services_.to_sender.send(command);
    const bool has_one_peer = add.params.endpoint && !add.is_multicast() &&
                              !add.params.is_multi_destination() && !add.params.is_response();
    NamedAddress address(has_one_peer ? *add.params.endpoint : config::HostPort{}, add.address, add.port);
    if (has_one_peer && address.may_move()) {
        peers_.push_back({endpoint.get(), std::move(address)});
    }
    return &endpoints_.add(std::move(endpoint));
}

std::string SendEndpoints::peer_of(const SendChannelEndpoint& endpoint) const {
    const auto named = std::ranges::find(peers_, &endpoint, &Peer::endpoint);
    return named == peers_.end()
               ? port::to_string(endpoint.identity.address)
               : named->address.name().host + ":" + std::to_string(named->address.name().port);
}

void SendEndpoints::look_up_silent(Instant now) {
    destinations_.look_up_silent(now);
    name_checks_.take(now, services_.options.reresolution_check_interval, peers_.size(), [&](std::size_t i) {
        peers_[i].address.look_up_if_silent(services_, now, peers_[i].endpoint->transport.last_heard());
    });
}

bool SendEndpoints::on_resolved(const ResourceTask& task) {
    for (Peer& peer : peers_) {
        if (!peer.address.awaits(task)) {
            continue;
        }
        if (peer.address.take_answer(services_, task, "endpoint")) {
            move_endpoint(*peer.endpoint, &ChannelIdentity::address, peer.address.address());
            endpoints_.on_moved(*peer.endpoint);
            SenderCommand command;
            command.kind = SenderCommand::Kind::kMoveDestination;
            command.endpoint = peer.endpoint;
            command.address = peer.address.address();
            services_.to_sender.send(command);
        }
        return true;
    }
    return destinations_.on_resolved(task);
}

Status SendEndpoints::add_destination_tracker(SendChannelEndpoint& endpoint, const PendingAdd& add) {
    using transport::DestinationTracker;
    if (auto counted = add_destination_count(services_, endpoint, add); !counted) {
        services_.free_counter(endpoint.status.id());
        free_address_counters(services_, endpoint.transport);
        return counted;
    }
    endpoint.destinations = std::make_unique<DestinationTracker>(
        add.params.control_mode == ControlMode::kManual ? DestinationTracker::Mode::kManual
                                                        : DestinationTracker::Mode::kDynamic,
        endpoint.destination_count);
    return Done{};
}

int SendEndpoints::reap(Instant now) {
    const auto tend = [this](SendChannelEndpoint& endpoint) { return destinations_.reap(endpoint); };
    const auto close = [this](SendChannelEndpoint& endpoint) {
        SenderCommand command;
        command.kind = SenderCommand::Kind::kRemoveEndpoint;
        command.endpoint = &endpoint;
        services_.to_sender.send(command);
        destinations_.forget(endpoint);
        std::erase_if(peers_, [&](const Peer& peer) { return peer.endpoint == &endpoint; });
    };
    const auto free = [this](SendChannelEndpoint& endpoint) {
        services_.free_counter(endpoint.destination_count.id());
        close_transport(services_, endpoint.transport);
        for (const auto& transport : endpoint.transports) {
            close_transport(services_, *transport);
        }
        services_.free_counter(endpoint.status.id());
        return true;
    };
    return endpoints_.reap(now, tend, close, free);
}

}  // namespace fulmar::agent
