// A queue of a bond receives from all links, and sends by one.
#include <algorithm>
#include <bit>
#include <cstring>
#include <rte_ethdev.h>

#include "drivers/packet_dpdk/dpdk_queue.h"
#include "pmd_glue/mbuf_burst.h"

namespace fulmar::drivers {

/// Returns whether the queue has a link to send by.
bool DpdkQueue::check_bond(Instant now) {
    polled_links_ = 0;
    for (std::size_t link = 0; has_pair_ && link < devices_.size(); ++link) {
        if (devices_[link]->may_poll(queue_index_)) {
            polled_links_ |= net::only_link(link);
        }
    }
    if (speaks_for_port()) {
        run_bond(now);
    }
    const net::BondState state = bond_->state;
    grouped_links_ = state.grouped;
    // The sender's queue may be the first to see that a card is being reset.
    const auto choice = static_cast<net::LinkSet>(
        ((state.sending & polled_links_) != 0 ? state.sending : state.usable) & polled_links_);
    if (choice == 0) {
        return false;
    }
    const std::uint16_t sending = devices_[static_cast<std::size_t>(std::countr_zero(choice))]->port_id();
    if (std::exchange(port_id_, sending) != sending && link_up_) {
        stack_.announce();  // Switches learn where the address and its groups are now.
    }
    return true;
}

void DpdkQueue::run_bond(Instant now) {
    net::LinkSet with_carrier = 0;
    for (std::size_t link = 0; link < devices_.size(); ++link) {
        if ((polled_links_ & net::only_link(link)) != 0 && devices_[link]->link_up()) {
            with_carrier |= net::only_link(link);
        }
    }
    bond_->state = bond_->logic.update(now, with_carrier);
    for (std::size_t link = 0; link < devices_.size(); ++link) {
        if ((with_carrier & net::only_link(link)) != 0) {
            send_lacp(now, link);
        }
    }
}

void DpdkQueue::send_lacp(Instant now, std::size_t link) {
    const auto frame = bond_->logic.due_frame(now, link);
    rte_mbuf* buffer = nullptr;
    if (!frame || !pmd_glue::take_buffers(pool_, {&buffer, 1})) {
        return;
    }
    std::memcpy(rte_pktmbuf_mtod(buffer, std::byte*), frame->data(), frame->size());
    pmd_glue::set_length(*buffer, net::kSlowFrameLength);
    if (::rte_eth_tx_burst(devices_[link]->port_id(), queue_index_, &buffer, 1) == 1) {
        bond_->logic.sent(now, link);
    } else {
        ::rte_pktmbuf_free(buffer);
    }
}

/// Takes LACP's frames, and the copies of multicast that a backup link gets. False: the frame is for the
/// stack.
bool DpdkQueue::take_for_bond(Instant now, std::size_t link, rte_mbuf& buffer) {
    const std::span frame(rte_pktmbuf_mtod(&buffer, const std::byte*), buffer.data_len);
    const auto header = wire::parse_ethernet(frame);
    if (!header || !header->destination.is_group() || header->destination == wire::MacAddress::broadcast())
        [[likely]] {
        return false;
    }
    if (header->ether_type != wire::kEtherTypeSlow) {
        if ((grouped_links_ & net::only_link(link)) != 0) {
            return false;
        }
    } else if (speaks_for_port()) {
        bond_->logic.hear(now, link, frame);
    } else {
        to_other_->add({&buffer, HandedPacket::Kind::kLacp, static_cast<std::uint16_t>(link)});
        hand_over();
        return true;
    }
    ::rte_pktmbuf_free(&buffer);
    return true;
}

/// Returns the burst of the next link that has one, so that a busy link does not starve the others.
std::size_t DpdkQueue::poll_links(Instant now, std::span<port::RxPacket> out) {
    std::array<rte_mbuf*, kBurst> buffers;
    std::size_t delivered = 0;
    for (std::size_t turn = 0; turn < devices_.size() && delivered == 0; ++turn) {
        last_link_ = last_link_ + 1 == devices_.size() ? 0 : last_link_ + 1;
        if ((polled_links_ & net::only_link(last_link_)) == 0) {
            continue;
        }
        const std::size_t received = ::rte_eth_rx_burst(devices_[last_link_]->port_id(), queue_index_,
            buffers.data(), static_cast<std::uint16_t>(std::min(kBurst, out.size())));
        std::size_t kept = 0;
        for (rte_mbuf* const buffer : std::span(buffers).first(received)) {
            if (!take_for_bond(now, last_link_, *buffer)) {
                buffers[kept++] = buffer;
            }
        }
        delivered = kept == 0 ? 0 : take_burst(now, std::span(buffers).first(kept), out.data());
    }
    if (stack_.is_due(now)) [[unlikely]] {
        run_stack(now);
    }
    return delivered;
}

}  // namespace fulmar::drivers
