#include <algorithm>
#include <cstring>
#include <rte_ethdev.h>
#include <rte_mbuf.h>
#include <utility>

#include "base/statistic.h"
#include "drivers/packet_dpdk/dpdk_queue.h"
#include "pmd_glue/mbuf_burst.h"

namespace fulmar::drivers {
namespace {

using base::count;

/// Below this a copy costs less than a second segment.
constexpr std::uint32_t kBorrowBytesMin = 256;

/// By its Ethernet address.
bool goes_to_group(const std::byte* frame) {
    return (frame[0] & std::byte{1}) != std::byte{};
}

std::span<const std::byte> payload_of(const port::TxPacket& packet) {
    return {packet.bytes, packet.length};
}

}  // namespace

/// Returns how many the device has taken. Many bursts are one packet, by which a call more would be felt.
[[gnu::always_inline]] inline std::size_t DpdkQueue::burst(std::span<rte_mbuf*> buffers) {
    auto ready = static_cast<std::uint16_t>(buffers.size());
    const pmd_glue::BurstScope scope(guard_);
    if (tx_flags_ != 0) {
        // Some drivers want to look at packets whose sums they complete.
        ready = ::rte_eth_tx_prepare(port_id_, queue_index_, buffers.data(), ready);
    }
    return ::rte_eth_tx_burst(port_id_, queue_index_, buffers.data(), ready);
}

/// Completes a buffer that has its headers at `frame`.
[[gnu::always_inline]] inline void DpdkQueue::add_payload(
    const port::TxPacket& packet, rte_mbuf& buffer, std::byte* frame, pmd_glue::PayloadViews::View view) {
    if (packet.length >= kBorrowBytesMin && view.usable()) {
        pmd_glue::set_length(buffer, static_cast<std::uint32_t>(net::kHeadersLength));
        view.chain_behind(buffer, payload_of(packet));
    } else {
        std::memcpy(frame + net::kHeadersLength, packet.bytes, packet.length);
        pmd_glue::set_length(buffer, static_cast<std::uint32_t>(net::kHeadersLength) + packet.length);
    }
}

/// Sends a packet of the flow whose headers are in the queue's own buffer, without a call of the pool.
[[gnu::always_inline]] inline std::size_t DpdkQueue::send_own(Instant now, const port::TxPacket& packet) {
    rte_mbuf& buffer = *own_flow_.buffer;
    auto* const frame = static_cast<std::byte*>(buffer.buf_addr) + RTE_PKTMBUF_HEADROOM;
    if (stack_.complete_headers(own_flow_.headers, payload_of(packet), frame)) [[likely]] {
        add_payload(packet, buffer, frame, views_.at(0));
        ::rte_mbuf_refcnt_set(&buffer, 2);  // The device drops one reference.
        std::uint16_t taken;
        {
            const pmd_glue::BurstScope scope(guard_);
            taken = ::rte_eth_tx_burst(port_id_, queue_index_, &own_flow_.buffer, 1);
        }
        ::rte_mbuf_refcnt_set(own_flow_.buffer, 1);
        ::rte_pktmbuf_reset(own_flow_.buffer);
        if (taken == 1) [[likely]] {
            count(stats_.tx_packets);
            count(stats_.tx_bytes, packet.length);
            return 1;
        }
    }
    own_flow_.binding = nullptr;
    return send_burst(now, {&packet, 1});
}

[[gnu::noinline]] std::size_t DpdkQueue::send_other_flow(Instant now, const port::TxPacket& packet) {
    rte_mbuf* const buffer = own_flow_.buffer;
    const auto& binding = *static_cast<const DpdkBinding*>(packet.binding);
    // Only a binding that was added is removed before it ends.
    if (buffer == nullptr || is_collecting_ || sends_by_other_ || !link_up_ ||
        binding.index == DpdkBinding::kNoIndex ||
        !stack_.keep_headers(
            binding.source(), packet.destination, own_flow_.headers, rte_pktmbuf_mtod(buffer, std::byte*))) {
        return send_burst(now, {&packet, 1});
    }
    own_flow_.binding = packet.binding;
    own_flow_.ip = packet.destination.ip.to_v4();
    own_flow_.port = packet.destination.port;
    return send_own(now, packet);
}

std::size_t DpdkQueue::send(Instant now, std::span<const port::TxPacket> packets) {
    if (packets.size() != 1 || waiting_count_ != 0) {
        return send_burst(now, packets);
    }
    const port::TxPacket& packet = packets.front();
    if (packet.binding != own_flow_.binding || packet.destination.ip.to_v4() != own_flow_.ip ||
        packet.destination.port != own_flow_.port) [[unlikely]] {
        return send_other_flow(now, packet);
    }
    return send_own(now, packet);
}

[[gnu::noinline]] std::size_t DpdkQueue::send_burst(Instant now, std::span<const port::TxPacket> packets) {
    if (packets.empty()) {
        return 0;
    }
    const auto wanted = std::min(kBurst, packets.size());
    // The device may take nothing, and only one burst can wait here.
    if (built_count_ + wanted > kBurst) {
        transmit_built();
    }
    if (waiting_count_ != 0) [[unlikely]] {
        flush_waiting();
    }
    const auto buffers = std::span(built_).subspan(built_count_, wanted);
    if (waiting_count_ != 0 || !link_up_ || !pmd_glue::take_buffers(pool_, buffers)) {
        count(stats_.tx_rejected, packets.size());
        packets.front().binding->is_unreachable = !link_up_;
        return 0;
    }
    std::size_t ready = 0;
    std::uint64_t bytes = 0;
    for (std::size_t i = 0; i < wanted; ++i) {
        // A buffer that got no packet serves for the next one.
        if (place(now, packets[i], *buffers[ready], views_.at(may_borrow_ ? built_count_ + ready : kBurst))) {
            ++ready;
        }
        bytes += packets[i].length;
    }
    built_count_ += ready;
    if (ready != wanted) {
        pmd_glue::give_back_buffers(pool_, buffers.subspan(ready));
        transmit_built();  // The stack's frames must not take the room in which a rest waits.
        mirror_drops();
        run_stack(now);
    }
    count(stats_.tx_packets, wanted);
    count(stats_.tx_bytes, bytes);
    if (!is_collecting_) {
        transmit_built();
    }
    return wanted;
}

void DpdkQueue::collect(Bytes bytes) {
    is_collecting_ = true;
    may_borrow_ = bytes == Bytes::kStay;
    own_flow_.binding = nullptr;  // So a lone packet needs no check of its own.
}

void DpdkQueue::send_collected() {
    is_collecting_ = false;
    may_borrow_ = true;
    transmit_built();
}

inline void DpdkQueue::transmit_built() {
    if (built_count_ != 0) {
        transmit(std::span(built_).first(std::exchange(built_count_, 0)));
    }
}

/// Writes one packet into a buffer; false if it goes another way or nowhere.
bool DpdkQueue::place(
    Instant now, const port::TxPacket& packet, rte_mbuf& buffer, pmd_glue::PayloadViews::View view) {
    auto* const frame = rte_pktmbuf_mtod(&buffer, std::byte*);
    const auto source = static_cast<const DpdkBinding*>(packet.binding)->source();
    const auto outcome = stack_.build_headers(now, source, packet.destination, payload_of(packet), frame);
    if (outcome == net::TxOutcome::kReady) [[likely]] {
        if (goes_to_group(frame)) {
            reach_members(packet);
        }
        add_payload(packet, buffer, frame, view);
        if (tx_flags_ != 0) {
            buffer.ol_flags = tx_flags_;
            buffer.tx_offload = tx_lengths_;
        }
        vlan_.put_on(buffer);
        return true;
    }
    if (outcome == net::TxOutcome::kUnresolved) {
        const std::uint64_t dropped = stack_.stats().parked_dropped;
        stack_.park(now, source, packet.destination, payload_of(packet));
        packet.binding->unsent += stack_.stats().parked_dropped - dropped;
    } else if (outcome == net::TxOutcome::kLocal) {
        deliver_locally(packet);
    } else {
        ++packet.binding->unsent;
    }
    return false;
}

/// Hands buffers to the device; what it does not take waits here, already built.
void DpdkQueue::transmit(std::span<rte_mbuf*> buffers) {
    const std::size_t taken =
        (waiting_count_ | std::size_t{sends_by_other_}) == 0 ? burst(buffers) : send_aside(buffers);
    if (taken == buffers.size()) [[likely]] {
        return;
    }
    const auto rest = buffers.subspan(taken);
    for (auto* const buffer : rest) {
        // What was borrowed goes back to its owner when we return.
        pmd_glue::PayloadViews::copy_in(*buffer);
    }
    if (waiting_count_ == 0) {
        waiting_first_ = 0;
    }
    const auto room = kBurst - waiting_first_ - waiting_count_;
    const auto kept = std::min(room, rest.size());
    std::copy_n(
        rest.begin(), kept, waiting_.begin() + static_cast<std::ptrdiff_t>(waiting_first_ + waiting_count_));
    waiting_count_ += kept;
    if (kept != rest.size()) {
        pmd_glue::give_back_buffers(pool_, rest.subspan(kept));
    }
}

void DpdkQueue::flush_waiting() {
    const auto waiting = std::span(waiting_).subspan(waiting_first_, waiting_count_);
    FrameCapture::is_repeat = true;
    const std::size_t taken = sends_by_other_ ? give_to_send(waiting) : burst(waiting);
    FrameCapture::is_repeat = false;
    waiting_first_ += taken;
    waiting_count_ -= taken;
}

void DpdkQueue::drop_waiting() {
    if (waiting_count_ != 0) {
        pmd_glue::give_back_buffers(pool_, std::span(waiting_).subspan(waiting_first_, waiting_count_));
        count(stats_.tx_rejected, waiting_count_);
        waiting_count_ = 0;
    }
}

bool DpdkQueue::resolve(Instant now, port::Endpoint remote) {
    const auto outcome = stack_.resolve(now, remote);
    return outcome == net::TxOutcome::kReady || outcome == net::TxOutcome::kLocal;
}

}  // namespace fulmar::drivers
