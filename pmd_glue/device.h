/// A poll-mode device: created from a typed description, started, watched and closed. Queues are polled by
/// drivers/packet_dpdk and the raw engine directly through the device library's burst calls.
/// threads: opened and closed by one; each queue pair from one thread; stats and link state from any. While
/// the device runs, a thread of its own makes the control calls.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "fulmar/result.h"
#include "fulmar/time.h"
#include "pmd_glue/card_clock.h"
#include "pmd_glue/control_thread.h"
#include "pmd_glue/device_reset.h"
#include "pmd_glue/device_sockets.h"
#include "pmd_glue/driver_traits.h"
#include "pmd_glue/extended_stats.h"
#include "pmd_glue/group_filter.h"
#include "pmd_glue/interface_check.h"
#include "pmd_glue/isolation.h"
#include "pmd_glue/region_guard.h"
#include "pmd_glue/steering.h"
#include "pmd_glue/xdp_sockets.h"

struct rte_mempool;

namespace fulmar::pmd_glue {

/// Which device, as a user names it.
struct DeviceSpec {
    enum class Kind : std::uint8_t {
        kPci,          ///< target: bus address, 0000:3b:00.0
        kAfPacket,     ///< target: interface
        kAfXdp,        ///< target: interface
        kMemifServer,  ///< target: socket path
        kMemifClient,  ///< target: socket path
        kTap,          ///< target: name of the interface to make
        kRing,         ///< a loop: what is sent comes back
        kNull,         ///< swallows what is sent, never receives
        kVdev,         ///< target: the library's own string, name,arg=value
    };
    Kind kind = Kind::kNull;
    std::string target;
};

using MacBytes = std::array<std::uint8_t, 6>;

inline constexpr std::uint16_t kRingDefault = 1024;  ///< units: descriptors

struct DeviceOptions {
    std::uint16_t queue_pairs = 1;  ///< at most; DeviceInfo says how many the device has of them
    std::uint16_t part = 0;         ///< which of the port's devices this is, from 0; see parts_of_port()
    std::int32_t mtu = 0;       ///< 0: what the device has, at most 1500 unless it says more.  units: bytes
    std::uint16_t rx_ring = 0;  ///< 0: chosen by device.  units: descriptors
    std::uint16_t tx_ring = 0;
    std::uint32_t buffers = 0;       ///< per queue pair, 0: from ring lengths and burst
    std::uint32_t buffers_lent = 0;  ///< per queue pair, held by others than it and who polls it
    /// memif client on hugepages: share our buffers with the peer instead of copying into its ring. For
    /// measurements of one connection only: the driver hands out and then closes the library's own memory
    /// files, so that a second connection, or growing memory, goes wrong.
    bool zero_copy = false;
    bool checksum_offload = true;  ///< where the device offers it
    bool timestamps = true;        ///< of received frames, where the device offers them
    std::uint16_t vlan = 0;        ///< the one that a device which tells VLANs apart lets in; 0: none
    /// The port's IPv4 address in host byte order. On a device that the kernel goes on using, the port
    /// receives only what is sent there. 0: it takes the kernel's frames too.
    std::uint32_t ip = 0;
    bool gives_up_root = false;  ///< the process does so once the device is open
    /// UDP ports that have these bits are steered to the second queue, if there is one. 0: no steering.
    std::uint16_t steered_bits = 0;
    bool is_link = false;           ///< of a bond
    std::optional<MacBytes> mac{};  ///< the port's address, if it is not the device's own
};

/// What became of the options.
struct DeviceInfo {
    std::string name;            ///< as the user typed it, for messages: memif:client:/path
    std::string driver;          ///< the library's driver name
    MacBytes mac{};              ///< its own, when it was opened
    std::int32_t mtu = 0;        ///< largest IP packet.  units: bytes
    std::int32_t frame_max = 0;  ///< largest frame with Ethernet header, without FCS.  units: bytes
    std::uint16_t queue_pairs = 1;
    std::uint16_t rx_ring = 0;
    std::uint16_t tx_ring = 0;
    int numa_node = -1;
    bool hugepages = false;
    bool zero_copy = false;
    bool rx_checksum_offload = false;  ///< IPv4 and UDP verified by the device
    bool tx_checksum_offload = false;
    bool fast_free = false;
    bool carries_checksums = true;  ///< false on memif, ring and null: memory does not flip bits
    /// Its transmit burst copies the bytes of what it takes before it returns, chains included: payloads may
    /// be borrowed for the call.
    bool copies_on_transmit = false;
    bool kernel_senders = false;  ///< frames may carry a pseudo-header sum only (packet taps)
};

/// As counted by the device.
struct DeviceStats {
    std::uint64_t rx_packets = 0;
    std::uint64_t rx_bytes = 0;
    std::uint64_t tx_packets = 0;
    std::uint64_t tx_bytes = 0;
    std::uint64_t rx_missed = 0;  ///< no descriptor or buffer in time
    std::uint64_t rx_errors = 0;
    std::uint64_t tx_errors = 0;
    std::uint64_t rx_no_buffer = 0;  ///< buffer pool was empty

