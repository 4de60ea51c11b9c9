/// The channel endpoints that publications send by.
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
#include "agent/send_destinations.h"
#include "agent/sweep.h"

namespace fulmar::agent {

class SendEndpoints {
  public:
    explicit SendEndpoints(ConductorServices& services) : services_(services), destinations_(services) {}

    [[nodiscard]] std::size_t size() const { return endpoints_.size(); }
    [[nodiscard]] const EndpointTable<SendChannelEndpoint>& all() const { return endpoints_; }
    /// Returns the receiver's `host:port`, with the host's name if the channel gives one.
    [[nodiscard]] std::string peer_of(const SendChannelEndpoint& endpoint) const;
    /// What commands added to those of multi-destination publications.
    [[nodiscard]] SendDestinations& destinations() { return destinations_; }

    /// Finds or opens the endpoint of a publication's channel. kWait while it is being closed or opened; then
    /// `endpoint` is set.
    [[nodiscard]] Result<AddStep> ensure(PendingAdd& add, SendChannelEndpoint*& endpoint);

    /// The add is over, done or not.
    void on_add_finished(const PendingAdd& add) { endpoints_.end_opening(add); }

    /// Looks up again the names at whose addresses nobody answers, also of destinations. Call often:
    /// it checks each name once in the interval for that.
    void look_up_silent(Instant now);
    /// False: the task was none of ours.
    bool on_resolved(const ResourceTask& task);

    /// Closes what nobody uses any more. Returns work done.
    int reap(Instant now);

  private:
    [[nodiscard]] Result<AddStep> open_binding_of(PendingAdd& add);
    [[nodiscard]] Result<SendChannelEndpoint*> create(PendingAdd& add);
    [[nodiscard]] Status add_destination_tracker(SendChannelEndpoint& endpoint, const PendingAdd& add);

    /// Of an endpoint with one receiver.
    struct Peer {
        SendChannelEndpoint* endpoint = nullptr;
        NamedAddress address;
    };

    ConductorServices& services_;
    EndpointTable<SendChannelEndpoint> endpoints_;
    std::vector<Peer> peers_;
    Sweep name_checks_;
    SendDestinations destinations_;
};

}  // namespace fulmar::agent
