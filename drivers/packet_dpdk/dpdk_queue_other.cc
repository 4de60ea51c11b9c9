// The two queues of a port hand packets to each other, and send for each other.
#include <algorithm>
#include <rte_mbuf.h>

#include "base/statistic.h"
#include "drivers/packet_dpdk/dpdk_queue.h"
#include "pmd_glue/mbuf_burst.h"
#include "wire/ethernet.h"

namespace fulmar::drivers {
namespace {

using base::count;

std::span<const std::byte> frame_of(const rte_mbuf& buffer) {
    return {rte_pktmbuf_mtod(&buffer, const std::byte*), buffer.data_len};
}

}  // namespace

/// Delivers what does not come from our device, and sends what waits for it.
std::size_t DpdkQueue::take_aside(Instant now, std::span<port::RxPacket> out) {
    if (waiting_count_ != 0) {
        flush_waiting();
    }
    std::size_t delivered = local_count_ != 0 ? take_local(out) : 0;
    if (from_other_ != nullptr) {
        send_for_other();
        delivered += take_handed(now, out.subspan(delivered));
    }
    return delivered;
}

/// Takes what concerns the other queue into the burst that hand_over() gives it.
bool DpdkQueue::is_for_other(net::Verdict verdict, rte_mbuf& buffer) {
    if (to_other_ == nullptr) {
        return false;
    }
    if (verdict == net::Verdict::kElsewhere) {
        to_other_->add({&buffer, HandedPacket::Kind::kFrame});
        return true;
    }
    const bool is_arp =
        verdict == net::Verdict::kConsumed &&
        wire::load_be16(frame_of(buffer).data() + wire::kEtherTypeOffset) == wire::kEtherTypeArp;
    if (is_arp) {
        to_other_->add({&buffer, HandedPacket::Kind::kNeighbour});
    }
    return is_arp;
}

void DpdkQueue::hand_over() {
    if (to_other_ == nullptr) {
        return;
    }
    for (const HandedPacket& refused : to_other_->give()) {
        ::rte_pktmbuf_free(refused.buffer);
    }
}

std::size_t DpdkQueue::take_handed(Instant now, std::span<port::RxPacket> out) {
    // Half of the room is for our own device, if we have one.
    const auto room = std::min(kBurst, pollable_ || polled_links_ != 0 ? (out.size() + 1) / 2 : out.size());
    const auto taken = from_other_->take(std::span(handed_).first(room));
    std::size_t delivered = 0;
    for (std::size_t i = 0; i < taken; ++i) {
        if (take_one(now, handed_[i], out[delivered])) {
            ++delivered;
        } else {
            ::rte_pktmbuf_free(handed_[i].buffer);
        }
    }
    if (delivered != taken) {
        mirror_drops();
    }
    return delivered;
}

/// True if it went into `out`; else the buffer is done with.
bool DpdkQueue::take_one(Instant now, const HandedPacket& handed, port::RxPacket& out) {
    rte_mbuf& buffer = *handed.buffer;
    if (handed.kind == HandedPacket::Kind::kLacp) {
        bond_->logic.hear(now, handed.source_port, frame_of(buffer));
        return false;
    }
    if (handed.kind == HandedPacket::Kind::kNeighbour) {
        stack_.overhear(now, frame_of(buffer));
        return false;
    }
    if (handed.kind == HandedPacket::Kind::kLocal && handed.destination_group != 0) {
        const port::Endpoint group{
            port::IpAddress::from_v4(handed.destination_group), handed.destination_port};
        copy_to_members(stack_.members(group), frame_of(buffer), {own_.ip, handed.source_port});
        return false;
    }
    if (handed.kind == HandedPacket::Kind::kLocal) {
        auto* const binding = find_binding(handed.destination_port);
        if (binding == nullptr) {
            stack_.count_unbound();
            return false;
        }
        deliver_local({&buffer, {own_.ip, handed.source_port}, binding}, out);
        return true;
    }
    net::Datagram datagram;
    const auto verdict = stack_.classify(now, frame_of(buffer), hints_of(buffer), datagram);
    if (verdict != net::Verdict::kDatagram && !share(verdict, frame_of(buffer).data(), datagram)) {
        if (verdict == net::Verdict::kElsewhere) {
            stack_.count_unbound();
        }
        return false;
    }
    deliver(buffer, rte_pktmbuf_mtod(&buffer, std::byte*), datagram, out);
    count(stats_.rx_packets);
    count(stats_.rx_bytes, datagram.length);
    return true;
}

/// Gives frames that our device cannot take now to the other queue. Returns how many it took.
std::size_t DpdkQueue::send_aside(std::span<rte_mbuf*> buffers) {
    if (waiting_count_ == 0) {
        return give_to_send(buffers);
    }
    // They will count as repeats when the device is first offered them.
    for (const rte_mbuf* buffer :
        buffers.first(capture_ != nullptr && !sends_by_other_ ? buffers.size() : 0)) {
        capture_->add(*buffer);
    }
    return 0;
}

std::size_t DpdkQueue::give_to_send(std::span<rte_mbuf*> buffers) {
    for (auto* const buffer : buffers) {
        // A borrowed payload is copied, since its owner may reuse it before the other queue sends the frame.
        pmd_glue::PayloadViews::copy_in(*buffer);
    }
    return to_other_->give_to_send(buffers);
}

/// Only while our device takes them: the rest waits in the ring, and then with the other queue.
void DpdkQueue::send_for_other() {
    constexpr int kBurstsMax = 4;
    std::array<rte_mbuf*, kBurst> buffers;
    for (int i = 0; i < kBurstsMax && waiting_count_ == 0; ++i) {
        const auto taken = std::span(buffers).first(from_other_->take_to_send(buffers));
        if (taken.empty()) {
            return;
        }
        if (link_up_ && !sends_by_other_) {
            transmit(taken);
        } else {
            pmd_glue::give_back_buffers(pool_, taken);
        }
    }
}

/// Nobody polls any more.
void DpdkQueue::free_handed() {
    if (from_other_ == nullptr) {
        return;
    }
    while (from_other_->take(std::span(handed_).first(1)) != 0) {
        ::rte_pktmbuf_free(handed_.front().buffer);
    }
    for (rte_mbuf* buffer = nullptr; from_other_->take_to_send({&buffer, 1}) != 0;) {
        ::rte_pktmbuf_free(buffer);
    }
}

}  // namespace fulmar::drivers
