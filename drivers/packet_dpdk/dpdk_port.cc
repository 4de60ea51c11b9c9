#include "drivers/packet_dpdk/dpdk_port.h"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <fmt/format.h>
#include <utility>

#include "base/statistic.h"
#include "layout/port_counters.h"
#include "pmd_glue/placement.h"

namespace fulmar::drivers {
namespace {

using Kind = pmd_glue::DeviceSpec::Kind;

std::string port_name(const DpdkPortOptions& options) {
    std::string links;
    for (const pmd_glue::DeviceSpec& link : options.links) {
        links += (links.empty() ? "" : ",") + pmd_glue::to_string(link);
    }
    return links.empty() ? pmd_glue::to_string(options.device) : "bond:[" + links + "]";
}

Result<port::IpAddress> choose_address(const DpdkPortOptions& options) {
    const auto name = port_name(options);
    if (options.ip.family == port::IpAddress::Family::kNone) {
        switch (options.device.kind) {
            case Kind::kMemifClient: return port::IpAddress::v4(10, 77, 0, 1);
            case Kind::kMemifServer: return port::IpAddress::v4(10, 77, 0, 2);
            default: break;
        }
        return fail(ErrorCode::kInvalidChannel,
            fmt::format("{0}: needs an address of its own: --port {0},ip=10.77.0.1/24", name));
    }
    if (!options.ip.is_v4() || options.ip.is_any() || options.ip.is_multicast()) {
        return fail(ErrorCode::kInvalidChannel,
            fmt::format("{}: ip={} must be an IPv4 host address", name, port::to_string(options.ip)));
    }
    if (options.prefix_length < 1 || options.prefix_length > 32) {
        return fail(ErrorCode::kInvalidChannel,
            fmt::format("{}: prefix length {} must be 1 to 32", name, options.prefix_length));
    }
    return options.ip;
}

net::IpStackOptions stack_options(
    const DpdkPortOptions& options, const port::IpAddress& ip, const pmd_glue::DeviceInfo& device) {
    net::IpStackOptions stack;
    stack.mac.bytes = device.mac;
    stack.ip = ip.to_v4();
    stack.prefix_length = options.prefix_length;
    stack.gateway = options.gateway.is_v4() ? options.gateway.to_v4() : 0;
    stack.neighbours.router = stack.gateway;
    stack.mtu = static_cast<std::uint32_t>(device.mtu);
    stack.claim = options.claim;
    stack.rx_accept_partial = device.kernel_senders;
    using Checksums = DpdkPortOptions::Checksums;
    const bool none = options.checksums == Checksums::kNone ||
                      (options.checksums == Checksums::kAuto && !device.carries_checksums);
    stack.rx_verify = !none;
    stack.tx_checksum = none                         ? net::TxChecksum::kNone
                        : device.tx_checksum_offload ? net::TxChecksum::kPartial
                                                     : net::TxChecksum::kFull;
    return stack;
}

/// So many buffers of one queue the other one may hold: in a ring, in hand, and in its thread's cache.
constexpr std::uint32_t kHandedBuffers = PacketRelay::kCapacity + PacketRelay::kBurst + 384;

}  // namespace

Result<std::unique_ptr<DpdkPort>> DpdkPort::open(const DpdkPortOptions& options) {
    FULMAR_TRY(ip, choose_address(options));
    const auto wanted = options.queue_pairs != 0 ? options.queue_pairs : options.two_threads ? 2 : 1;
    const auto pairs = static_cast<std::uint16_t>(std::min<int>(wanted, DpdkPortOptions::kQueuePairsMax));
    FULMAR_TRY(parts, pmd_glue::parts_of_port(options.device, pairs,
                          options.queue_pairs != 0 ? pairs : DpdkPortOptions::kQueuePairsMax));
    auto device_options = options.device_options;
    device_options.queue_pairs = pairs;
    device_options.checksum_offload = options.checksums == DpdkPortOptions::Checksums::kAuto;
    device_options.vlan = options.vlan;
    device_options.ip = ip.to_v4();
    device_options.steered_bits = UdpPorts::kSenderBits;
    device_options.buffers_lent =
        std::max(pairs, parts.devices) > 1 || options.two_threads ? kHandedBuffers : 0;
    Devices devices;
    if (!options.links.empty()) {
        FULMAR_TRY(links, open_links(options.links, device_options));
        devices = std::move(links);
    }
    for (std::uint16_t part = 0; options.links.empty() && part < parts.devices; ++part) {
        device_options.part = part;
        FULMAR_TRY(device, pmd_glue::Device::open(options.device, device_options));
        devices.push_back(std::move(device));
    }
    const pmd_glue::PreferredMemory near_device(devices.front()->info().numa_node);
    std::unique_ptr<DpdkPort> opened(new DpdkPort(options, ip, std::move(parts), std::move(devices)));
    if (!options.capture.empty()) {
        FULMAR_TRY(capture, FrameCapture::open(options.capture, opened->devices_));
        opened->capture_ = std::move(capture);
        for (const auto& queue : opened->queues_) {
            queue->set_capture(*opened->capture_);
        }
    }
    return opened;
}

DpdkPort::DpdkPort(
    const DpdkPortOptions& options, port::IpAddress ip, pmd_glue::PortParts made_of, Devices devices)
    : name_(port_name(options)),
      ip_(ip),
      prefix_length_(options.prefix_length),
      has_router_(options.gateway.is_v4()),
      queue_pairs_(std::max(made_of.devices, devices.front()->info().queue_pairs)),
      parts_(std::move(made_of)),
      devices_(std::move(devices)) {
    if (!options.links.empty()) {
        make_bond(options.lacp);
    }
    auto stack = stack_options(options, ip, devices_.front()->info());
    if (options.two_threads || queue_pairs_ > 1) {
        stack.shares_address = true;
        make_two_queues(options, stack);
        return;
    }
    DpdkQueueParts parts{devices_.front().get()};
    parts.groups = groups_.get();
    parts.vlan = options.vlan;
    parts.bond = bond_.get();
    queues_.push_back(std::make_unique<DpdkQueue>(parts, stack));
    sender_ = receiver_ = queues_.front().get();
}

DpdkPort::~DpdkPort() {
    queues_.clear();
    capture_.reset();
    if (bond_ != nullptr) {
        devices_.resize(1);  // The others hold buffers of the first link's pools.
    }
}

/// The sender at each end should be joined to the receiver at the other. So the first memif joins the
/// client's sender and the server's receiver, and the second one the other two.
void DpdkPort::make_two_queues(const DpdkPortOptions& options, const net::IpStackOptions& stack) {
    to_receiver_ = std::make_unique<PacketRelay>();
    to_sender_ = std::make_unique<PacketRelay>();
    DpdkQueueParts receiver{devices_.front().get(), 0, true, to_sender_.get(), to_receiver_.get()};
    DpdkQueueParts sender{
        devices_[parts_.devices - 1U].get(), 0, queue_pairs_ > 1, to_receiver_.get(), to_sender_.get()};
    if (parts_.devices == 1 && queue_pairs_ > 1) {
        sender.index = 1;
    } else if (devices_.size() > 1 && options.device.kind == Kind::kMemifClient) {
        std::swap(sender.device, receiver.device);
    }
    for (DpdkQueueParts* parts : {&sender, &receiver}) {
        parts->groups = groups_.get();
        parts->vlan = options.vlan;
        parts->bond = bond_.get();
    }
    auto silent = stack;
    silent.speaks_igmp = false;  // the receiver's does, for both
    if (silent.claim == net::AddressClaim::Start::kAfterProbes) {
        silent.claim = net::AddressClaim::Start::kWhenAllowed;
    }
    queues_.push_back(std::make_unique<DpdkQueue>(sender, silent));
    queues_.push_back(std::make_unique<DpdkQueue>(receiver, stack));
    sender_ = queues_.front().get();
    receiver_ = queues_.back().get();
}

std::int32_t DpdkPort::payload_max() const {
    constexpr auto kIpAndUdp = static_cast<std::int32_t>(wire::kIpv4HeaderLength + wire::kUdpHeaderLength);
    return device().info().mtu - kIpAndUdp;
}

Result<std::unique_ptr<port::Binding>> DpdkPort::open(const port::BindRequest& request) {
    auto local = request.local;
    if (local.ip.is_multicast()) {
        return open_in_group(request);
    }
    const bool any = local.ip.family == port::IpAddress::Family::kNone || local.ip.is_any();
    if (!any && local.ip != ip_) {
        return fail(
            ErrorCode::kInvalidChannel, fmt::format("{}: {} is not an address of this port, which has {}",
                                            name(), port::to_string(local.ip), port::to_string(ip_)));
    }
    local.ip = ip_;
    const auto taken = udp_ports_->take(local.port, request.is_for_sender);
    if (taken == 0) {
        return fail(ErrorCode::kGeneric, local.port != 0
                                             ? fmt::format("{}: UDP port {} is in use", name(), local.port)
                                             : fmt::format("{}: no ephemeral UDP port is free", name()));
    }
    local.port = taken;
    DpdkBinding::Steerings steerings;
    for (const auto& each : devices_) {
        if (request.is_for_sender && each->steering() != nullptr) {
            steerings.push_back(each->steering());
        }
    }
    auto binding = std::make_unique<DpdkBinding>(local, request, udp_ports_, std::move(steerings));
    binding->port_losses = losses_;
    return std::unique_ptr<port::Binding>(std::move(binding));
}

Result<std::unique_ptr<port::Binding>> DpdkPort::open_in_group(const port::BindRequest& request) {
    const auto& group = request.local;
    if (!group.ip.is_v4()) {
        return fail(ErrorCode::kNotSupported,
            fmt::format(
                "{}: IPv6 is not supported on this port, so neither is the multicast group {}; --port "
                "udp has it",
                name(), port::to_string(group.ip)));
    }
    if (!request.interface.is_any() && request.interface != ip_) {
        return fail(ErrorCode::kInvalidChannel,
            fmt::format("{}: interface {} of the group {} is not an address of this port, which has {}",
                name(), port::to_string(request.interface), port::to_string(group.ip), port::to_string(ip_)));
    }
    if (group.port == 0) {
        return fail(ErrorCode::kInvalidChannel,
            fmt::format("{}: the group {} needs a UDP port", name(), port::to_string(group.ip)));
    }
    const std::uint32_t source = request.source.is_v4() ? request.source.to_v4() : PortGroups::kAnySource;
    if (!groups_->join(group.ip.to_v4(), source)) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{}: cannot join the group {}: a port has at most {} groups, and {} endpoints in them; "
                "a group has at most {} sources",
                name(), port::to_string(group.ip), PortGroups::kGroupsMax, PortGroups::kBindingsMax,
                PortGroups::kSourcesMax));
    }
    auto binding = std::make_unique<DpdkBinding>(group, request, groups_, source);
    binding->port_losses = losses_;
    return std::unique_ptr<port::Binding>(std::move(binding));
}

