/// A socket's knowledge of its peers: which of our addresses each one uses, and whose machine is off.
///
/// Packets that wait for ARP count against the send buffer that all peers share. So a peer whose next hop
/// does not answer gets only the one packet that makes the kernel ask again (lib/decisions/0082).
/// threads: the socket's user.
/// bounds: kPeersMax. A full table drops the sources that were never sent to. If there are none, further peers
/// share one entry. Only a new peer allocates.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <unordered_map>

#include "drivers/packet_udp/routing.h"
#include "fulmar/time.h"
#include "port/endpoint.h"

namespace fulmar::drivers {

struct SocketPeer {
    /// After this silence the kernel chooses our address again, since the route may be another one by then.
    static constexpr Duration kOwnAddressLife = seconds(3);
    /// The kernel rounds a packet's memory up to a power of two, and adds at most this.  units: bytes
    static constexpr std::size_t kPacketOverhead = 1024;

    /// Returns whether a packet may go to the kernel, and notes it if so. A raw one always may.
    [[nodiscard]] bool admit(std::size_t length, bool is_raw = false) {
        if (resolution == Resolution::kAsking && !is_raw) {
            return false;
        }
        resolution = resolution == Resolution::kFailed ? Resolution::kAsking : resolution;
        was_sent_to = true;
        charged += 2 * length + kPacketOverhead;
        return true;
    }

    Instant used;
    port::IpAddress own;  ///< the address that it sent to, if the socket has the any-address
    Instant own_until;
    Resolution resolution = Resolution::kResolved;
    bool was_sent_to = false;
    std::size_t charged = 0;           ///< the most that its packets can hold of the send buffer
    std::optional<bool> is_by_device;  ///< of its route, once that is known
    NextHop hop;
    Instant hop_until;
    Instant failing_since;  ///< the first of a series of refused packets
    Instant failing_until;  ///< The series ends here, unless another packet is refused.
};

class SocketPeers {
  public:
    static constexpr std::size_t kPeersMax = 16'384;

    /// The reference is valid until the next call.
    [[nodiscard]] SocketPeer& at(Instant now, const port::Endpoint& address) {
        if (last_ == nullptr || address != last_address_) {
            select(now, address);
        }
        last_->used = now;
        return *last_;
    }

    /// The socket at `source` is full. Finds the peers that are off, and returns how many bytes of the send
    /// buffer they may hold. Returns 0 if the last search was a moment ago.
    [[nodiscard]] std::size_t find_dead(Instant now, Routing& routing, const port::IpAddress& source);
    /// Finds out whether those peers are back, if that is due.
    void review_dead(Instant now, Routing& routing, const port::IpAddress& source) {
        if (now >= next_review_) [[unlikely]] {
            (void)update(now, routing, source, false);
        }
    }
    void on_new_socket();
    void forget_routes();

  private:
    struct Hash {
        std::size_t operator()(const port::Endpoint& address) const;
    };
    void select(Instant now, const port::Endpoint& address);
    std::size_t update(Instant now, Routing& routing, const port::IpAddress& source, bool is_full);

    SocketPeer* last_ = nullptr;
    port::Endpoint last_address_;
    Instant next_review_ = Instant::never();
    Instant next_search_;
    Instant next_expiry_;
    Instant next_eviction_;
    std::unordered_map<port::Endpoint, SocketPeer, Hash> peers_;
    SocketPeer further_;
};

}  // namespace fulmar::drivers
