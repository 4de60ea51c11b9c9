#include "connecting/links.h"

#include "client/link_state.h"
#include "client/shortage_state.h"

namespace fulmar::connecting {

config::ChannelUri to_members(const Client& client, config::ChannelUri channel) {
    if (channel.media() == config::Media::kUdp && !channel.find("peer") && channel.find("ats") != "false" &&
        client::link_mode(client.counters()) != layout::LinkMode::kOff) {
        channel.set("peer", "member");
    }
    return channel;
}

std::string refusal_during(const Client& client, Duration wait) {
    const CountersReader counters = client.counters();
    // The client's heartbeat is the time of day by the clock that the driver uses.
    const auto heartbeat = counters.find(layout::counter_type::kClientHeartbeat, client.client_id());
    const std::int64_t began_ms = heartbeat ? counters.value(*heartbeat) - wait.ns / 1'000'000 : 0;
    if (const std::string line = client::last_link_refusal(counters, began_ms); !line.empty()) {
        return "; the media driver reports: " + line;
    }
    std::string lack = client::own_lack_of_space(counters);
    lack = lack.empty() ? client::peers_lack_of_space(counters) : lack;
    return lack.empty() ? "" : "; " + lack;
}

}  // namespace fulmar::connecting
