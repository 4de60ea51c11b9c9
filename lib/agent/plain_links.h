/// What a driver without sealed links does with their packets, so that both ends can name the reason.
/// threads: the binding's agent.
#pragma once

#include "agent/channel_endpoint.h"
#include "secure/format.h"

namespace fulmar::agent {

/// Answers a question with "no links here". Returns whether the packet says that its source takes only sealed
/// ones.
inline bool on_link_packet(Instant now, const port::RxPacket& packet) {
    using secure::LinkPacket;
    const auto read = LinkPacket::read({packet.bytes, packet.length});
    if (read && read->type == LinkPacket::Type::kQuestion && packet.binding->attachment == nullptr &&
        !packet.binding->local().ip.is_multicast()) {
        LinkPacket::Buffer buffer;
        const auto bytes =
            LinkPacket{.type = LinkPacket::Type::kNoLinks, .number = read->number}.write(buffer);
        const port::TxPacket answer{
            bytes.data(), static_cast<std::uint32_t>(bytes.size()), packet.binding, packet.source};
        (void)Transport::of(*packet.binding).queue->send(now, {&answer, 1});
    }
    return read && read->type == LinkPacket::Type::kLinksOnly;
}

}  // namespace fulmar::agent
