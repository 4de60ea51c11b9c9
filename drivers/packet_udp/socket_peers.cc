#include "drivers/packet_udp/socket_peers.h"

#include <string_view>

namespace fulmar::drivers {
namespace {

/// It is longer than the three seconds for which the kernel keeps an unresolved neighbour's packets.
constexpr Duration kPeerLife = seconds(10);
constexpr Duration kHopLife = seconds(1);
constexpr Duration kReviewInterval = milliseconds(50);

}  // namespace

std::size_t SocketPeers::Hash::operator()(const port::Endpoint& address) const {
    const auto& bytes = address.ip.bytes;
    return std::hash<std::string_view>()({reinterpret_cast<const char*>(bytes.data()), bytes.size()}) +
           address.port;
}

void SocketPeers::select(Instant now, const port::Endpoint& address) {
    last_address_ = address;
    if (const auto known = peers_.find(address); known != peers_.end()) {
        last_ = &known->second;
        return;
    }
    if (now >= next_expiry_) {
        next_expiry_ = now + kPeerLife;
        std::erase_if(peers_, [now](const auto& entry) { return now - entry.second.used > kPeerLife; });
    }
    if (peers_.size() >= kPeersMax && now >= next_eviction_) {
        std::erase_if(peers_, [](const auto& entry) { return !entry.second.was_sent_to; });
        // A search that frees little must not be repeated for each packet.
        next_eviction_ = peers_.size() > kPeersMax / 2 ? now + kReviewInterval : now;
    }
    further_ = {};
    last_ = peers_.size() < kPeersMax ? &peers_[address] : &further_;
}

std::size_t SocketPeers::find_dead(Instant now, Routing& routing, const port::IpAddress& source) {
    if (now < next_search_) {
        return 0;
    }
    next_search_ = now + Routing::kReadInterval;
    return update(now, routing, source, true);
}

/// A live machine is unresolved for a moment, too. It loses no packet while the socket has room.
std::size_t SocketPeers::update(Instant now, Routing& routing, const port::IpAddress& source, bool is_full) {
    const Routing::Unresolved& unresolved = routing.unresolved(now);
    std::size_t held = 0;
    next_review_ = Instant::never();
    for (auto& [address, peer] : peers_) {
        const bool was_dead = std::exchange(peer.resolution, Resolution::kResolved) != Resolution::kResolved;
        if (unresolved.empty() || now - peer.used > kPeerLife || !(is_full || was_dead)) {
            continue;
        }
        if (now >= peer.hop_until) {
            peer.hop = Routing::next_hop(now < peer.own_until ? peer.own : source, address.ip);
            peer.hop_until = now + kHopLife;
        }
        if (const auto found = unresolved.find(peer.hop); found != unresolved.end()) {
            peer.resolution = found->second;
            // The table may be older than the packets of a peer that was not held back yet.
            peer.charged = was_dead && peer.resolution == Resolution::kFailed ? 0 : peer.charged;
            held += peer.charged;
            next_review_ = now + kReviewInterval;
        }
    }
    return held;
}

void SocketPeers::forget_routes() {
    for (auto& [address, peer] : peers_) {
        peer.is_by_device.reset();
    }
}

void SocketPeers::on_new_socket() {
    for (auto& [address, peer] : peers_) {
        peer.charged = 0;
    }
}

}  // namespace fulmar::drivers
