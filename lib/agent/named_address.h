/// An address that a channel gives by a host's name. Once nobody answers there, the name is looked up again:
/// whoever it belongs to may have come back elsewhere. So is a name that nobody knows yet. While somebody
/// answers, the name is checked at a slower pace, because its address may have passed to another host.
/// threads: the conductor.
#pragma once

#include <cstdint>
#include <string_view>

#include "agent/channel_endpoint.h"
#include "agent/conductor_services.h"
#include "agent/resource.h"
#include "config/channel_params.h"
#include "port/endpoint.h"
#include "port/packet_port.h"

namespace fulmar::agent {

class NamedAddress {
  public:
    /// So long nothing is heard before the name is looked up again, and again after a look-up in vain.
    /// source: Aeron.
    static constexpr Duration kSilence = seconds(5);
    static constexpr Duration kCheckInterval = seconds(10);

    NamedAddress() = default;
    /// `address` is what the name means now, `port` what reaches it. A name that nobody knows has an address
    /// without a host, like 0.0.0.0.
    NamedAddress(config::HostPort name, const port::Endpoint& address, const port::PacketPort* port)
        : name_(std::move(name)),
          address_(address),
          port_(port),
          check_at_(may_move() ? Instant{} : Instant::never()) {}

    [[nodiscard]] const config::HostPort& name() const { return name_; }
    [[nodiscard]] const port::Endpoint& address() const { return address_; }
    /// A literal address never means another one.
    [[nodiscard]] bool may_move() const { return !port::parse_ip(name_.host); }
    [[nodiscard]] bool is_unknown() const { return address_.ip.is_any() && may_move(); }

    /// Nothing happens while it is being looked up.
    void look_up(ConductorServices& services);
    /// The same if nothing was heard for long; `heard` is the last time. Otherwise it is check_if_due().
    void look_up_if_silent(ConductorServices& services, Instant now, Instant heard);
    /// A check keeps the address while it is among the name's answers, and while the name has none.
    void check_if_due(ConductorServices& services, Instant now) {
        if (now >= check_at_) {
            check(services, now);
        }
    }
    [[nodiscard]] bool awaits(const ResourceTask& task) const { return task_id_ == task.id; }
    /// True when the name means another address, which its port reaches. Errors say which `key` of the
    /// channel gives the name.
    [[nodiscard]] bool take_answer(
        ConductorServices& services, const ResourceTask& task, std::string_view key);

  private:
    void check(ConductorServices& services, Instant now);

    config::HostPort name_;
    port::Endpoint address_;
    const port::PacketPort* port_ = nullptr;
    std::uint64_t task_id_ = 0;            ///< 0: it is not being looked up
    Instant silent_since_;                 ///< at the latest; 0: not watched yet
    Instant check_at_ = Instant::never();  ///< 0: not watched yet
    bool is_check_ = false;                ///< The look-up is of an address that answers.
};

/// A peer's name means another address: channels that give the name from here on share the endpoint.
void move_endpoint(
    ChannelEndpoint& endpoint, port::Endpoint ChannelIdentity::*peer, const port::Endpoint& to);

}  // namespace fulmar::agent
