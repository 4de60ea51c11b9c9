// Counters that dashboards for Aeron's DPDK driver look for.
#include <rte_mempool.h>

#include "base/statistic.h"
#include "drivers/packet_dpdk/dpdk_port.h"
#include "layout/dpdk_counters.h"

namespace fulmar::drivers {
namespace {

std::uint64_t discards(const port::QueueStats& stats) {
    return base::read_count(stats.rx_malformed) + base::read_count(stats.rx_checksum_bad) +
           base::read_count(stats.rx_no_binding);
}

}  // namespace

void DpdkPort::add_dpdk_counters(const pmd_glue::DeviceStats& device, port::StatisticsList& out) const {
    namespace types = layout::counter_type;
    const auto total = [this](std::uint64_t net::NetStats::*counted) {
        std::uint64_t sum = 0;
        for (const auto& queue : queues_) {
            sum += base::read_count(queue->net_stats().*counted);
        }
        return sum;
    };
    using Net = net::NetStats;
    std::uint64_t refused = 0;
    for (const auto& queue : queues_) {
        refused += base::read_count(queue->stats().tx_rejected);
    }
    std::uint64_t free_buffers = 0;
    for (const auto& each : devices_) {
        for (std::uint16_t pair = 0; pair < each->info().queue_pairs; ++pair) {
            free_buffers += ::rte_mempool_avail_count(each->pool(pair));
        }
    }
    out.add_level(types::kDpdkPortInfo, "dpdk port", devices_.front()->port_id());
    out.add(types::kDpdkNoBuffers, "dpdk no buffers", device.rx_no_buffer);
    out.add(types::kDpdkTransmitAgain, "dpdk transmit again", refused);
    out.add(types::kDpdkErrors, "dpdk receive errors", device.rx_errors);
    out.add(types::kDpdkErrors, "dpdk transmit errors", device.tx_errors);
    out.add(types::kDpdkPackets, "dpdk received packets", device.rx_packets);
    out.add(types::kDpdkPackets, "dpdk sent packets", device.tx_packets);
    out.add(types::kDpdkBytes, "dpdk received bytes", device.rx_bytes);
    out.add(types::kDpdkBytes, "dpdk sent bytes", device.tx_bytes);
    out.add(types::kDpdkMissed, "dpdk missed packets", device.rx_missed);
    out.add(types::kDpdkArpMisses, "dpdk ARP misses", total(&Net::neighbour_misses));
    out.add(types::kDpdkChecksumFailures, "dpdk checksum failures",
        total(&Net::rx_ip_checksum_bad) + total(&Net::rx_udp_checksum_bad));
    out.add(types::kDpdkFragments, "dpdk fragments", total(&Net::rx_fragments));
    // The kernel joins fragments for af_packet, and then cuts them to the device's frames.
    losses_->too_long.store(total(&Net::rx_fragments) + total(&Net::rx_truncated), std::memory_order_relaxed);
    out.add(types::kDpdkUnsupportedEtherType, "dpdk unsupported ethernet types",
        total(&Net::rx_other_ether_type));
    out.add(types::kDpdkUnsupported, "dpdk unsupported protocols", total(&Net::rx_other_protocol));
    out.add(types::kDpdkReceiverDiscards, "dpdk receiver discards", discards(receiver_->stats()));
    if (has_separate_queues()) {
        out.add(types::kDpdkSenderDiscards, "dpdk sender discards", discards(sender_->stats()));
        out.add(types::kDpdkQueueDrops, "dpdk queue drops", to_receiver_->dropped() + to_sender_->dropped());
    }
    out.add_level(types::kDpdkFreeBuffers, "dpdk free buffers", free_buffers);
    const pmd_glue::ExtendedStats& extended = devices_.front()->extended_stats();
    for (std::size_t i = 0; i < extended.size(); ++i) {
        std::uint64_t sum = 0;
        for (const auto& each : devices_) {
            const pmd_glue::ExtendedStats& its = each->extended_stats();
            sum += i < its.size() && its.name(i) == extended.name(i) ? its.value(i) : 0;
        }
        out.add(types::kDpdkExtended, extended.name(i), sum);
    }
}

}  // namespace fulmar::drivers