std::string DpdkPort::describe() const {
    const auto& info = device().info();
    std::string clocks;  // The links of a bond may differ.
    for (const auto& each : std::span(devices_).first(bond_ != nullptr ? devices_.size() : 1)) {
        clocks += clocks.empty() ? "" : ",";
        clocks += each->clock() != nullptr ? each->clock()->name() : "none";
    }
    return fmt::format(
        "{} driver={} ip={}/{} mtu={} queues={} hugepages={} zero-copy={} checksum-offload={} timestamps={}",
        bond_ != nullptr ? fmt::format("{} mode={}", name_, bond_mode_) : name_, info.driver,
        port::to_string(ip_), prefix_length_, info.mtu, queue_pairs_, info.hugepages ? "yes" : "no",
        info.zero_copy ? "yes" : "no", info.rx_checksum_offload || info.tx_checksum_offload ? "yes" : "no",
        clocks);
}

pmd_glue::DeviceStats DpdkPort::device_stats() const {
    pmd_glue::DeviceStats total;
    for (const auto& device : devices_) {
        total += device->stats();
    }
    return total;
}

void DpdkPort::statistics(port::StatisticsList& out) const {
    namespace types = layout::counter_type;
    const pmd_glue::DeviceStats device = device_stats();
    const auto total = [this](auto... counted) {
        std::uint64_t sum = 0;
        for (const auto& queue : queues_) {
            sum += (base::read_count(queue->stats().*counted) + ...);
        }
        return sum;
    };
    using Stats = port::QueueStats;
    out.add(types::kPortDeviceRxPackets, "device-rx-packets", device.rx_packets);
    out.add(types::kPortDeviceTxPackets, "device-tx-packets", device.tx_packets);
    out.add(types::kPortRxPackets, "rx-packets", total(&Stats::rx_packets));
    out.add(types::kPortTxPackets, "tx-packets", total(&Stats::tx_packets));
    out.add(types::kPortRxDropped, "rx-dropped",
        total(&Stats::rx_malformed, &Stats::rx_checksum_bad, &Stats::rx_no_binding));
    out.add(types::kPortTxRejected, "tx-rejected", total(&Stats::tx_rejected));
    const std::uint64_t missed = device.rx_missed + device.rx_no_buffer + total(&Stats::rx_missed);
    out.add(types::kPortRxMissed, "rx-missed", missed);
    losses_->missed.store(
        missed + (has_separate_queues() ? to_receiver_->dropped() : 0), std::memory_order_relaxed);
    out.add(types::kPortNeighbourMisses, "neighbour-misses", total(&Stats::neighbour_misses));
    if (has_separate_queues()) {
        out.add(types::kPortHandedOver, "handed-over", to_receiver_->handed() + to_sender_->handed());
        out.add(types::kPortHandOverDropped, "hand-over-dropped",
            to_receiver_->dropped() + to_sender_->dropped());
    }
    if (capture_ != nullptr) {
        out.add(types::kPortCaptureDropped, "capture-dropped", capture_->dropped());
    }
    add_state_counters(out);
    add_dpdk_counters(device, out);
}