    DeviceStats& operator+=(const DeviceStats& other);
};

class Device {
  public:
    /// Creates, configures and starts. A memif client whose server is not there yet is no error: its link
    /// is down until retry() finds it.
    /// errors: kGeneric, one line: what, why, how to mend it. Needs start_eal().
    [[nodiscard]] static Result<std::unique_ptr<Device>> open(
        const DeviceSpec& spec, const DeviceOptions& options);
    ~Device();
    Device(const Device&) = delete;
    Device& operator=(const Device&) = delete;

    [[nodiscard]] const DeviceInfo& info() const { return info_; }
    [[nodiscard]] std::uint16_t port_id() const { return port_id_; }
    [[nodiscard]] rte_mempool* pool(std::uint16_t queue) const { return pools_[queue]; }
    /// Brackets bursts on devices whose memory can vanish under a poll; null elsewhere.
    [[nodiscard]] RegionGuard* guard(std::uint16_t queue) const { return guards_[queue].get(); }

    /// A stopped device must not be polled.
    [[nodiscard]] bool started() const { return started_; }
    /// False while the device is being reset, or once its card is removed. Who polls a queue asks from time
    /// to time, and stops.
    /// threads: the queue's, while it polls nothing.
    [[nodiscard]] bool may_poll(std::uint16_t queue) {
        return (reset_ == nullptr || reset_->may_poll(queue)) && !is_gone();
    }
    /// Its card was removed, or its interface deleted. threads: any.
    [[nodiscard]] bool is_gone() const { return is_gone_; }
    /// The port's address. It changes when an interface is made again. threads: any.
    [[nodiscard]] MacBytes mac() const;
    /// Null unless the device stamps the frames that it receives.
    [[nodiscard]] const CardClock* clock() const { return clock_.get(); }
    /// Its driver sends frames of its own only within a transmit burst, which may be empty.
    [[nodiscard]] bool needs_bursts() const { return traits_.is_bond; }
    /// How often the device has asked to be reset. threads: any.
    [[nodiscard]] std::uint64_t resets() const { return reset_ == nullptr ? 0 : reset_->count(); }
    /// The device has not taken all multicast groups. threads: any.
    [[nodiscard]] bool refuses_groups() const {
        return group_filter_ != nullptr && group_filter_->is_refused();
    }
    /// Why it has not, that it is gone, or why a reset does not succeed, one line; empty: nothing is wrong.
    /// threads: any.
    [[nodiscard]] std::string trouble() const;
    /// To the second queue; null: there is nothing to steer.
    [[nodiscard]] const std::shared_ptr<Steering>& steering() const { return steering_; }
    /// Null unless the kernel goes on using the device.
    [[nodiscard]] KernelFrames* kernel_frames() const {
        return isolation_ == nullptr ? nullptr : &isolation_->kernel_frames();
    }
    /// The kernel's interface on the device, if it has one.
    [[nodiscard]] std::string kernel_interface() const {
        return isolation_ != nullptr ? isolation_->interface() : tapped_interface_;
    }
    /// As of the last look. Some devices ask the kernel: call at a modest rate.
    [[nodiscard]] bool link_up() const;
    /// Starts again what needs its peer to start (a memif client), once the last attempt had time to come
    /// up. threads: the one that polls, while it polls nothing. Returns link_up().
    bool retry(Instant now);

    /// Lets the frames of these multicast groups in, and no others from soon on. threads: one, that may poll.
    void set_groups(std::span<const std::uint32_t> groups);

    /// Never waits for a device. The figures of one that may have firmware are up to half a second old.
    /// They never fall, even if the device starts from zero again.
    [[nodiscard]] DeviceStats stats() const;
    [[nodiscard]] const ExtendedStats& extended_stats() const { return *extended_; }

  private:
    Device() = default;

