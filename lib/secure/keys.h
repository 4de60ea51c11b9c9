/// The keys that one handshake gives to one agent.
/// threads: the keeper makes them, and then they are that agent's alone.
#pragma once

#include <array>
#include <atomic>
#include <compare>
#include <cstdint>
#include <memory>

#include "fulmar/link_peer.h"
#include "fulmar/time.h"
#include "secure/format.h"
#include "secure/replay_window.h"

namespace fulmar::secure {

/// Orders the handshakes of a link. Both ends get the same order, even if two handshakes have crossed.
struct Rank {
    std::uint64_t generation = 0;
    std::uint64_t handshake = 0;

    auto operator<=>(const Rank&) const = default;
};

/// What the keeper and both agents know of a link.
struct LinkFacts {
    LinkFacts(const RunId& id, const LinkPeer* who) : run(id), peer(who) {}

    const RunId run;
    const LinkPeer* const peer;  ///< lives as long as the driver; there is one for each name and role
    /// Agents set it, and the keeper clears it. relaxed: it tells of nothing else.
    std::atomic<bool> is_used{true};
};

struct Keys;

/// One agent's side of a link.
struct Link {
    std::shared_ptr<LinkFacts> facts;
    Keys* sealing = nullptr;  ///< null while the peer may not have any keys yet, and after the link's end
    bool wants_keys = false;
    int keys = 0;
    Instant next_lost_keys;  ///< Before then, a peer is not believed to have lost its keys again.
};

struct Keys {
    struct Outgoing {
        std::unique_ptr<Cipher> cipher;
        std::uint32_t counter = 0;  ///< the next one
        std::uint64_t bytes = 0;
    };
    struct Incoming {
        std::unique_ptr<Cipher> cipher;
        ReplayWindow window;
    };

    std::uint32_t own_number = 0;   ///< in packets that come
    std::uint32_t peer_number = 0;  ///< in packets that go
    Rank rank;
    bool is_confirmed = false;  ///< The peer has them too.
    std::shared_ptr<Link> link;
    /// By the side at the other end.
    std::array<Outgoing, kSides.size()> outgoing;
    std::array<Incoming, kSides.size()> incoming;
};

}  // namespace fulmar::secure
