/// Reads every datagram of a sealed world, and sends copies that are changed, cut, late or misdirected. A
/// copy mostly arrives before its original, which is left alone.
/// threads: one.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "base/prng.h"
#include "tests/sim/sealed/sealed_counts.h"
#include "tests/sim/sim_net.h"

namespace fulmar::sim {

class Meddler {
  public:
    Meddler(std::uint64_t seed, SimNet& net, SealedCounts& counts, bool may_spoil_handshakes);

    /// Returns whether a handshake may fail because of it. TLS gives up at a changed byte.
    [[nodiscard]] bool meddle(
        const port::Endpoint& source, const port::Endpoint& to, std::span<const std::byte> bytes);

  private:
    struct Datagram {
        port::Endpoint source;
        port::Endpoint to;
        std::vector<std::byte> bytes;
    };

    void remember(Datagram datagram);
    [[nodiscard]] SealedCount damage(Datagram& datagram);
    [[nodiscard]] SealedCount misdirect(Datagram& datagram);
    void forge_link_packet(Datagram& datagram);

    base::Prng draws_;
    SimNet& net_;
    SealedCounts& counts_;
    const double share_;  ///< of sealed datagrams
    const bool spoils_handshakes_;
    std::vector<Datagram> remembered_;
};

}  // namespace fulmar::sim
