/// The 802.1Q tag that all frames of a port carry: put on after the IP stack, which knows of none, and taken
/// off before it. A port without one takes frames without a tag, or with one that names no VLAN but a
/// priority. Includes the device library: for drivers/packet_dpdk only.
#pragma once

#include <cstdint>
#include <cstring>
#include <rte_ether.h>
#include <rte_mbuf.h>

#include "wire/ethernet.h"

namespace fulmar::drivers {

class VlanTag {
  public:
    static constexpr std::size_t kLength = 4;

    /// id 0: frames carry no tag.
    explicit VlanTag(std::uint16_t id) : id_(id) {}

    /// Length of the Ethernet header, tag included.
    [[nodiscard]] std::size_t ethernet_length() const {
        return wire::kEthernetHeaderLength + (id_ != 0 ? kLength : 0);
    }

    [[nodiscard]] bool is_none() const { return id_ == 0; }
    /// The port has no tag, and the device has taken none off this frame.
    [[nodiscard]] bool is_absent_from(const rte_mbuf& buffer) const {
        return id_ == 0 && (buffer.ol_flags & RTE_MBUF_F_RX_VLAN_STRIPPED) == 0;
    }

    /// False if the frame is of another VLAN.
    [[nodiscard]] bool take_off(rte_mbuf& buffer) const {
        constexpr std::uint16_t kIdMask = 0x0FFF;
        const bool is_tagged =
            (buffer.ol_flags & RTE_MBUF_F_RX_VLAN_STRIPPED) != 0 ||
            (buffer.data_len >= wire::kEthernetHeaderLength + kLength && ::rte_vlan_strip(&buffer) == 0);
        return (is_tagged ? buffer.vlan_tci & kIdMask : 0) == id_;
    }

    /// On a frame of ours that is complete: buffers have headroom for it.
    void put_on(rte_mbuf& buffer) const {
        if (id_ == 0) {
            return;
        }
        const auto* const bare = rte_pktmbuf_mtod(&buffer, const std::byte*);
        auto* const tagged = reinterpret_cast<std::byte*>(::rte_pktmbuf_prepend(&buffer, kLength));
        std::memmove(tagged, bare, wire::kEtherTypeOffset);
        wire::store_be16(tagged + wire::kEtherTypeOffset, RTE_ETHER_TYPE_VLAN);
        wire::store_be16(tagged + wire::kEtherTypeOffset + 2, id_);
    }

  private:
    std::uint16_t id_;
};

}  // namespace fulmar::drivers