void DpdkPort::add_state_counters(port::StatisticsList& out) const {
    namespace types = layout::counter_type;
    std::uint64_t resets = 0;
    bool refuses_groups = false;
    bool is_gone = false;
    for (const auto& each : devices_) {
        resets += each->resets();
        refuses_groups = refuses_groups || each->refuses_groups();
        is_gone = is_gone || each->is_gone();
    }
    out.add(types::kPortResets, "resets", resets);
    losses_->outages.store(receiver_->outages(), std::memory_order_relaxed);
    if (has_router_) {
        out.add_level(types::kPortSendErrno, "send-errno", is_router_silent() ? EHOSTUNREACH : 0);
    }
    out.add_level(types::kPortGroupsRefused, "groups-refused", refuses_groups ? 1 : 0);
    out.add_level(types::kPortLink, "link", is_link_up() ? 1 : 0);
    if (device().info().carries_checksums) {  // Other devices have no network.
        out.add_level(types::kPortArpUnanswered, "arp-unanswered",
            !is_link_up()                                     ? 0
            : is_router_silent()                              ? 2
            : is_set_in_any_queue(&net::NetStats::all_silent) ? 1
                                                              : 0);
    }
    out.add_level(types::kPortDeviceGone, "device-gone", is_gone ? 1 : 0);
    const std::uint64_t rival = base::read_count(net_stats().rival);
    out.add_level(types::kPortAddressConflict, "address-conflict",
        rival == 0                                     ? 0
        : (rival & net::NetStats::kRivalWasFirst) == 0 ? 1
                                                       : 2);
    if (bond_ != nullptr) {
        const net::BondState state = bond_->state;
        out.add_level(
            types::kPortLinksUsable, "links-usable", static_cast<std::uint64_t>(std::popcount(state.usable)));
        out.add_level(
            types::kPortLinksLost, "links-lost", static_cast<std::uint64_t>(std::popcount(state.lost)));
    }
}

