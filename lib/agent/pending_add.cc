#include "agent/pending_add.h"

#include <utility>

#include "agent/channel_links.h"
#include "config/call_tag.h"

namespace fulmar::agent {
namespace {

/// What is said of a multicast channel beside its endpoint, and what follows from the endpoint.
Status complete_multicast(PendingAdd& add) {
    if (!port::is_data_group(add.address.ip)) {
        return fail(ErrorCode::kInvalidChannel,
            "the last byte of a multicast endpoint must be odd, since receivers answer to the address "
            "above it: " +
                port::to_string(add.address));
    }
    if (add.address.port == 0) {
        return fail(ErrorCode::kInvalidChannel, "a multicast endpoint needs a port other than 0");
    }
    if (add.params.control || add.params.control_mode != config::ControlMode::kNone) {
        return fail(ErrorCode::kInvalidChannel,
            "a multicast endpoint takes neither control nor control-mode: receivers answer to " +
                port::to_string(port::control_group_of(add.address.ip)));
    }
    if (add.local.valid() && add.local.ip.family != add.address.ip.family) {
        return fail(ErrorCode::kInvalidChannel, "interface " + port::to_string(add.local.ip) +
                                                    " is not of the family of the endpoint " +
                                                    port::to_string(add.address));
    }
    add.control = {port::control_group_of(add.address.ip), add.address.port};
    return Done{};
}

/// Who receives can be told any port. So can a sender whose control address names none.
PortRange port_range(const DriverOptions& options, const PendingAdd& add) {
    if (add.kind == PendingAdd::Kind::kSubscription || add.kind == PendingAdd::Kind::kReceiveDestination) {
        return options.receiver_ports;
    }
    return add.params.control ? options.sender_ports : PortRange();
}

}  // namespace

std::int64_t PendingAdd::call_tag() const {
    const bool publishes =
        kind != Kind::kSubscription && kind != Kind::kReceiveDestination && kind != Kind::kSendDestination;
    const bool has_one_peer =
        !is_multicast() && !params.control && params.control_mode == config::ControlMode::kNone;
    const std::int64_t tag = params.group_tag.value_or(0);
    return publishes && has_one_peer && config::is_call_tag(tag) ? tag : 0;
}

bool PendingAdd::lacks_interface() const {
    if (found_by) {
        return false;
    }
    if (!params.network_interface) {
        return is_multicast();
    }
    const auto& asked = *params.network_interface;
    const bool is_network = asked.prefix_length >= 0 && asked.prefix_length < (local.ip.is_v4() ? 32 : 128);
    return asked.is_name || (local.ip.is_any() ? is_multicast() : is_network);
}

port::InterfaceQuery PendingAdd::interface_query() const {
    port::InterfaceQuery query;
    query.network = local.valid() ? local.ip : port::IpAddress{};
    const port::Endpoint& peer = address.valid() ? address : control;
    if (!local.valid()) {
        query.network.family = peer.valid() ? peer.ip.family : port::IpAddress::Family::kV4;
    }
    if (params.network_interface && params.network_interface->is_name) {
        query.name = params.network_interface->host;
    } else if (params.network_interface && !local.ip.is_any()) {
        query.prefix_length = params.network_interface->prefix_length;
    }
    query.for_multicast = is_multicast();
    return query;
}

Result<AddStep> resolve_addresses(ConductorServices& services, PendingAdd& add) {
    while (const std::string* host = add.unresolved_host()) {
        if (const auto literal = port::parse_ip(*host)) {
            add.take_address(*literal);
            continue;
        }
        auto task = std::make_unique<ResourceTask>();
        task->kind = ResourceTask::Kind::kResolve;
        task->host = *host;
        constexpr Duration kLookUpPatience = milliseconds(50);
        // Later commands may refer to a tag.
        add.slow_from = add.params.tags ? Instant::never() : services.now() + kLookUpPatience;
        return wait_for(services, add, std::move(task));
    }
    if (add.is_multicast() && !add.params.is_raw) {
        FULMAR_TRY_VOID(complete_multicast(add));
        FULMAR_TRY_VOID(check_multicast_link(services, add));
    } else if (add.control.ip.is_multicast()) {
        return fail(ErrorCode::kInvalidChannel, "a control address cannot be a multicast group");
    }
    if (!add.lacks_interface()) {
        return AddStep::kDone;
    }
    const port::InterfaceQuery query = add.interface_query();
    if (const port::IpAddress own = services.ports.own_address(query);
        own.family != port::IpAddress::Family::kNone) {
        add.take_interface(own);
        return AddStep::kDone;
    }
    auto task = std::make_unique<ResourceTask>();
    task->kind = ResourceTask::Kind::kFindInterface;
    task->interface = query;
    return wait_for(services, add, std::move(task));
}

AddStep open_binding(ConductorServices& services, PendingAdd& add, const port::BindRequest& bind) {
    auto task = std::make_unique<ResourceTask>();
    task->kind = ResourceTask::Kind::kOpenBinding;
    task->port = add.port;
    task->bind = bind;
    task->bind.link = add.link;
    task->ports = port_range(services.options, add);
    return wait_for(services, add, std::move(task));
}

}  // namespace fulmar::agent
