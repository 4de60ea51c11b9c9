#include "agent/endpoint_counters.h"

#include <memory>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "layout/counter_keys.h"
#include "layout/dpdk_counters.h"

namespace fulmar::agent {
namespace {

/// Who owns the counters of a channel: nobody, since clients share it and it outlives who opened it.
constexpr std::int64_t kSharedOwner = 0;

Status check_allocated(std::int32_t counter_id) {
    if (counter_id == layout::kNullCounterId) {
        return fail(ErrorCode::kGeneric, ConductorServices::kNoCounter);
    }
    return Done{};
}

}  // namespace

Status add_channel_status(ConductorServices& services, ChannelEndpoint& endpoint, EndpointKind kind,
    const PendingAdd& add, std::string_view bound) {
    const bool sends = kind == EndpointKind::kSend;
    const layout::CounterKey key = layout::channel_status_key(add.channel);
    const layout::CounterLabel label = layout::channel_status_label(
        sends ? layout::counter_name::kSendChannelStatus : layout::counter_name::kReceiveChannelStatus,
        add.channel, bound);
    endpoint.status = services.allocate_counter(
        {sends ? layout::counter_type::kSendChannelStatus : layout::counter_type::kReceiveChannelStatus,
            key.span(), label.view(), add.correlation_id, kSharedOwner, 0, layout::kChannelActive});
    return check_allocated(endpoint.status.id());
}

Status add_local_address(ConductorServices& services, Transport& transport, const port::Binding& binding,
    std::int64_t registration_id) {
    const bool sends = transport.kind == EndpointKind::kSend;
    const std::int32_t status_id = transport.endpoint.status.id();
    const std::string bound = port::to_string(binding.local());
    const layout::CounterKey key = layout::local_sockaddr_key(status_id, bound);
    const layout::CounterLabel label = layout::local_sockaddr_label(
        sends ? layout::counter_name::kSendLocalSockaddr : layout::counter_name::kReceiveLocalSockaddr,
        status_id, bound);
    transport.local_address_counter =
        services
            .allocate_counter({layout::counter_type::kLocalSockaddr, key.span(), label.view(),
                registration_id, kSharedOwner, 0, layout::kChannelActive})
            .id();
    FULMAR_TRY_VOID(check_allocated(transport.local_address_counter));
    if (const std::string device = binding.describe(); !device.empty()) {
        // Only people read it: a channel works without.
        transport.device_counter = services
                                       .allocate_counter({layout::counter_type::kDpdkTransport, key.span(),
                                           device, registration_id, kSharedOwner, 0, layout::kChannelActive})
                                       .id();
    }
    return Done{};
}

Status add_endpoint_counters(
    ConductorServices& services, Transport& transport, const port::Binding& binding, const PendingAdd& add) {
    ChannelEndpoint& endpoint = transport.endpoint;
    FULMAR_TRY_VOID(
        add_channel_status(services, endpoint, transport.kind, add, port::to_string(binding.local())));
    auto added = add_local_address(services, transport, binding, add.correlation_id);
    if (!added) {
        services.free_counter(endpoint.status.id());
    }
    return added;
}

Status add_destination_count(
    ConductorServices& services, SendChannelEndpoint& endpoint, const PendingAdd& add) {
    const layout::CounterKey key = layout::channel_status_key(add.channel);
    const layout::CounterLabel label =
        layout::channel_status_label(layout::counter_name::kMdcDestinations, add.channel);
    endpoint.destination_count = services.allocate_counter({layout::counter_type::kMdcDestinations,
        key.span(), label.view(), add.correlation_id, kSharedOwner, 0, 0});
    return check_allocated(endpoint.destination_count.id());
}

void free_address_counters(ConductorServices& services, const Transport& transport) {
    services.free_counter(transport.local_address_counter);
    services.free_counter(transport.device_counter);
}

void close_transport(ConductorServices& services, Transport& transport) {
    FULMAR_ASSERT(transport.released.load() || transport.endpoint.released.load(),
        "a binding is closed only after its agent has released it");
    FULMAR_SIM_ASSERT(transport.binding != nullptr, "a binding is closed once");
    free_address_counters(services, transport);
    auto task = std::make_unique<ResourceTask>();
    task->kind = ResourceTask::Kind::kCloseBinding;
    task->binding = std::move(transport.binding);
    task->removals = std::move(transport.removals);
    (void)services.resources.submit(std::move(task));
}

}  // namespace fulmar::agent
