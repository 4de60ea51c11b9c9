#include "drivers/packet_dpdk/dpdk_queue.h"

#include <algorithm>
#include <cstring>
#include <rte_ethdev.h>
#include <rte_mbuf.h>
#include <rte_prefetch.h>

#include "base/assert.h"
#include "base/statistic.h"
#include "drivers/packet_dpdk/address_hold.h"
#include "pmd_glue/eal.h"
#include "pmd_glue/mbuf_burst.h"

namespace fulmar::drivers {
namespace {

using base::count;

}  // namespace

DpdkQueue::DpdkQueue(const DpdkQueueParts& parts, const net::IpStackOptions& stack)
    : device_(*parts.device),
      to_other_(parts.to_other),
      from_other_(parts.from_other),
      guard_(device_.guard(parts.index)),
      pool_(device_.pool(parts.index)),
      port_id_(device_.port_id()),
      queue_index_(parts.index),
      has_pair_(parts.has_pair),
      rx_checked_by_device_(device_.info().rx_checksum_offload && stack.rx_verify),
      vlan_(parts.vlan),
      own_{port::IpAddress::from_v4(stack.ip), 0},
      stack_(stack),
      bindings_(kBindingsMax, nullptr),
      groups_(*parts.groups),
      bond_(parts.bond),
      devices_(bond_ != nullptr ? bond_->links : std::vector{parts.device}) {
    if (stack.tx_checksum == net::TxChecksum::kPartial) {
        rte_mbuf lengths{};
        lengths.l2_len = vlan_.ethernet_length() & 0x7F;
        lengths.l3_len = wire::kIpv4HeaderLength;
        tx_lengths_ = lengths.tx_offload;
        tx_flags_ = RTE_MBUF_F_TX_IPV4 | RTE_MBUF_F_TX_UDP_CKSUM;
    }
}

DpdkQueue::~DpdkQueue() {
    leave_groups();
    drop_waiting();
    for (; local_count_ != 0; --local_count_) {
        ::rte_pktmbuf_free(local_[local_head_].buffer);
        local_head_ = (local_head_ + 1) % kLocalMax;
    }
    free_handed();
    ::rte_pktmbuf_free(own_flow_.buffer);
}

void DpdkQueue::add(port::Binding& binding) {
    auto& ours = static_cast<DpdkBinding&>(binding);
    const auto free = std::find(bindings_.begin(), bindings_.end(), nullptr);
    FULMAR_ASSERT(free != bindings_.end(), "DpdkPort::open bounds the bindings");
    FULMAR_ASSERT(ours.index == DpdkBinding::kNoIndex, "a binding is added once");
    *free = &binding;
    ours.index = static_cast<std::uint16_t>(free - bindings_.begin());
    if (ours.is_in_group()) {
        stack_.bind_group(ours.local().ip.to_v4(), ours.udp_port(), ours.index);
    } else {
        stack_.bind(ours.udp_port(), ours.index);
    }
}

void DpdkQueue::remove(port::Binding& binding) {
    auto& ours = static_cast<DpdkBinding&>(binding);
    own_flow_.binding = nullptr;
    if (ours.index == DpdkBinding::kNoIndex) {
        return;
    }
    if (ours.is_in_group()) {
        stack_.unbind_group(ours.index);
    } else {
        stack_.unbind(ours.udp_port());
    }
    bindings_[ours.index] = nullptr;
    ours.index = DpdkBinding::kNoIndex;
    for (auto& local : local_) {
        local.binding = local.binding == &binding ? nullptr : local.binding;
    }
}

/// Buffer caches belong to threads the device library knows.
void DpdkQueue::attach_thread() {
    pmd_glue::adopt_data_thread();
    if (device_.info().copies_on_transmit) {
        views_.take_from(pool_);
        if (vlan_.is_none() && tx_flags_ == 0) {
            own_flow_.buffer = ::rte_pktmbuf_alloc(pool_);
        }
    }
    thread_attached_ = true;
}

/// Returns whether the queue can send by its device.
bool DpdkQueue::check_device(Instant now) {
    const bool may_poll = has_pair_ && device_.may_poll(queue_index_);
    const bool is_up = may_poll && device_.retry(now);
    pollable_ = may_poll && device_.started();
    if (pollable_ && device_.needs_bursts()) {
        rte_mbuf* none = nullptr;
        (void)::rte_eth_tx_burst(port_id_, queue_index_, &none, 0);
    }
    if (const wire::MacAddress mac{device_.mac()}; device_.resets() != 0 && mac != stack_.options().mac) {
        stack_.set_mac(mac);
    }
    return is_up;
}

void DpdkQueue::check_link(Instant now) {
    link_check_at_ = now + kLinkCheck;
    const bool own_up = bond_ != nullptr ? check_bond(now) : check_device(now);
    bool by_other = false;
    if (to_other_ != nullptr) {
        to_other_->tell_link(own_up);
        // Fast free returns all buffers of a queue pair to one pool, and each pair has its own. Two pairs of
        // a device share its link, so the other queue has just not seen it fall yet.
        const bool keeps_to_own_pool = has_pair_ && (device_.info().fast_free || bond_ != nullptr);
        by_other = !own_up && !keeps_to_own_pool && from_other_->link_up();
    }
    const bool up = own_up || by_other;
    if (up && !link_up_) {
        stack_.announce();
    }
    if (up) {
        // Only the receiver reads the answers to probes in time, so the sender follows it.
        stack_.tend_address(now, speaks_for_port() ? may_announce_addresses() : from_other_->has_claimed());
        if (to_other_ != nullptr && stack_.has_claimed_address()) {
            to_other_->tell_claim();
        }
    } else {
        base::count(outages_, link_up_ ? 1 : 0);
        drop_waiting();
    }
    link_up_ = up;
    own_flow_.binding = nullptr;
    sends_by_other_ = by_other;
    for (std::size_t link = 0; speaks_for_port() && link < devices_.size(); ++link) {
        if (auto* const frames = devices_[link]->kernel_frames()) {
            hear_kernel(now, link, *frames);
        }
    }
}

/// ARP, IGMP and LACP, which a device that is shared with the kernel does not give to the port.
void DpdkQueue::hear_kernel(Instant now, std::size_t link, pmd_glue::KernelFrames& frames) {
    pmd_glue::KernelFrame frame;
    for (std::size_t taken = 0; taken < kBurst && frames.take(frame); ++taken) {
        if (bond_ == nullptr &&
            wire::load_be16(&frame.bytes[wire::kEtherTypeOffset]) == wire::kEtherTypeSlow) {
            continue;  // for a bond of the kernel
        }
        auto* const buffer = ::rte_pktmbuf_alloc(pool_);
        if (buffer == nullptr) {
            break;
        }
        auto* const bytes = rte_pktmbuf_mtod(buffer, std::byte*);
        std::memcpy(bytes, frame.bytes.data(), frame.length);
        pmd_glue::set_length(*buffer, frame.length);
        if (capture_ != nullptr) {
            capture_->add(*buffer);
        }
        if (bond_ != nullptr && take_for_bond(now, link, *buffer)) {
            continue;
        }
        net::Datagram none;
        if (!is_for_other(stack_.classify(now, {bytes, frame.length}, {}, none), *buffer)) {
            ::rte_pktmbuf_free(buffer);
        }
    }
    hand_over();
}

/// False: the buffer has to be classified.
[[gnu::always_inline]] inline bool DpdkQueue::take_predicted(
    Instant now, rte_mbuf& buffer, port::RxPacket& out) {
    auto* const frame = rte_pktmbuf_mtod(&buffer, std::byte*);
    const auto hints = [&] { return hints_of(buffer); };
    std::uint16_t binding = 0;
    if (!vlan_.is_absent_from(buffer) ||
        !stack_.is_predicted(now, {frame, buffer.data_len}, hints, out, binding)) [[unlikely]] {
        return false;
    }
    out.bytes = frame + net::kHeadersLength;
    out.binding = bindings_[binding];
    out.handle = &buffer;
    count(stats_.rx_packets);
    count(stats_.rx_bytes, out.length);
    return true;
}

[[gnu::always_inline]] inline std::size_t DpdkQueue::poll_device(Instant now, std::span<port::RxPacket> out) {
    std::array<rte_mbuf*, kBurst> buffers;
    std::size_t received;
    {
        const pmd_glue::BurstScope scope(guard_);
        received = ::rte_eth_rx_burst(
            port_id_, queue_index_, buffers.data(), static_cast<std::uint16_t>(std::min(kBurst, out.size())));
    }
    if (received != 0) {
        // A flow is predicted for a short time only, so the stack's timers never wait long.
        if (received == 1 && take_predicted(now, *buffers[0], out[0])) {
            return 1;
        }
        received = take_burst(now, std::span(buffers).first(received), out.data());
    }
    if (stack_.is_due(now)) [[unlikely]] {
        run_stack(now);
    }
    return received;
}

std::size_t DpdkQueue::receive(Instant now, std::span<port::RxPacket> out) {
    if (now >= link_check_at_ || groups_.version() != groups_version_ ||
        (waiting_count_ | local_count_) != 0 || from_other_ != nullptr || !pollable_ || out.size() < kBurst)
        [[unlikely]] {
        return receive_with_chores(now, out);
    }
    return poll_device(now, out.first(kBurst));
}

[[gnu::noinline]] std::size_t DpdkQueue::receive_with_chores(Instant now, std::span<port::RxPacket> out) {
    if (now >= link_check_at_) [[unlikely]] {
        if (!thread_attached_) {
            attach_thread();
        }
        check_link(now);
    }
    if (groups_.version() != groups_version_) [[unlikely]] {
        update_groups();
    }
    std::size_t delivered = 0;
    const bool is_handed_any = from_other_ != nullptr && from_other_->has_packets();
    if ((waiting_count_ | local_count_) != 0 || is_handed_any) [[unlikely]] {
        delivered = take_aside(now, out);
        out = out.subspan(delivered);
    }
    if (!pollable_) [[unlikely]] {
        if (polled_links_ != 0) {
            return delivered + poll_links(now, out);
        }
        if (sends_by_other_) {
            run_stack(now);
        }
        return delivered;
    }
    return delivered + poll_device(now, out);
}

std::size_t DpdkQueue::take_burst(Instant now, std::span<rte_mbuf*> buffers, port::RxPacket* out) {
    std::size_t delivered = 0;
    std::size_t finished = 0;
    ::rte_prefetch0(rte_pktmbuf_mtod(buffers[0], const void*));
    for (std::size_t i = 0; i < buffers.size(); ++i) {
        auto* const buffer = buffers[i];
        if (i + 1 < buffers.size()) {
            ::rte_prefetch0(rte_pktmbuf_mtod(buffers[i + 1], const void*));
        }
        if (take_predicted(now, *buffer, out[delivered])) [[likely]] {
            ++delivered;
            continue;
        }
        if (buffer->nb_segs != 1) [[unlikely]] {
            // Some drivers use less of a buffer than it has. What does not fit into one is longer than any
            // frame we agreed to, and its first piece fails the length checks.
            (void)::rte_pktmbuf_linearize(buffer);
        }
        if (!vlan_.take_off(*buffer)) [[unlikely]] {
            stack_.count_other_vlan();
            buffers[finished++] = buffer;
            continue;
        }
        auto* const frame = rte_pktmbuf_mtod(buffer, std::byte*);
        net::Datagram datagram;
        const auto verdict = stack_.classify(now, {frame, buffer->data_len}, hints_of(*buffer), datagram);
        if (verdict != net::Verdict::kDatagram && !share(verdict, frame, datagram)) {
            if (!is_for_other(verdict, *buffer)) {
                buffers[finished++] = buffer;
            }
            continue;
        }
        deliver(*buffer, frame, datagram, out[delivered++]);
        count(stats_.rx_packets);
        count(stats_.rx_bytes, datagram.length);
    }
    if (delivered != buffers.size()) {
        pmd_glue::give_back_buffers(pool_, std::span(buffers).first(finished));
        mirror_drops();
        hand_over();
    }
    return delivered;
}

net::RxHints DpdkQueue::hints_of(const rte_mbuf& buffer) const {
    using Check = net::RxHints::Check;
    net::RxHints hints;
    if (!rx_checked_by_device_) {
        return hints;
    }
    const auto ip = buffer.ol_flags & RTE_MBUF_F_RX_IP_CKSUM_MASK;
    const auto udp = buffer.ol_flags & RTE_MBUF_F_RX_L4_CKSUM_MASK;
    hints.ip = ip == RTE_MBUF_F_RX_IP_CKSUM_GOOD  ? Check::kGood
               : ip == RTE_MBUF_F_RX_IP_CKSUM_BAD ? Check::kBad
                                                  : Check::kUnknown;
    hints.udp = udp == RTE_MBUF_F_RX_L4_CKSUM_GOOD  ? Check::kGood
                : udp == RTE_MBUF_F_RX_L4_CKSUM_BAD ? Check::kBad
                                                    : Check::kUnknown;
    return hints;
}

void DpdkQueue::mirror_drops() {
    const auto mirror = [](std::uint64_t& to, std::uint64_t value) { count(to, value - to); };
    const auto& net = stack_.stats();
    mirror(stats_.rx_malformed, net.malformed());
    mirror(stats_.rx_checksum_bad, net.checksum_bad());
    mirror(stats_.rx_no_binding, net.rx_no_binding);
    mirror(stats_.neighbour_misses, net.neighbour_misses);
}

/// Sends what the stack has to say: ARP, echo replies, datagrams that waited for a neighbour.
void DpdkQueue::run_stack(Instant now) {
    const auto frames = stack_.pending(now);
    if (frames.empty() || waiting_count_ != 0 || !link_up_) [[likely]] {
        return;
    }
    std::array<rte_mbuf*, kBurst> buffers;
    const auto wanted = std::min(frames.size(), kBurst);
    if (!pmd_glue::take_buffers(pool_, std::span(buffers).first(wanted))) {
        return;
    }
    for (std::size_t i = 0; i < wanted; ++i) {
        std::memcpy(rte_pktmbuf_mtod(buffers[i], std::byte*), frames[i].bytes, frames[i].length);
        pmd_glue::set_length(*buffers[i], frames[i].length);
        vlan_.put_on(*buffers[i]);
    }
    stack_.consume(wanted);
    transmit(std::span(buffers).first(wanted));
}

void DpdkQueue::release(std::span<const port::RxPacket> packets) {
    std::array<rte_mbuf*, kBurst> buffers;
    while (!packets.empty()) {
        const auto part = std::min(kBurst, packets.size());
        for (std::size_t i = 0; i < part; ++i) {
            buffers[i] = static_cast<rte_mbuf*>(packets[i].handle);
        }
        pmd_glue::give_back_buffers(pool_, std::span(buffers).first(part));
        packets = packets.subspan(part);
    }
}

std::int64_t DpdkQueue::received_at(const port::RxPacket& packet) const {
    const auto& buffer = *static_cast<const rte_mbuf*>(packet.handle);
    for (const pmd_glue::Device* const device : devices_) {
        if (device->port_id() == buffer.port && device->clock() != nullptr) {
            return device->clock()->received_at(buffer);
        }
    }
    return 0;
}

port::Binding* DpdkQueue::find_binding(std::uint16_t udp_port) const {
    for (auto* const binding : bindings_) {
        const auto* const ours = static_cast<DpdkBinding*>(binding);
        if (ours != nullptr && ours->udp_port() == udp_port && !ours->is_in_group()) {
            return binding;
        }
    }
    return nullptr;
}

void DpdkQueue::deliver_locally(const port::TxPacket& packet) {
    auto* const binding = find_binding(packet.destination.port);
    if (packet.length > stack_.payload_max()) {
        return;
    }
    const bool may_be_others = binding == nullptr && to_other_ != nullptr;
    if (!may_be_others && (binding == nullptr || local_count_ == kLocalMax)) {
        if (binding == nullptr) {
            stack_.count_unbound();
        } else {
            base::count(stats_.rx_missed);
        }
        return;
    }
    auto* const buffer = ::rte_pktmbuf_alloc(pool_);
    if (buffer == nullptr) {
        base::count(stats_.rx_missed);
        return;
    }
    std::memcpy(rte_pktmbuf_mtod(buffer, std::byte*), packet.bytes, packet.length);
    pmd_glue::set_length(*buffer, packet.length);
    const auto source_port = static_cast<const DpdkBinding*>(packet.binding)->udp_port();
    if (may_be_others) {
        to_other_->add({buffer, HandedPacket::Kind::kLocal, source_port, packet.destination.port});
        hand_over();
        return;
    }
    local_[(local_head_ + local_count_++) % kLocalMax] = {buffer, {own_.ip, source_port}, binding};
}

std::size_t DpdkQueue::take_local(std::span<port::RxPacket> out) {
    std::size_t delivered = 0;
    while (local_count_ != 0 && delivered < out.size()) {
        const auto local = local_[local_head_];
        local_head_ = (local_head_ + 1) % kLocalMax;
        --local_count_;
        if (local.binding == nullptr) {
            ::rte_pktmbuf_free(local.buffer);
            continue;
        }
        deliver_local(local, out[delivered++]);
    }
    return delivered;
}

void DpdkQueue::deliver_local(const Local& local, port::RxPacket& out) {
    out.bytes = rte_pktmbuf_mtod(local.buffer, std::byte*);
    out.length = local.buffer->data_len;
    out.source = local.source;
    out.binding = local.binding;
    out.handle = local.buffer;
    count(stats_.rx_packets);
    count(stats_.rx_bytes, out.length);
}

}  // namespace fulmar::drivers
