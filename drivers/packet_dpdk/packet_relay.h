/// Packets that one queue of a port hands to the other: received ones whose binding the other has, and built
/// ones that go out by the other's device. Neither side copies, locks, allocates or waits; a full ring takes
/// no more, and what does not fit stays with the giver.
///
/// threads: one queue's thread gives, the other's takes; counts may be read by any.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>

#include "base/statistic.h"
#include "port/packet_port.h"
#include "ring/slot_ring.h"

struct rte_mbuf;

namespace fulmar::drivers {

struct HandedPacket {
    enum class Kind : std::uint8_t {
        kFrame,      ///< as received, for a UDP port that the giver does not have
        kNeighbour,  ///< ARP that the giver has answered
        kLocal,      ///< a payload alone, from a binding of one queue to one of the other
        kLacp,       ///< a frame of a bond's link, whose number is in source_port
    };
    rte_mbuf* buffer = nullptr;
    Kind kind = Kind::kFrame;
    std::uint16_t source_port = 0;  ///< of kLocal, as the next one
    std::uint16_t destination_port = 0;
    std::uint32_t destination_group = 0;  ///< 0: the port's own address
};

class PacketRelay {
  public:
    static constexpr std::size_t kCapacity = 512;  ///< packets of each sort
    static constexpr std::size_t kBurst = port::kBurstMax;

    // The giver's side.

    /// Puts a packet into the burst that give() hands over. There is room for kBurst.
    void add(const HandedPacket& packet) { burst_[burst_count_++] = packet; }
    /// Hands the burst over. Returns what found no room: the caller frees it.
    [[nodiscard]] std::span<const HandedPacket> give() {
        const std::size_t taken = received_.push_burst({burst_.data(), burst_count_});
        const std::span<const HandedPacket> rest(burst_.data() + taken, burst_count_ - taken);
        burst_count_ = 0;
        base::count(handed_, taken);
        base::count(dropped_, rest.size());
        return rest;
    }
    /// Hands over frames for the wire, from the front; returns how many were taken.
    std::size_t give_to_send(std::span<rte_mbuf* const> frames) {
        const std::size_t taken = to_send_.push_burst(frames);
        base::count(handed_, taken);
        return taken;
    }
    /// Says whether the giver's own device has a link, by which the taker could send.
    void tell_link(bool up) { link_up_.store(up, std::memory_order_relaxed); }  // relaxed: a flag alone
    /// Says that the giver has claimed the port's address.
    void tell_claim() { has_claimed_.store(true, std::memory_order_relaxed); }  // relaxed: a flag alone

    // The taker's side.

    [[nodiscard]] bool has_claimed() const {
        return has_claimed_.load(std::memory_order_relaxed);  // relaxed: a flag alone
    }
    /// A cheap hint for an idle poll. Its loads are relaxed, and a take then acquires the packets.
    [[nodiscard]] bool has_packets() const { return (received_.depth() | to_send_.depth()) != 0; }
    std::size_t take(std::span<HandedPacket> out) { return received_.pop_burst(out); }
    std::size_t take_to_send(std::span<rte_mbuf*> out) { return to_send_.pop_burst(out); }
    [[nodiscard]] bool link_up() const {
        return link_up_.load(std::memory_order_relaxed);
    }  // relaxed: as above

    // Any thread.

    [[nodiscard]] std::uint64_t handed() const { return base::read_count(handed_); }
    [[nodiscard]] std::uint64_t dropped() const { return base::read_count(dropped_); }

  private:
    // The rings order what they carry; nothing else is shared but statistics and flags.
    ring::SpscSlotRing<HandedPacket> received_{kCapacity};
    ring::SpscSlotRing<rte_mbuf*> to_send_{kCapacity};
    std::array<HandedPacket, kBurst> burst_{};
    std::size_t burst_count_ = 0;
    std::uint64_t handed_ = 0;
    std::uint64_t dropped_ = 0;
    std::atomic<bool> link_up_{false};
    std::atomic<bool> has_claimed_{false};
};

}  // namespace fulmar::drivers
