/// What a driver without sealed links does with their packets, so that both ends can name the reason.
/// threads: the binding's agent.
#pragma once

#include "agent/agent_commands.h"
#include "agent/channel_endpoint.h"
#include "secure/format.h"

namespace fulmar::agent {

/// Takes a packet that is no frame. It answers a question, and tells the conductor of a peer that wants
/// links. Returns whether it was a link packet.
[[gnu::noinline]] inline bool on_link_packet(
    Instant now, const port::RxPacket& packet, SealedPeerQueue* peers) {
    using secure::LinkPacket;
    const auto read = LinkPacket::read({packet.bytes, packet.length});
    if (!read || peers == nullptr || packet.binding->local().ip.is_multicast()) {
        return read.has_value();
    }
    if (read->type == LinkPacket::Type::kQuestion) {
        LinkPacket::Buffer buffer;
        const auto bytes =
            LinkPacket{.type = LinkPacket::Type::kNoLinks, .number = read->number}.write(buffer);
        const port::TxPacket answer{
            bytes.data(), static_cast<std::uint32_t>(bytes.size()), packet.binding, packet.source};
        (void)Transport::of(*packet.binding).queue->send(now, {&answer, 1});
    }
    if (read->type == LinkPacket::Type::kQuestion || read->type == LinkPacket::Type::kLinksOnly) {
        (void)peers->try_push(packet.source);
    }
    return true;
}

}  // namespace fulmar::agent
