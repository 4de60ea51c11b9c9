/// Commands that add a publication, a subscription or a destination: they may take several steps, since
/// names, sockets and files come from the resource agent.
/// threads: the conductor.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "agent/channel_endpoint.h"
#include "agent/conductor_services.h"
#include "config/channel_params.h"
#include "config/stream_traits.h"
#include "port/packet_port.h"
#include "port/resolver.h"

namespace fulmar::agent {

/// An add command in progress. It is looked at
/// afresh after each step, so that what changed while the resource agent worked is seen.
struct PendingAdd {
    enum class Kind : std::uint8_t {
        kPublication,
        kExclusivePublication,
        kSubscription,
        kReceiveDestination,
        kSendDestination,
    };
    Kind kind = Kind::kPublication;
    std::int64_t client_id = 0;
    std::int64_t correlation_id = 0;
    std::int64_t target_id = 0;  ///< of a destination: registration id of what it is added to
    std::int32_t stream_id = 0;
    std::string channel;
    config::ChannelParams params;
    config::StreamTraits traits;
    port::LinkRequest link;
    const LinkPeer* requester = nullptr;  ///< of a response: the peer that it answers

    std::uint64_t task_id = 0;  ///< 0: not waiting for the resource agent
    /// From then on its client's other commands pass it, because it still waits for a name.
    Instant slow_from = Instant::never();
    Instant refused_from = Instant::never();  ///< Until then it waits for an address of the other protocol.
    port::Endpoint address;                   ///< of the endpoint parameter; invalid until resolved
    port::Endpoint control;  ///< of the control parameter; of a multicast endpoint: its control group
    port::Endpoint local;    ///< of the interface parameter
    std::optional<port::InterfaceQuery> found_by;  ///< the search that gave `local`
    bool is_for_calls_only = false;                ///< it has a call tag, and no route leads to its endpoint
    port::PacketPort* port = nullptr;
    std::unique_ptr<port::Binding> binding;
    ChannelEndpoint* endpoint = nullptr;  ///< of a publication that waits for its log: it must not be closed
    bool session_chosen = false;
    std::int32_t session_id = 0;
    LogFile log;

    [[nodiscard]] bool is_exclusive() const { return kind == Kind::kExclusivePublication; }
    [[nodiscard]] bool is_raw_publication() const {
        return params.is_raw && (kind == Kind::kPublication || is_exclusive());
    }
    /// The next host to resolve, in this order: endpoint, control, interface. Null: all are.
    [[nodiscard]] const std::string* unresolved_host() const {
        if (params.endpoint && !address.valid()) {
            return &params.endpoint->host;
        }
        if (params.control && !control.valid()) {
            return &params.control->host;
        }
        if (params.network_interface && !params.network_interface->is_name && !local.valid()) {
            return &params.network_interface->host;
        }
        return nullptr;
    }
    /// What unresolved_host() resolved to.
    void take_address(const port::IpAddress& ip) {
        if (params.endpoint && !address.valid()) {
            address = {ip, params.endpoint->port};
        } else if (params.control && !control.valid()) {
            control = {ip, params.control->port};
        } else {
            local = {ip, params.network_interface->port};
        }
    }
    /// Nobody knows the name of a publication's destination yet, and the publication can do without it until
    /// somebody does. False: this add cannot.
    [[nodiscard]] bool takes_unknown_host() {
        if (kind != Kind::kSendDestination || address.valid()) {
            return false;
        }
        address = {port::IpAddress::v4(0, 0, 0, 0), params.endpoint->port};
        return true;
    }
    [[nodiscard]] bool is_multicast() const { return address.ip.is_multicast(); }
    /// True when the interface parameter names one or a network, so that the address is still to be found.
    /// Multicast goes by one interface in any case.
    [[nodiscard]] bool lacks_interface() const;
    /// Returns the call tag of a publication that has one destination, or 0.
    [[nodiscard]] std::int64_t call_tag() const;
    /// What to look for when it does.
    [[nodiscard]] port::InterfaceQuery interface_query() const;
    void take_interface(const port::IpAddress& ip) {
        found_by = interface_query();
        local = {ip, params.network_interface ? params.network_interface->port : std::uint16_t{0}};
    }
    /// Of what is sent to a group; the setting is of multicast alone.
    [[nodiscard]] std::int32_t ttl(const DriverOptions& options) const {
        return params.ttl.value_or(is_multicast() ? options.multicast_ttl : 0);
    }
    [[nodiscard]] std::uint8_t tos(const DriverOptions& options) const {
        return static_cast<std::uint8_t>(params.socket_tos.value_or(options.socket_tos));
    }
    /// Keeps an endpoint open that has no publication of ours yet.
    void hold(ChannelEndpoint& held) {
        if (endpoint != &held) {
            let_go();
            endpoint = &held;
            ++held.references;
        }
    }
    void let_go() {
        if (endpoint != nullptr) {
            --endpoint->references;
            endpoint = nullptr;
        }
    }
    /// Nothing in the channel but perhaps a tag says which socket is meant.
    [[nodiscard]] bool has_no_address() const { return !params.endpoint && !params.control; }
};

/// What a step of an add came to. One that waits is called again when the resource agent has answered.
enum class AddStep : std::uint8_t { kWait, kDone };

/// Asks the resource agent for something that the add goes on with.
inline AddStep wait_for(ConductorServices& services, PendingAdd& add, std::unique_ptr<ResourceTask> task) {
    add.task_id = services.resources.submit(std::move(task));
    return AddStep::kWait;
}

/// Finds out what the hosts and the interface of the channel mean: addresses, a pair of groups, the host's
/// own address.
[[nodiscard]] Result<AddStep> resolve_addresses(ConductorServices& services, PendingAdd& add);

/// The wildcard address of a family; IPv4 where nothing says which.
[[nodiscard]] inline port::Endpoint any_like(const port::Endpoint& example) {
    port::Endpoint any;
    any.ip.family = example.valid() ? example.ip.family : port::IpAddress::Family::kV4;
    return any;
}

/// Opens a binding on the add's port.
AddStep open_binding(ConductorServices& services, PendingAdd& add, const port::BindRequest& bind);

}  // namespace fulmar::agent
