// Multicast: copies for the other bindings of a group, and what the device and the network are told of
// groups.
//
// All bindings of a group are on one queue: Aeron sends data to one group, which receivers join, and what
// they answer to another, which senders join.
#include <cstring>
#include <rte_mbuf.h>

#include "base/statistic.h"
#include "drivers/packet_dpdk/dpdk_queue.h"
#include "pmd_glue/mbuf_burst.h"

namespace fulmar::drivers {

void DpdkQueue::update_groups() {
    std::vector<net::GroupSource> sources;
    if (!groups_.read(groups_version_, joined_, sources)) {
        return;
    }
    stack_.set_groups(joined_, sources);
    if (speaks_for_port()) {
        for (pmd_glue::Device* const device : devices_) {
            device->set_groups(joined_);
        }
    }
}

/// Nobody polls any more: without a word, switches would send the groups here for minutes.
void DpdkQueue::leave_groups() {
    if (speaks_for_port() && link_up_ &&
        (bond_ != nullptr ? check_bond(link_check_at_) : pollable_ && device_.may_poll(queue_index_))) {
        stack_.set_groups({});
        run_stack(link_check_at_);
    }
}

void DpdkQueue::copy_to_members(std::span<const net::GroupMember> members, std::span<const std::byte> payload,
    const port::Endpoint& source) {
    for (const net::GroupMember& member : members) {
        auto* const buffer = local_count_ == kLocalMax ? nullptr : ::rte_pktmbuf_alloc(pool_);
        if (buffer == nullptr) {
            base::count(stats_.rx_missed);
            continue;
        }
        std::memcpy(rte_pktmbuf_mtod(buffer, std::byte*), payload.data(), payload.size());
        pmd_glue::set_length(*buffer, static_cast<std::uint32_t>(payload.size()));
        local_[(local_head_ + local_count_++) % kLocalMax] = {buffer, source, bindings_[member.binding]};
    }
}

/// The first binding gets the datagram as it lies in its buffer, each other one a copy.
bool DpdkQueue::share(net::Verdict verdict, const std::byte* frame, const net::Datagram& datagram) {
    if (verdict != net::Verdict::kForSeveral) {
        return false;
    }
    copy_to_members(stack_.others(), {frame + datagram.offset, datagram.length}, datagram.source);
    return true;
}

/// A group's datagram of ours goes out, but no wire brings it back to its members here.
void DpdkQueue::reach_members(const port::TxPacket& packet) {
    if (groups_.version() != groups_version_) {
        update_groups();
    }
    const auto members = stack_.members(packet.destination);
    const port::Endpoint source{own_.ip, static_cast<const DpdkBinding*>(packet.binding)->udp_port()};
    copy_to_members(members, {packet.bytes, packet.length}, source);
    if (!members.empty() || to_other_ == nullptr || !stack_.is_joined(packet.destination.ip)) {
        return;
    }
    if (auto* const buffer = ::rte_pktmbuf_alloc(pool_)) {
        std::memcpy(rte_pktmbuf_mtod(buffer, std::byte*), packet.bytes, packet.length);
        pmd_glue::set_length(*buffer, packet.length);
        to_other_->add({buffer, HandedPacket::Kind::kLocal, source.port, packet.destination.port,
            packet.destination.ip.to_v4()});
        hand_over();
    }
}

}  // namespace fulmar::drivers