    Status create(const DeviceSpec& spec, const DeviceOptions& options);
    /// Creates the virtual device. Returns 0 or the error of DPDK.
    [[nodiscard]] int probe();
    Status find_port(const DeviceSpec& spec);
    Status configure(const DeviceOptions& options);
    Status isolate(const DeviceOptions& options, unsigned interface);
    Status make_pools(const DeviceOptions& options);
    Status apply_configuration();
    Status setup_queues();
    Status start_device();
    Status start(const DeviceOptions& options);
    void start_control();
    void control_round();
    void slow_round();
    void update_stats() const;
    Status take_apart();
    Status set_up_again();
    Status restart();
    void choose_offloads(const DeviceOptions& options, std::uint64_t rx_offered, std::uint64_t tx_offered);
    Status ask_for_stamps(std::uint64_t rx_offered);
    void make_group_filter();
    void watch_card(const std::string& address);
    void check_presence();
    [[nodiscard]] std::string explain_absence() const;
    Status make_again();
    void set_mac(const MacBytes& address);
    [[nodiscard]] MacBytes ask_mac() const;
    Status tell_mac(const MacBytes& address);
    [[nodiscard]] int memory_node() const;
    /// With the device library's reason.
    [[nodiscard]] Unexpected<Error> failure(const std::string& what, int error) const;
    void control(const std::function<void()>& call);
    [[nodiscard]] bool ask_link() const;
    /// Drivers of the other kinds answer from memory or by a quick system call, and never ask for a reset.
    [[nodiscard]] bool may_have_firmware() const {
        return kind_ == DeviceSpec::Kind::kPci || kind_ == DeviceSpec::Kind::kVdev;
    }
    [[nodiscard]] bool is_being_reset() const { return reset_ != nullptr && reset_->is_away(); }
    bool is_memif() const {
        return kind_ == DeviceSpec::Kind::kMemifServer || kind_ == DeviceSpec::Kind::kMemifClient;
    }

    DeviceSpec::Kind kind_ = DeviceSpec::Kind::kNull;
    DeviceInfo info_;
    DriverTraits traits_;
    std::string vdev_name_;  ///< empty for PCI
    std::string vdev_arguments_;
    std::string driver_link_;  ///< of a card, in /sys
    bool is_link_ = false;
    std::atomic<std::uint64_t> mac_{0};
    std::uint16_t port_id_ = 0xFFFF;
    bool configured_ = false;
    bool started_ = false;
    bool was_up_ = false;           ///< since the last start
    std::atomic<int> refusals_{0};  ///< by a memif's server, since the link was last up
    std::uint16_t part_ = 0;
    Duration connect_time_;
    Instant link_waits_since_ = Instant::never();
    std::int32_t buffer_bytes_ = 0;  ///< data room the driver asked for, 0: none in particular
    std::uint16_t vlan_ = 0;         ///< that the device has to be told
    std::int32_t kernel_mtu_ = 0;    ///< of a device that the kernel shares, when it was opened
    bool has_link_interrupt_ = false;
    std::uint64_t rx_offloads_ = 0;
    std::uint64_t tx_offloads_ = 0;
    std::vector<rte_mempool*> pools_;
    std::vector<std::unique_ptr<RegionGuard>> guards_;
    std::string tapped_interface_;               ///< of the kernel, below a packet tap
    std::unique_ptr<Isolation> isolation_;       ///< of devices that the kernel goes on using
    std::unique_ptr<GroupFilter> group_filter_;  ///< of devices that could get others' frames
    CarrierProbe carrier_;
    mutable std::optional<DeviceSockets> sockets_;  ///< `stats_mutex_` guards the taking of its count.
    std::shared_ptr<Steering> steering_;
    std::unique_ptr<DeviceReset> reset_;  ///< of devices that may ask for one, or are made again

    mutable std::mutex stats_mutex_;  ///< of those who write the next two; nobody waits for it
    mutable DeviceStats raw_stats_;   ///< the device's last answer
    mutable DeviceStats seen_stats_;

    // Written by the control thread.
    std::atomic<bool> seen_up_{false};
    std::atomic<bool> is_gone_{false};
    std::atomic<bool> may_make_again_{false};
    std::unique_ptr<CardClock> clock_;
    std::unique_ptr<ExtendedStats> extended_;
    std::chrono::steady_clock::time_point next_slow_round_;
    std::unique_ptr<ControlThread> control_thread_;
};

/// What a port is made of.
struct PortParts {
    std::uint16_t devices = 1;
    XdpClaim claim;  ///< outlives the devices
};

/// A memif and an af_xdp have one queue pair each, so a port with several of them is as many devices: a
/// memif's ends cannot tell how many queues the other has, and one that the peer lacks has no link; the
/// library's af_xdp takes several queues only from some interfaces. `most` is for interfaces that spread
/// packets over more queues than queue_pairs, as packets in the others would be lost.
/// errors: kGeneric; an interface that is missing or in use, or spreads packets over more queues than `most`.
[[nodiscard]] Result<PortParts> parts_of_port(
    const DeviceSpec& spec, std::uint16_t queue_pairs, std::uint16_t most);

/// `af_packet:veth0`: how a user writes it.
[[nodiscard]] std::string to_string(const DeviceSpec& spec);

}  // namespace fulmar::pmd_glue
