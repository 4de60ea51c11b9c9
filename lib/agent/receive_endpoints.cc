#include "agent/receive_endpoints.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "agent/endpoint_counters.h"
#include "base/plant.h"
#include "transport/image.h"

namespace fulmar::agent {
namespace {

/// The default leaves room for a window to grow. The kernel grants what its limit allows, and an empty buffer
/// takes no memory.
std::int32_t wanted_rcvbuf(const DriverOptions& options, const PendingAdd& add) {
    constexpr std::int32_t kRoomToGrow = 4 * 1024 * 1024;
    return add.params.socket_rcvbuf_length.value_or(
        options.so_rcvbuf == DriverOptions::kRcvbufUsual ? kRoomToGrow : options.so_rcvbuf);
}

/// An endpoint outlasts its last stream by a few turns. A channel of the other protocol waits so long for
/// that.
constexpr Duration kEndpointLinger = milliseconds(250);

/// Per subscription; each costs a binding. More than an image remembers paths would be asked for nothing.
constexpr std::size_t kReceiveDestinationsMax = transport::ImagePaths::kPathsMax;

/// A destination is found again by what its channel says, since a port may have been chosen for it and a
/// name may mean another address by then.
std::string transport_key(const config::ChannelParams& params) {
    std::string key = params.endpoint ? params.endpoint->text() : "";
    key += params.control ? "|" + params.control->text() : "|";
    if (params.network_interface) {
        key += "|" + params.network_interface->host + ":" + std::to_string(params.network_interface->port);
    }
    return key;
}

/// Then its address cannot be bound yet.
bool is_being_removed(const ReceiveChannelEndpoint& endpoint, const std::string& key) {
    return std::any_of(endpoint.transports.begin(), endpoint.transports.end(),
        [&](const auto& transport) { return transport->removing && transport->key == key; });
}

}  // namespace

Result<ReceiveChannelEndpoint*> ReceiveEndpoints::find(const PendingAdd& add) const {
    // A raw publication may name a port that the system has chosen. A group can be bound twice, so no error
    // of the port would show its two protocols.
    const bool sends = add.is_raw_publication();
    const port::Endpoint& wanted = sends ? add.local : add.address;
    if (sends ? wanted.port == 0 : !add.is_multicast()) {
        return endpoints_.find(add);
    }
    for (const auto& endpoint : endpoints_) {
        const port::Endpoint bound =
            endpoint->transports.empty() ? port::Endpoint{} : endpoint->transports.front()->binding->local();
        if (sends && bound.port == wanted.port && !bound.ip.is_multicast() &&
            (bound.ip == wanted.ip || bound.ip.is_any() || wanted.ip.is_any())) {
            return endpoint.get();
        }
        if (bound == wanted && endpoint->references > 0 && endpoint->is_raw != add.params.is_raw) {
            return endpoint.get();
        }
    }
    return endpoints_.find(add);
}

Result<AddStep> ReceiveEndpoints::ensure(PendingAdd& add, ReceiveChannelEndpoint*& out) {
    FULMAR_TRY(known, find(add));
    if (known != nullptr) {
        if (known->closing) {
            return AddStep::kWait;
        }
        if (known->is_raw != add.params.is_raw) {
            add.refused_from = earlier(add.refused_from, services_.now() + kEndpointLinger);
            if (services_.now() < add.refused_from) {
                return AddStep::kWait;
            }
        }
        FULMAR_TRY_VOID(check_shared_endpoint(*known, add));
        out = known;
        return AddStep::kDone;
    }
    const DriverOptions& options = services_.options;
    const bool has_transport = add.params.control_mode != config::ControlMode::kManual;
    if (has_transport && add.binding == nullptr) {
        if (!endpoints_.begin_opening(add)) {
            return AddStep::kWait;
        }
        return open_binding_of(
            add, add.params.socket_sndbuf_length.value_or(options.so_sndbuf), wanted_rcvbuf(options, add));
    }
    auto endpoint = std::make_unique<ReceiveChannelEndpoint>();
    describe_endpoint(options, add, *endpoint);
    endpoint->wanted_rcvbuf = wanted_rcvbuf(options, add);
    endpoint->receiver_id = next_receiver_id_++;
    endpoint->group_tag = add.params.group_tag ? add.params.group_tag : options.receiver_group_tag;
    if (has_transport) {
        auto transport = std::make_unique<ReceiveTransport>(*endpoint);
        FULMAR_TRY_VOID(add_endpoint_counters(services_, *transport, *add.binding, add));
        endpoint->transports.push_back(std::move(transport));
    } else {
        FULMAR_TRY_VOID(add_channel_status(services_, *endpoint, EndpointKind::kReceive, add, {}));
    }
    ReceiverCommand command;
    command.kind = ReceiverCommand::Kind::kAddEndpoint;
    command.endpoint = endpoint.get();
    services_.to_receiver.send(command);
    if (has_transport) {
        start(*endpoint->transports.front(), add);
    }
    out = &endpoints_.add(std::move(endpoint));
    return AddStep::kDone;
}

/// Of a subscription, or of one of its destinations.
Result<AddStep> ReceiveEndpoints::open_binding_of(PendingAdd& add, std::int32_t sndbuf, std::int32_t rcvbuf) {
    const bool sends = add.is_raw_publication();
    const bool names_port = add.is_multicast() || (sends && (!add.local.ip.is_any() || !add.address.valid()));
    FULMAR_TRY(route, services_.ports.route(names_port            ? add.local.ip
                                            : add.address.valid() ? add.address.ip
                                                                  : add.control.ip));
    add.port = route;
    port::BindRequest bind;
    const port::Endpoint& own = sends ? add.local : add.address;
    bind.local = own.valid() ? own : any_like(add.control);
    if (add.params.source != 0 && add.is_multicast()) {
        bind.source = port::IpAddress::from_v4(add.params.source);
    }
    bind.interface = add.local.ip;
    bind.sndbuf_length = sndbuf;
    bind.rcvbuf_length = rcvbuf;
    bind.ttl = add.ttl(services_.options);
    bind.tos = add.tos(services_.options);
    bind.is_timed = add.params.timestamps.media_receive || add.params.is_raw;  // A later one may want it.
    bind.interface_query = add.found_by;
    bind.is_raw = add.params.is_raw;
    return open_binding(services_, add, bind);
}

void ReceiveEndpoints::start(ReceiveTransport& transport, PendingAdd& add) {
    FULMAR_SIM_ASSERT(
        !transport.endpoint.closing, "no transport is added to an endpoint that is being closed");
    transport.attach(std::move(add.binding), add.port->queue(port::PacketPort::Role::kReceiver));
    transport.control = add.control;
    transport.ttl = add.is_multicast() ? add.ttl(services_.options) : 0;
    transport.registration_id = add.correlation_id;
    ReceiverCommand command;
    command.kind = ReceiverCommand::Kind::kAddTransport;
    command.transport = &transport;
    services_.to_receiver.send(command);
    if (add.params.control && !add.is_multicast()) {
        NamedAddress control(*add.params.control, add.control, add.port);
        if (control.may_move()) {
            peers_.push_back({&transport, std::move(control)});
        }
    }
}

void ReceiveEndpoints::look_up_silent(Instant now) {
    name_checks_.take(now, services_.options.reresolution_check_interval, peers_.size(), [&](std::size_t i) {
        peers_[i].control.look_up_if_silent(services_, now, peers_[i].transport->last_heard());
    });
}

bool ReceiveEndpoints::on_resolved(const ResourceTask& task) {
    for (Peer& peer : peers_) {
        if (!peer.control.awaits(task)) {
            continue;
        }
        if (peer.control.take_answer(services_, task, "control")) {
            ReceiveChannelEndpoint& endpoint = receive_endpoint_of(*peer.transport);
            if (endpoint.identity.control.valid()) {  // else it is a destination's
                move_endpoint(endpoint, &ChannelIdentity::control, peer.control.address());
                endpoints_.on_moved(endpoint);
            }
            ReceiverCommand command;
            command.kind = ReceiverCommand::Kind::kMoveControl;
            command.transport = peer.transport;
            command.address = peer.control.address();
            services_.to_receiver.send(command);
        }
        return true;
    }
    return false;
}

void ReceiveEndpoints::forget_peer(const Transport& transport) {
    std::erase_if(peers_, [&](const Peer& peer) { return peer.transport == &transport; });
}

// ---- destinations ----------------------------------------------------------------------------------

Result<AddStep> ReceiveEndpoints::add_destination(PendingAdd& add, ReceiveChannelEndpoint& endpoint) {
    if (add.has_no_address()) {
        return fail(ErrorCode::kInvalidChannel, "a destination needs an endpoint or a control address");
    }
    if (add.params.control && add.control.port == 0) {
        return fail(ErrorCode::kInvalidChannel, "a receiver's control address needs a port other than 0");
    }
    if (add.binding == nullptr) {
        if (is_being_removed(endpoint, transport_key(add.params))) {
            return AddStep::kWait;
        }
        if (endpoint.transports.size() >= kReceiveDestinationsMax) {
            return fail(ErrorCode::kGeneric, "the subscription has its maximum of " +
                                                 std::to_string(kReceiveDestinationsMax) + " destinations");
        }
        // A destination takes these from its subscription.
        add.params.socket_tos = add.params.socket_tos.value_or(endpoint.tos);
        add.params.timestamps = endpoint.timestamps;
        return open_binding_of(add, endpoint.requested_sndbuf, endpoint.wanted_rcvbuf);
    }
    auto transport = std::make_unique<ReceiveTransport>(endpoint);
    transport->key = transport_key(add.params);
    FULMAR_TRY_VOID(add_local_address(services_, *transport, *add.binding, add.target_id));
    start(*transport, add);
    endpoint.transports.push_back(std::move(transport));
    return AddStep::kDone;
}

void ReceiveEndpoints::remove_destination(
    ReceiveChannelEndpoint& endpoint, const config::ChannelParams& params, std::int64_t command) {
    const std::string key = transport_key(params);
    const auto meant = std::find_if(endpoint.transports.begin(), endpoint.transports.end(),
        [&](const auto& transport) { return transport->key == key && !transport->removing; });
    remove_destination(meant == endpoint.transports.end() ? nullptr : meant->get(), command);
}

void ReceiveEndpoints::remove_destination(
    ReceiveChannelEndpoint& endpoint, std::int64_t registration_id, std::int64_t command) {
    const auto meant = std::find_if(endpoint.transports.begin(), endpoint.transports.end(),
        [&](const auto& transport) { return transport->registration_id == registration_id; });
    remove_destination(meant == endpoint.transports.end() ? nullptr : meant->get(), command);
}

void ReceiveEndpoints::remove_destination(ReceiveTransport* transport, std::int64_t command) {
    if (transport == nullptr) {
        services_.events.operation_success(command);
        return;
    }
    transport->removals.push_back(command);
    if (!transport->removing) {
        transport->removing = true;
        forget_peer(*transport);
        ReceiverCommand removal;
        removal.kind = ReceiverCommand::Kind::kRemoveTransport;
        removal.transport = transport;
        services_.to_receiver.send(removal);
    }
}

// ---- ends ------------------------------------------------------------------------------------------

int ReceiveEndpoints::reap_destinations(ReceiveChannelEndpoint& endpoint) {
    int work = 0;
    for (std::size_t i = endpoint.transports.size(); i-- > 0;) {
        ReceiveTransport& transport = *endpoint.transports[i];
        // SYNC(transport.released): acquire; pairs with the receiver's release after removal.
        if (transport.removing && transport.released.load(std::memory_order_acquire) &&
            requests_.depth() == 0 && transport.images_awaited == 0) {
            close_transport(services_, transport);
            endpoint.transports.erase(endpoint.transports.begin() + static_cast<std::ptrdiff_t>(i));
            ++work;
        }
    }
    return work;
}

/// A port scan's few datagrams are no feed.
void ReceiveEndpoints::show_foreign(Instant now, const ReceiveChannelEndpoint& endpoint) {
    constexpr std::int64_t kForeignMin = 16;
    for (const auto& transport : endpoint.transports) {
        const std::int64_t count = transport->foreign.load(std::memory_order_relaxed);  // relaxed: a count
        if (count >= kForeignMin && count != std::exchange(transport->foreign_seen, count) &&
            transport->last_heard() == Instant{}) {
            foreign_.raise(services_, now, transport->binding->local().port);
        }
    }
}

int ReceiveEndpoints::reap(Instant now) {
    foreign_.expire(now);
    const auto tend = [this, now](ReceiveChannelEndpoint& endpoint) {
        show_foreign(now, endpoint);
        return reap_destinations(endpoint);
    };
    const auto close = [this](ReceiveChannelEndpoint& endpoint) {
        for (const auto& transport : endpoint.transports) {
            forget_peer(*transport);
        }
        ReceiverCommand command;
        command.kind = ReceiverCommand::Kind::kRemoveEndpoint;
        command.endpoint = &endpoint;
        services_.to_receiver.send(command);
    };
    const auto free = [this](ReceiveChannelEndpoint& endpoint) {
        if (requests_.depth() != 0) {
            return false;  // The receiver's last requests may still name the endpoint.
        }
        FULMAR_SIM_ASSERT(
            endpoint.polled.empty(), "the receiver polls no transport of an endpoint that it has released");
        if (endpoint.last_removal && endpoint.transports.empty()) {
            services_.events.operation_success(*endpoint.last_removal);
        } else if (endpoint.last_removal) {
            endpoint.transports.back()->removals.push_back(*endpoint.last_removal);
        }
        for (const auto& transport : endpoint.transports) {
            close_transport(services_, *transport);
        }
        services_.free_counter(endpoint.status.id());
        return true;
    };
    return endpoints_.reap(now, tend, close, free);
}

void ReceiveEndpoints::drop_references() {
    for (const auto& endpoint : endpoints_) {
        endpoint->references = 0;
    }
}

}  // namespace fulmar::agent
