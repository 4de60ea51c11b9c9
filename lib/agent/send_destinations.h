/// Destinations that commands give to multi-destination publications, and what their names mean now.
/// threads: the conductor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "agent/channel_endpoint.h"
#include "agent/conductor_services.h"
#include "agent/named_address.h"
#include "agent/pending_add.h"
#include "agent/sweep.h"
#include "config/channel_params.h"

namespace fulmar::agent {

class SendDestinations {
  public:
    explicit SendDestinations(ConductorServices& services) : services_(services) {}

    /// A step of adding one to an endpoint, whose publications send datagrams of up to `mtu` bytes.
    [[nodiscard]] Result<AddStep> add(PendingAdd& add, SendChannelEndpoint& endpoint, std::int32_t mtu);
    /// Removes the one that a channel means; nothing happens if it is gone already. source: Aeron.
    /// errors: kInvalidChannel when the channel can be no destination.
    [[nodiscard]] Status remove(const SendChannelEndpoint& endpoint, std::string_view channel);
    /// The same by the command that added it.
    void remove(const SendChannelEndpoint& endpoint, std::int64_t registration_id);
    /// Its endpoint closes, and takes them along.
    void forget(const SendChannelEndpoint& endpoint);

    /// Nobody answers at a destination: its name is looked up again in the next round of look_up_silent().
    void on_silent(const SilentDestination& silent);
    void look_up_silent(Instant now);
    /// False: the task was none of ours.
    bool on_resolved(const ResourceTask& task);

    /// Closes the bindings of removed ones that the sender has let go. Returns work done.
    int reap(SendChannelEndpoint& endpoint);

  private:
    struct Destination {
        SendChannelEndpoint* endpoint = nullptr;
        std::int64_t registration_id = 0;  ///< of the command
        Transport* transport = nullptr;    ///< null: the endpoint's own port reaches it
        NamedAddress address;
        bool is_silent = false;
    };

    [[nodiscard]] Status check_another(const SendChannelEndpoint& endpoint) const;
    [[nodiscard]] Result<AddStep> open_own_binding(
        PendingAdd& add, const SendChannelEndpoint& endpoint, port::PacketPort& port, std::int32_t mtu);
    [[nodiscard]] Result<Transport*> keep_binding(PendingAdd& add, SendChannelEndpoint& endpoint);
    void remove(std::size_t index);
    void tell_sender(SenderCommand::Kind kind, const Destination& destination);

    ConductorServices& services_;
    std::vector<Destination> destinations_;
    Sweep name_checks_;
};

}  // namespace fulmar::agent
