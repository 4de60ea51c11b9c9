/// The channel endpoints that subscriptions receive by, and the receive destinations that commands give them.
/// threads: the conductor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "agent/channel_endpoint.h"
#include "agent/conductor_services.h"
#include "agent/endpoint_table.h"
#include "agent/named_address.h"
#include "agent/pending_add.h"
#include "agent/sign.h"
#include "agent/sweep.h"
#include "config/channel_params.h"
#include "layout/raw_counters.h"

namespace fulmar::agent {

class ReceiveEndpoints {
  public:
    /// The receiver's `requests` for images may name an endpoint or a transport that it has let go.
    ReceiveEndpoints(
        ConductorServices& services, const ImageRequestQueue& requests, std::int64_t first_receiver_id)
        : services_(services), requests_(requests), next_receiver_id_(first_receiver_id) {}

    [[nodiscard]] std::size_t size() const { return endpoints_.size(); }
    [[nodiscard]] const EndpointTable<ReceiveChannelEndpoint>& all() const { return endpoints_; }

    /// Finds or opens the endpoint of a subscription or a raw publication. kWait while it is being closed or
    /// opened; then `endpoint` is set.
    [[nodiscard]] Result<AddStep> ensure(PendingAdd& add, ReceiveChannelEndpoint*& endpoint);

    /// A step of adding a destination on the network.
    [[nodiscard]] Result<AddStep> add_destination(PendingAdd& add, ReceiveChannelEndpoint& endpoint);
    /// Removes the one that a channel means. The command is answered when the address may be bound again, or
    /// at once if there is no such destination. source: Aeron.
    void remove_destination(
        ReceiveChannelEndpoint& endpoint, const config::ChannelParams& params, std::int64_t command);
    /// The same by the command that added it.
    void remove_destination(
        ReceiveChannelEndpoint& endpoint, std::int64_t registration_id, std::int64_t command);

    /// The add is over, done or not.
    void on_add_finished(const PendingAdd& add) { endpoints_.end_opening(add); }

    /// Looks up again the names of control addresses by which nothing is heard. Call often: it checks each
    /// name once in the interval for that.
    void look_up_silent(Instant now);
    /// False: the task was none of ours.
    bool on_resolved(const ResourceTask& task);

    /// Closes what nobody uses any more. Returns work done.
    int reap(Instant now);
    /// All subscriptions are gone at once; what images hold is counted anew by whoever has them.
    void drop_references();

  private:
    [[nodiscard]] Result<ReceiveChannelEndpoint*> find(const PendingAdd& add) const;
    void show_foreign(Instant now, const ReceiveChannelEndpoint& endpoint);
    [[nodiscard]] Result<AddStep> open_binding_of(PendingAdd& add, std::int32_t sndbuf, std::int32_t rcvbuf);
    void start(ReceiveTransport& transport, PendingAdd& add);
    void remove_destination(ReceiveTransport* transport, std::int64_t command);
    int reap_destinations(ReceiveChannelEndpoint& endpoint);

    /// Whoever sends behind a transport's control address.
    struct Peer {
        ReceiveTransport* transport = nullptr;
        NamedAddress control;
    };
    void forget_peer(const Transport& transport);

    ConductorServices& services_;
    const ImageRequestQueue& requests_;
    std::vector<Peer> peers_;
    Sweep name_checks_;
    EndpointTable<ReceiveChannelEndpoint> endpoints_;
    std::int64_t next_receiver_id_;
    Sign foreign_{
        layout::counter_type::kForeignPort, "UDP port that gets only foreign datagrams", seconds(10)};
};

}  // namespace fulmar::agent
