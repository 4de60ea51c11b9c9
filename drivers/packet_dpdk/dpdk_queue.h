/// One queue pair of a poll-mode device under the packet seam: bursts of datagrams straight from and into
/// device buffers, with the IP host part done by net::IpStack on the way.
///
/// A port may have two, for two threads. Each then hears packets of the other's bindings, which it hands
/// over, and one that has no device of its own, or whose link is down, sends by the other's.
///
/// threads: all calls from the owning agent's thread; stats from any.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "drivers/packet_dpdk/dpdk_binding.h"
#include "drivers/packet_dpdk/frame_capture.h"
#include "drivers/packet_dpdk/packet_relay.h"
#include "drivers/packet_dpdk/port_bond.h"
#include "drivers/packet_dpdk/port_groups.h"
#include "drivers/packet_dpdk/udp_ports.h"
#include "drivers/packet_dpdk/vlan_tag.h"
#include "net/ip_stack.h"
#include "pmd_glue/device.h"
#include "pmd_glue/payload_views.h"
#include "port/packet_port.h"

struct rte_mbuf;
struct rte_mempool;

namespace fulmar::drivers {

/// The device that a queue works with, and what it shares with the rest of its port.
struct DpdkQueueParts {
    pmd_glue::Device* device = nullptr;
    std::uint16_t index = 0;          ///< of the device's queue pair
    bool has_pair = true;             ///< false: the port's other queue alone works with the device
    PacketRelay* to_other = nullptr;  ///< none: the port has one queue
    PacketRelay* from_other = nullptr;
    PortGroups* groups = nullptr;
    std::uint16_t vlan = 0;    ///< 0: frames carry no tag
    PortBond* bond = nullptr;  ///< `device` is its first link
};

class DpdkQueue final : public port::PacketQueue {
  public:
    static constexpr std::size_t kBindingsMax = UdpPorts::kOpenMax + PortGroups::kBindingsMax;

    DpdkQueue(const DpdkQueueParts& parts, const net::IpStackOptions& stack);
    ~DpdkQueue() override;

    void add(port::Binding& binding) override;
    void remove(port::Binding& binding) override;
    [[nodiscard]] std::size_t receive(Instant now, std::span<port::RxPacket> out) override;
    void release(std::span<const port::RxPacket> packets) override;
    [[nodiscard]] std::int64_t received_at(const port::RxPacket& packet) const override;
    std::size_t send(Instant now, std::span<const port::TxPacket> packets) override;
    void collect(Bytes bytes) override;
    void send_collected() override;
    [[nodiscard]] bool resolve(Instant now, port::Endpoint remote) override;
    [[nodiscard]] bool lends_buffers() const override { return true; }
    [[nodiscard]] const port::QueueStats& stats() const override { return stats_; }

    [[nodiscard]] const net::NetStats& net_stats() const { return stack_.stats(); }
    /// As of the last look, at most kLinkCheck old. threads: owner.
    [[nodiscard]] bool link_up() const { return link_up_; }
    /// How often the link has gone down.  threads: any.
    [[nodiscard]] std::uint64_t outages() const { return base::read_count(outages_); }
    /// It gets the frames that the device's callbacks would miss.
    void set_capture(FrameCapture& capture) { capture_ = &capture; }

  private:
    static constexpr std::size_t kBurst = port::kBurstMax;
    static constexpr std::size_t kLocalMax = 1024;
    static constexpr Duration kLinkCheck = milliseconds(10);

    /// A datagram from one of our bindings to another, which no wire brings back.
    struct Local {
        rte_mbuf* buffer = nullptr;
        port::Endpoint source;
        port::Binding* binding = nullptr;
    };

    void attach_thread();
    void check_link(Instant now);
    [[nodiscard]] bool check_device(Instant now);
    /// One queue of a port runs IGMP and LACP for both.
    [[nodiscard]] bool speaks_for_port() const { return stack_.options().speaks_igmp; }
    void hear_kernel(Instant now, std::size_t link, pmd_glue::KernelFrames& frames);
    [[nodiscard]] std::size_t receive_with_chores(Instant now, std::span<port::RxPacket> out);
    [[nodiscard]] inline std::size_t poll_device(Instant now, std::span<port::RxPacket> out);
    [[nodiscard]] inline bool take_predicted(Instant now, rte_mbuf& buffer, port::RxPacket& out);
    [[nodiscard]] std::size_t take_burst(Instant now, std::span<rte_mbuf*> buffers, port::RxPacket* out);
    void deliver(
        rte_mbuf& buffer, std::byte* frame, const net::Datagram& datagram, port::RxPacket& out) const {
        out.bytes = frame + datagram.offset;
        out.length = datagram.length;
        out.source = datagram.source;
        out.binding = bindings_[datagram.binding];
        out.handle = &buffer;
    }
    [[nodiscard]] net::RxHints hints_of(const rte_mbuf& buffer) const;
    void mirror_drops();
    void run_stack(Instant now);
    void flush_waiting();
    void drop_waiting();
    [[nodiscard]] inline std::size_t send_own(Instant now, const port::TxPacket& packet);
    [[nodiscard]] std::size_t send_other_flow(Instant now, const port::TxPacket& packet);
    [[nodiscard]] std::size_t send_burst(Instant now, std::span<const port::TxPacket> packets);
    inline void add_payload(
        const port::TxPacket& packet, rte_mbuf& buffer, std::byte* frame, pmd_glue::PayloadViews::View view);
    inline void transmit_built();
    void transmit(std::span<rte_mbuf*> buffers);
    [[nodiscard]] std::size_t burst(std::span<rte_mbuf*> buffers);
    [[nodiscard]] bool place(
        Instant now, const port::TxPacket& packet, rte_mbuf& buffer, pmd_glue::PayloadViews::View view);
    void deliver_locally(const port::TxPacket& packet);
    [[nodiscard]] std::size_t take_local(std::span<port::RxPacket> out);
    void deliver_local(const Local& local, port::RxPacket& out);

