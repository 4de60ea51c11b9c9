#include "pmd_glue/device.h"

#include <algorithm>
#include <bit>
#include <fmt/format.h>
#include <rte_bus_vdev.h>
#include <rte_cycles.h>
#include <rte_dev.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_mbuf.h>
#include <rte_mempool.h>
#include <utility>

#include "base/bytes.h"
#include "pmd_glue/adoption.h"
#include "pmd_glue/buffer_pool.h"
#include "pmd_glue/device_args.h"
#include "pmd_glue/eal.h"
#include "pmd_glue/interrupt_thread.h"
#include "pmd_glue/log_capture.h"
#include "pmd_glue/memif_pages.h"
#include "pmd_glue/packed_drivers.h"
#include "pmd_glue/pci_check.h"
#include "pmd_glue/probe_failure.h"
#include "pmd_glue/script_path.h"
#include "pmd_glue/signal_scope.h"
#include "pmd_glue/vdev_probe.h"

namespace fulmar::pmd_glue {
namespace {

using Kind = DeviceSpec::Kind;

constexpr std::int32_t kVlanAndFcsBytes = 8;
/// Drivers keep a header of their own in a buffer, and use its room in steps: Intel's in whole KiB, Google's
/// in pairs of them. What is longer than the rest comes in pieces.
constexpr std::int32_t kDriverHeaderBytes = 64;
constexpr std::int32_t kRoomStep = 1024;
constexpr std::int32_t kGveRoomStep = 2048;
/// Where a memif's buffers and ours have equal room, newer versions of its driver send each piece of a packet
/// as a packet. Whole cache lines, two of them, keep buffers spread over the cache's sets.
constexpr std::int32_t kMemifSpareBytes = 128;
constexpr std::uint32_t kPoolCacheBuffers = 256;
constexpr std::uint32_t kBuffersInHand = 512;  ///< bursts received and not released, sent and not taken
// A memif server aborts when a client hangs up before it was greeted, so an attempt under way is left alone
// for long; a connection that was up and is lost only needs its cleaning up done; an absent server costs a
// look. A client that comes between a server's probe and its start is refused unnoticed, and also waits
// kConnectTime.
constexpr Duration kConnectTime = seconds(2);
constexpr Duration kConnectTimeMax = seconds(60);
constexpr Duration kCleanUpTime = milliseconds(100);
constexpr Duration kSearchTime = milliseconds(20);
constexpr int kGreetingPolls = 200;
constexpr unsigned kGreetingPoll_us = 1000;

/// Moves the start of each buffer, so that what follows 42 bytes of Ethernet, IP and UDP headers begins a
/// cache line. It is for devices that copy, which need no alignment of their own, and takes spare room.
void align_payloads(rte_mempool& pool) {
    static constexpr std::uint16_t kShift = 64 - 42;
    const auto shift = [](rte_mempool*, void*, void* object, unsigned) {
        auto& buffer = *static_cast<rte_mbuf*>(object);
        buffer.buf_addr = static_cast<std::byte*>(buffer.buf_addr) + kShift;
        buffer.buf_len -= kShift;
    };
    ::rte_mempool_obj_iter(&pool, shift, nullptr);
    static_cast<rte_pktmbuf_pool_private*>(::rte_mempool_get_priv(&pool))->mbuf_data_room_size -= kShift;
}

/// Most drivers name a port after its device, but mlx4 and mana do not. Where a device has several ports,
/// this is the first.
std::optional<std::uint16_t> port_of_device(const std::string& name) {
    std::uint16_t port_id = 0;
    if (::rte_eth_dev_get_port_by_name(name.c_str(), &port_id) == 0) {
        return port_id;
    }
    for (port_id = 0; port_id < RTE_MAX_ETHPORTS; ++port_id) {
        rte_eth_dev_info port{};
        if (::rte_eth_dev_is_valid_port(port_id) != 0 && ::rte_eth_dev_info_get(port_id, &port) == 0 &&
            port.device != nullptr && name == ::rte_dev_name(port.device)) {
            return port_id;
        }
    }
    return std::nullopt;
}

}  // namespace

std::string to_string(const DeviceSpec& spec) {
    switch (spec.kind) {
        case Kind::kPci: return "pci:" + spec.target;
        case Kind::kAfPacket: return "af_packet:" + spec.target;
        case Kind::kAfXdp: return "af_xdp:" + spec.target;
        case Kind::kMemifServer: return "memif:server:" + spec.target;
        case Kind::kMemifClient: return "memif:client:" + spec.target;
        case Kind::kTap: return "tap:" + spec.target;
        case Kind::kRing: return "ring:";
        case Kind::kNull: return "null:";
        case Kind::kVdev: return "vdev:" + spec.target;
    }
    return "?";
}

Result<std::unique_ptr<Device>> Device::open(const DeviceSpec& spec, const DeviceOptions& options) {
    if (!eal_started()) {
        return fail(ErrorCode::kGeneric, to_string(spec) + ": the device library is not started");
    }
    std::unique_ptr<Device> device(new Device);
    FULMAR_TRY_VOID(device->create(spec, options));
    FULMAR_TRY_VOID(device->configure(options));
    FULMAR_TRY_VOID(device->make_pools(options));
    FULMAR_TRY_VOID(device->setup_queues());
    FULMAR_TRY_VOID(device->start(options));
    return device;
}

Status Device::create(const DeviceSpec& spec, const DeviceOptions& options) {
    kind_ = spec.kind;
    part_ = options.part;
    is_link_ = options.is_link;
    connect_time_ = kConnectTime;
    info_.name = to_string(spec);
    info_.hugepages = eal_mode().hugepages;
    info_.queue_pairs = std::max<std::uint16_t>(1, options.queue_pairs);
    info_.mtu = options.mtu != 0 ? options.mtu : kDefaultMtu;
    clear_log_lines();
    if (spec.kind == Kind::kPci) {
        // DPDK has a port for such a device if the kernel shares it.
        if (const std::string route = default_route_trouble(spec.target); !route.empty()) {
            return fail(ErrorCode::kGeneric, fmt::format("{}: {}", info_.name, route));
        }
        watch_card(spec.target);
        return find_port(spec);
    }
    FULMAR_TRY(vdev, vdev_args(spec, options));
    if (vdev.mtu != 0) {
        if (options.mtu > vdev.mtu) {
            return fail(
                ErrorCode::kGeneric, fmt::format("{}: mtu={} is above the {} of the interface: "
                                                 "ip link set {} mtu {}",
                                         info_.name, options.mtu, vdev.mtu, spec.target, options.mtu));
        }
        info_.mtu = options.mtu != 0 ? options.mtu : (is_memif() ? kDefaultMtu : vdev.mtu);
    }
    info_.zero_copy = vdev.zero_copy;
    buffer_bytes_ = vdev.buffer_bytes;
    info_.queue_pairs = vdev.queue_pairs != 0 ? vdev.queue_pairs : info_.queue_pairs;
    if (!vdev.carrier_interface.empty()) {
        carrier_.open(vdev.carrier_interface);
        tapped_interface_ = vdev.carrier_interface;
        info_.kernel_senders = true;
    }
    info_.carries_checksums = !is_memif() && spec.kind != Kind::kRing && spec.kind != Kind::kNull;
    info_.kernel_senders =
        info_.kernel_senders || spec.kind == Kind::kTap || vdev.name.starts_with("net_af_");
    if (!has_vdev_driver(vdev.name)) {
        const std::string driver = vdev.name.substr(
            0, std::min(vdev.name.find(kVdevTag), vdev.name.find_last_not_of("0123456789") + 1));
        const std::string why = why_not_loaded(driver);
        return fail(ErrorCode::kGeneric,
            fmt::format("{}: {} has no driver {}: {}", info_.name, eal_mode().version, driver,
                why.empty() ? "install librte_" + driver + ", or use the DPDK in Fulmar's tarball" : why));
    }
    if (port_of_device(vdev.name)) {
        return fail(
            ErrorCode::kGeneric, fmt::format("{}: this process has a device {} already: choose another name",
                                     info_.name, vdev.name));
    }
    vdev_name_ = vdev.name;
    vdev_arguments_ = vdev.arguments;
    const int probed = probe();
    if (probed != 0) {
        vdev_name_.clear();
        return failure("create it", probed);
    }
    return find_port(spec);
}

/// An af_packet device opens its sockets here, and an af_xdp device with its queues.
int Device::probe() {
    DeviceSockets sockets(AF_PACKET);
    const int result = probe_vdev(vdev_name_, vdev_arguments_,
        kind_ == Kind::kAfPacket && sockets.has_other_in_fanout(tapped_interface_));
    if (kind_ == Kind::kAfPacket) {
        sockets.find();
        sockets_ = std::move(sockets);
    }
    return result;
}

Status Device::find_port(const DeviceSpec& spec) {
    const auto& name = vdev_name_.empty() ? spec.target : vdev_name_;
    if (const auto found = port_of_device(name)) {
        if (spec.kind == Kind::kPci && is_port_started(*found)) {
            return fail(ErrorCode::kGeneric,
                info_.name +
                    ": this process has started it already, and a port needs it alone: leave it "
                    "stopped, or take another device");
        }
        port_id_ = *found;
        return Done{};
    }
    std::string reason = spec.kind == Kind::kPci ? pci_trouble(name, eal_mode().hugepages) : last_log_line();
    if (reason.empty() && spec.kind == Kind::kPci && is_eal_adopted()) {
        reason = "the program's DPDK has not probed it: give rte_eal_init -a " + name + ", and see its log";
    } else if (reason.empty()) {
        reason = spec.kind == Kind::kPci ? explain_probe_failure(name, eal_mode().complaints)
                                         : "its driver has made no Ethernet port";
    }
    if (const std::string advice = spec.kind == Kind::kPci ? pci_advice(name) : ""; !advice.empty()) {
        reason += "; " + advice;
    }
    return fail(ErrorCode::kGeneric, fmt::format("{}: no such device is available: {}", info_.name, reason));
}

Status Device::make_pools(const DeviceOptions& options) {
    const auto frame = std::max(info_.frame_max, kernel_mtu_ + kEthernetHeaderBytes) + kVlanAndFcsBytes;
    const auto spare = is_memif() && !info_.zero_copy ? kMemifSpareBytes : 0;
    const auto step = info_.driver == "net_gve" ? kGveRoomStep : kRoomStep;
    const auto room = buffer_bytes_ != 0 ? std::max(buffer_bytes_, frame) + spare
                                         : base::align_up(frame + kDriverHeaderBytes, step);
    const auto room_total = std::max<std::int32_t>(
        RTE_PKTMBUF_HEADROOM + room, buffer_bytes_ != 0 ? 0 : RTE_MBUF_DEFAULT_BUF_SIZE);
    if (room_total > UINT16_MAX) {
        return fail(ErrorCode::kGeneric,
            fmt::format("{}: mtu={} needs packet buffers of {} bytes, and the device library has at most {}: "
                        "lower it by {} or more",
                info_.name, info_.mtu, room_total, UINT16_MAX,
                base::align_up(room_total - UINT16_MAX, kRoomStep)));
    }
    const std::uint32_t needed =
        info_.rx_ring + info_.tx_ring + kBuffersInHand + 2 * kPoolCacheBuffers + options.buffers_lent;
    const std::uint32_t count = std::bit_ceil(std::max(needed, options.buffers)) - 1;
    // Cards and XDP sockets reach only the memory that the library has given them.
    const bool is_plain = !eal_mode().hugepages && !may_have_firmware() && kind_ != Kind::kAfXdp;
    const auto room_bytes = static_cast<std::uint16_t>(room_total);
    for (std::uint16_t queue = 0; queue < info_.queue_pairs; ++queue) {
        const auto name = fmt::format("fulmar_{}_{}", port_id_, queue);
        auto* pool = is_plain ? make_plain_pool(name, count, kPoolCacheBuffers, room_bytes)
                              : ::rte_pktmbuf_pool_create(
                                    name.c_str(), count, kPoolCacheBuffers, 0, room_bytes, memory_node());
        if (pool == nullptr) {
            return fail(
                ErrorCode::kGeneric, fmt::format("{}: no memory for {} packet buffers of {} bytes ({}): {}",
                                         info_.name, count, room_total, ::rte_strerror(rte_errno),
                                         is_plain ? "free some memory, or lower the port's mtu"
                                                  : "use hugepages, and reserve more of them: sudo " +
                                                        script_path("hugepages") + " 1g --apply"));
        }
        if (spare != 0) {
            align_payloads(*pool);
        }
        pools_.push_back(pool);
        guards_.push_back(is_memif() ? std::make_unique<RegionGuard>() : nullptr);
    }
    return Done{};
}

int Device::memory_node() const {
    return info_.numa_node < 0 ? SOCKET_ID_ANY : info_.numa_node;
}

/// A memif is started, stopped and closed where its peer's messages are handled.
void Device::control(const std::function<void()>& call) {
    if (is_memif()) {
        run_on_interrupt_thread(call);
    } else {
        call();
    }
}

bool Device::link_up() const {
    if (!started_ || is_being_reset() || is_gone()) {
        return false;
    }
    if (may_have_firmware()) {
        return seen_up_.load(std::memory_order_relaxed);  // relaxed: it tells of nothing else
    }
    if (carrier_.active()) {
        return carrier_.up();
    }
    return ask_link();
}

bool Device::ask_link() const {
    rte_eth_link link{};
    return ::rte_eth_link_get_nowait(port_id_, &link) == 0 && link.link_status == RTE_ETH_LINK_UP;
}

bool Device::retry(Instant now) {
    const bool is_up = link_up();
    if (is_memif() && is_up && !std::exchange(was_up_, true)) {
        touch_memif_pages();
    }
    if (kind_ == Kind::kMemifServer) {
        was_up_ = is_up;
    }
    if (kind_ != Kind::kMemifClient) {
        return is_up;
    }
    if (is_up) {
        refusals_ = 0;
        connect_time_ = kConnectTime;
        link_waits_since_ = Instant::never();
        return true;
    }
    if (link_waits_since_ == Instant::never()) {
        link_waits_since_ = now;
    }
    // Connecting, and cleaning up after a lost peer, happen on the library's own thread: leave it the time.
    const auto patience = !started_ ? kSearchTime : was_up_ ? kCleanUpTime : connect_time_;
    if (now - link_waits_since_ < patience) {
        return false;
    }
    if (started_ && !was_up_ && part_ != 0) {
        // The peer may have one queue, and asking again takes its time from the thread that polls.
        connect_time_ = std::min(connect_time_ * 2, kConnectTimeMax);
    }
    refusals_ = started_ && !was_up_ && part_ == 0 ? refusals_ + 1 : 0;
    link_waits_since_ = now;
    was_up_ = false;
    const SigpipeBlocked quiet;
    if (started_) {
        control([this] { ::rte_eth_dev_stop(port_id_); });
    }
    control([this] { started_ = ::rte_eth_dev_start(port_id_) == 0; });
    return link_up();
}

Device::~Device() {
    control_thread_.reset();
    reset_.reset();
    group_filter_.reset();
    if (steering_ != nullptr) {
        steering_->close();
    }
    if (isolation_ != nullptr) {
        isolation_->close();
    }
    const SigpipeBlocked quiet;
    if (kind_ == Kind::kMemifClient && started_ && !was_up_) {
        for (int poll = 0; poll < kGreetingPolls && !link_up(); ++poll) {
            ::rte_delay_us_sleep(kGreetingPoll_us);
        }
    }
    if (is_link_ && configured_ && !is_gone()) {
        (void)tell_mac(info_.mac);
    }
    if (port_id_ < RTE_MAX_ETHPORTS) {
        control([this] {
            if (started_) {
                ::rte_eth_dev_stop(port_id_);
            }
            if (configured_) {
                ::rte_eth_dev_close(port_id_);
            }
        });
    }
    if (sockets_ && kind_ == Kind::kAfXdp) {
        sockets_->close_rest();
    }
    if (!vdev_name_.empty()) {
        ::rte_vdev_uninit(vdev_name_.c_str());
    }
    for (auto* pool : pools_) {
        ::rte_mempool_free(pool);
    }
}

}  // namespace fulmar::pmd_glue