std::string DpdkPort::trouble() const {
    for (const auto& each : devices_) {
        if (std::string text = each->trouble(); !text.empty()) {
            return text;
        }
    }
    if (std::string text = address_trouble(); !text.empty()) {
        return text;
    }
    if (is_router_silent() && is_link_up()) {
        return name_ + ": the router does not answer ARP; check it, and the port's gw=";
    }
    if (std::string text = bond_ != nullptr ? bond_trouble() : ""; !text.empty()) {
        return text;
    }
    return capture_ != nullptr ? capture_->trouble() : "";
}

std::string DpdkPort::address_trouble() const {
    const std::uint64_t rival = base::read_count(net_stats().rival);
    if (rival == 0) {
        return {};
    }
    wire::MacAddress mac;
    std::memcpy(mac.bytes.data(), &rival, mac.bytes.size());
    return fmt::format(
        "{}: the machine with the MAC address {} has the same address {}, {}: change one's ip=, or add probe=off if that is a router which answers for all addresses",
        name_, wire::to_string(mac), port::to_string(ip_),
        (rival & net::NetStats::kRivalWasFirst) != 0 ? "so this port stays silent" : "which this port keeps");
}

bool DpdkPort::is_set_in_any_queue(std::uint64_t net::NetStats::*level) const {
    return std::ranges::any_of(
        queues_, [level](const auto& queue) { return base::read_count(queue->net_stats().*level) != 0; });
}

bool DpdkPort::is_link_up() const {
    if (bond_ != nullptr) {
        return bond_->state.load().usable != 0;
    }
    return std::ranges::any_of(devices_, [](const auto& device) { return device->link_up(); });
}

}  // namespace fulmar::drivers