    // Bonds.
    [[nodiscard]] bool check_bond(Instant now);
    void run_bond(Instant now);
    void send_lacp(Instant now, std::size_t link);
    [[nodiscard]] bool take_for_bond(Instant now, std::size_t link, rte_mbuf& buffer);
    [[nodiscard]] std::size_t poll_links(Instant now, std::span<port::RxPacket> out);

    // Multicast groups.
    void update_groups();
    void leave_groups();
    void copy_to_members(std::span<const net::GroupMember> members, std::span<const std::byte> payload,
        const port::Endpoint& source);
    [[nodiscard]] bool share(net::Verdict verdict, const std::byte* frame, const net::Datagram& datagram);
    void reach_members(const port::TxPacket& packet);

    // With the port's other queue.
    [[nodiscard]] std::size_t take_aside(Instant now, std::span<port::RxPacket> out);
    [[nodiscard]] bool is_for_other(net::Verdict verdict, rte_mbuf& buffer);
    void hand_over();
    [[nodiscard]] std::size_t take_handed(Instant now, std::span<port::RxPacket> out);
    [[nodiscard]] bool take_one(Instant now, const HandedPacket& handed, port::RxPacket& out);
    [[nodiscard]] std::size_t send_aside(std::span<rte_mbuf*> buffers);
    [[nodiscard]] std::size_t give_to_send(std::span<rte_mbuf*> buffers);
    void send_for_other();
    void free_handed();

    [[nodiscard]] port::Binding* find_binding(std::uint16_t udp_port) const;

    pmd_glue::Device& device_;
    PacketRelay* to_other_;
    PacketRelay* from_other_;
    pmd_glue::RegionGuard* guard_;
    rte_mempool* pool_;
    std::uint16_t port_id_;  ///< in a bond, of the link that sends
    std::uint16_t queue_index_;
    bool has_pair_;
    bool thread_attached_ = false;
    bool pollable_ = false;  ///< the device is started, and a queue pair of it ours; false in a bond
    bool link_up_ = false;
    std::uint64_t outages_ = 0;
    bool sends_by_other_ = false;
    bool rx_checked_by_device_;
    std::uint64_t tx_flags_ = 0;  ///< offload request on each packet
    std::uint64_t tx_lengths_ = 0;
    VlanTag vlan_;
    Instant link_check_at_{0};
    port::Endpoint own_;
    net::IpStack stack_;
    port::QueueStats stats_;
    std::vector<port::Binding*> bindings_;
    PortGroups& groups_;
    std::uint32_t groups_version_ = 0;
    std::vector<std::uint32_t> joined_;

    pmd_glue::PayloadViews views_;  ///< empty unless the device copies on transmit

    // Built, and not yet offered to the device. Outside send() there are some only while it collects.
    std::array<rte_mbuf*, kBurst> built_{};
    std::size_t built_count_ = 0;
    bool is_collecting_ = false;
    bool may_borrow_ = true;

    // Built, taken from the caller and not yet taken by the device; goes out before anything else.
    std::array<rte_mbuf*, kBurst> waiting_{};
    std::size_t waiting_first_ = 0;
    std::size_t waiting_count_ = 0;

    std::array<Local, kLocalMax> local_{};
    std::size_t local_head_ = 0;
    std::size_t local_count_ = 0;

    std::array<HandedPacket, kBurst> handed_;  // a member: on the stack it would be filled at each poll

    /// A buffer for packets that are sent alone, if the device copies on transmit and the port has no VLAN.
    /// It never goes back to the pool, so the headers of its flow stay in it.
    struct Own {
        rte_mbuf* buffer = nullptr;
        const port::Binding* binding = nullptr;  ///< null: it has no headers
        std::uint32_t ip = 0;                    ///< of the destination
        std::uint16_t port = 0;
        net::IpStack::KeptHeaders headers;
    } own_flow_;

    PortBond* bond_;
    std::vector<pmd_glue::Device*> devices_;  ///< a bond's links, or the one device
    net::LinkSet polled_links_ = 0;
    net::LinkSet grouped_links_ = 0;
    std::size_t last_link_ = 0;
    FrameCapture* capture_ = nullptr;
};

}  // namespace fulmar::drivers
