/// Shows a driver's sealed links in its counters, and passes their log's lines on.
/// threads: the conductor.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "agent/conductor_services.h"
#include "layout/link_counters.h"

namespace fulmar::secure {
class Links;
struct LinkReport;
}  // namespace fulmar::secure

namespace fulmar::agent {

class ReceiveEndpoints;
class SendEndpoints;

class LinkCounters {
  public:
    LinkCounters(ConductorServices& services, const ConductorContext& context, const SendEndpoints& sending,
        const ReceiveEndpoints& receiving);

    void poll(Instant now) {
        if (now >= next_update_ || (links_ != nullptr && has_news())) [[unlikely]] {
            update(now);
        }
    }
    /// A client has added a counter of the type kLinkOwnNotice with this label.
    void on_own_notice(std::string_view notice) { own_notice_ = notice; }

  private:
    struct RefusedAddress {
        observe::Counter counter;
        Instant until;
    };

    [[nodiscard]] bool has_news() const;
    void update(Instant now);
    void show_sealed_peer(Instant now, const port::Endpoint& peer);
    void show(Instant now, const secure::LinkReport& report);
    /// Shows only the addresses that channels name, so a stranger adds none.
    void show_unlinked(Instant now, const std::map<port::Endpoint, std::string>& lines);
    void show_refused_address(Instant now, const std::string& address, const std::string& line);
    void show_refusal(const std::string& line);
    void show_notice(std::string_view notice);
    observe::Counter allocate(std::int32_t type, std::string_view label, std::int64_t registration_id = 0);
    void relabel(const observe::Counter& counter, std::string_view label);

    ConductorServices& services_;
    observe::CountersManager& manager_;
    const SendEndpoints& sending_;
    const ReceiveEndpoints& receiving_;
    secure::Links* const links_;
    const std::function<void(const std::string& line)> on_notice_;
    const std::array<SealedPeerQueue*, 2> sealed_peers_;
    Instant next_update_;
    Instant next_notice_;

    observe::Counter mode_;
    observe::Counter folder_;
    observe::Counter links_up_;
    observe::Counter handshakes_;
    observe::Counter last_refusal_;
    observe::Counter denials_;
    observe::Counter open_handshakes_;
    observe::Counter heard_notice_;
    std::string shown_notice_;
    std::vector<std::int32_t> heard_histories_;  // the ids of its counters
    std::string own_notice_;                     // that the keeper does not have yet
    observe::Counter expiry_;
    observe::Counter peer_expiry_;
    observe::Counter due_;
    observe::Counter peer_due_;
    observe::Counter files_rejected_;
    observe::Counter plain_packets_;
    observe::Counter last_plain_packet_;
    std::int64_t plain_packets_shown_ = 0;
    std::map<std::string, RefusedAddress> refused_addresses_;
    std::array<observe::Counter, layout::kLinkRefusalCount> refusals_;
};

}  // namespace fulmar::agent
