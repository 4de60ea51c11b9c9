/// What has reached the drivers' ports, and what their raw publications still have to send.
/// threads: one.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <span>
#include <unordered_map>
#include <utility>
#include <vector>

#include "tests/sim/raw/raw_world.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/verdict.h"

namespace fulmar::sim::raw {

using Bytes = std::vector<std::byte>;

/// The first hosts have drivers. The others send feeds.
inline constexpr int kDrivers = 2;
inline constexpr int kHosts = 4;
inline constexpr std::uint16_t kAeronPort = 9000;

/// What all parts of a world share.
struct Stage {
    explicit Stage(bool verbose) : verdict(time, verbose) {}
    void count(Seen what, std::uint64_t times = 1) { counts.values[static_cast<std::size_t>(what)] += times; }

    WorldTime time;
    Verdict verdict;
    Trace trace;
    Counts counts;
    /// Nobody adds, closes or offers anything raw, and each reader reads as fast as it can.
    bool is_quiet = true;
};

struct Datagram {
    port::Endpoint source;
    Bytes bytes;
    std::size_t waiting = 0;  ///< copies that the port has not handed to the driver
    bool is_dropped = false;  ///< It has found the port's queue full.
    Instant first_handed = Instant::never();
    Instant last_handed{};
    bool has_found_ring_full = false;  ///< A reader has had a gap for it.
};
using Datagrams = std::deque<Datagram>;

class Wire final : public PacketObserver {
  public:
    struct Offered {
        port::Endpoint to;
        Bytes bytes;
    };

    explicit Wire(Stage& stage) : stage_(stage) {}

    /// Returns all that has reached this address on this host, in order, also while nobody listened.
    [[nodiscard]] Datagrams& reached(int host, const port::Endpoint& to) { return reached_[{host, to}]; }
    /// Returns the messages that must leave from this address, in order. Nothing else may.
    [[nodiscard]] std::deque<Offered>& unsent(const port::Endpoint& source) { return unsent_[source]; }
    [[nodiscard]] bool has_sent_all() const;

    void on_sent(int host, const port::Endpoint& source, const port::Endpoint& to,
        std::span<const std::byte> bytes) override;
    void on_arrived(int host, port::PacketQueue& queue, std::span<const std::byte> bytes) override;
    void on_reached(const Arrival& arrival) override;
    void on_handed(int host, std::uint64_t id) override;

    std::function<void(int host, port::PacketQueue&)> wake;
    /// It is called while a driver takes a burst from its port.
    std::function<void(int host)> during_burst;

  private:
    Stage& stage_;
    std::map<std::pair<int, port::Endpoint>, Datagrams> reached_;
    std::unordered_map<std::uint64_t, Datagram*> waiting_;
    std::map<port::Endpoint, std::deque<Offered>> unsent_;
};

}  // namespace fulmar::sim::raw
