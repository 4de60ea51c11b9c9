/// A PacketPort over one poll-mode device, or a bond of several, with its own IP address and no kernel below
/// it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/packet_dpdk/dpdk_queue.h"
#include "drivers/packet_dpdk/udp_ports.h"
#include "fulmar/result.h"
#include "pmd_glue/device.h"
#include "port/packet_port.h"

namespace fulmar::drivers {

struct DpdkPortOptions {
    enum class Checksums : std::uint8_t {
        kAuto,      ///< device where offered, else software; none over shared memory
        kSoftware,  ///< computed and verified by us
        kNone,      ///< UDP checksum 0, nothing verified
    };

    pmd_glue::DeviceSpec device;
    std::vector<pmd_glue::DeviceSpec> links;  ///< of a bond; they take the place of `device`
    net::Lacp lacp = net::Lacp::kOff;
    pmd_glue::DeviceOptions device_options;
    port::IpAddress ip;  ///< none: on memif client 10.77.0.1, server 10.77.0.2; elsewhere required
    int prefix_length = 24;
    port::IpAddress gateway;
    std::uint16_t vlan = 0;  ///< 802.1Q tag of every frame; 0: none
    Checksums checksums = Checksums::kAuto;
    net::AddressClaim::Start claim = net::AddressClaim::Start::kAtOnce;

    static constexpr std::uint16_t kQueuePairsMax = 2;
    /// At most so many, as the device has them; 0: one for each thread. Takes the place of device_options'.
    std::uint16_t queue_pairs = 0;
    /// Sender and receiver are polled by threads of their own. Where the device has one queue pair, the
    /// receiver's works with it for both.
    bool two_threads = false;
    std::string capture;  ///< a file for FrameCapture; empty: none
};

/// threads: open() any; queue() as the seam says.
/// owner: outlives use of its queues; bindings may outlive it. pmd_glue::start_eal() comes first.
class DpdkPort final : public port::PacketPort {
  public:
    /// errors: kInvalidChannel for the address; kGeneric for the device, one line with the mending command.
    [[nodiscard]] static Result<std::unique_ptr<DpdkPort>> open(const DpdkPortOptions& options);
    ~DpdkPort() override;

    [[nodiscard]] std::string_view name() const override { return name_; }
    [[nodiscard]] std::int32_t payload_max() const override;
    [[nodiscard]] port::Endpoint address() const override { return {ip_, 0}; }
    [[nodiscard]] int prefix_length() const override { return prefix_length_; }
    [[nodiscard]] bool has_router() const override { return has_router_; }
    [[nodiscard]] bool has_separate_queues() const override { return sender_ != receiver_; }
    [[nodiscard]] port::PacketQueue& queue(Role role) override {
        return role == Role::kSender ? *sender_ : *receiver_;
    }
    [[nodiscard]] Result<std::unique_ptr<port::Binding>> open(const port::BindRequest& request) override;

    void statistics(port::StatisticsList& out) const override;
    [[nodiscard]] std::string trouble() const override;

    [[nodiscard]] const pmd_glue::Device& device() const { return *devices_.front(); }
    /// How many the port works with.
    [[nodiscard]] std::uint16_t queue_pairs() const { return queue_pairs_; }
    /// As counted by the device. threads: any.
    [[nodiscard]] pmd_glue::DeviceStats device_stats() const;
    [[nodiscard]] bool is_link_up() const;
    [[nodiscard]] const net::NetStats& net_stats() const { return receiver_->net_stats(); }
    /// One line for start-up output: device, driver, address, queues, memory, checksums, timestamps.
    [[nodiscard]] std::string describe() const;
    /// Returns a line for each use that the kernel has for a link of the bond.
    [[nodiscard]] std::vector<std::string> bond_warnings() const;

  private:
    [[nodiscard]] bool is_set_in_any_queue(std::uint64_t net::NetStats::*level) const;
    [[nodiscard]] bool is_router_silent() const { return is_set_in_any_queue(&net::NetStats::router_silent); }
    [[nodiscard]] std::string address_trouble() const;
    [[nodiscard]] Result<std::unique_ptr<port::Binding>> open_in_group(const port::BindRequest& request);
    using Devices = std::vector<std::unique_ptr<pmd_glue::Device>>;

    DpdkPort(
        const DpdkPortOptions& options, port::IpAddress ip, pmd_glue::PortParts made_of, Devices devices);
    [[nodiscard]] static Result<Devices> open_links(
        std::span<const pmd_glue::DeviceSpec> links, pmd_glue::DeviceOptions options);
    void make_bond(net::Lacp lacp);
    [[nodiscard]] std::string bond_trouble() const;
    void add_state_counters(port::StatisticsList& out) const;
    void make_two_queues(const DpdkPortOptions& options, const net::IpStackOptions& stack);
    void add_dpdk_counters(const pmd_glue::DeviceStats& device, port::StatisticsList& out) const;

    std::string name_;
    port::IpAddress ip_;
    int prefix_length_;
    bool has_router_;
    std::uint16_t queue_pairs_;
    const pmd_glue::PortParts parts_;
    Devices devices_;  ///< one, a memif for each queue, or a bond's links
    std::unique_ptr<FrameCapture> capture_;
    std::unique_ptr<PortBond> bond_;
    std::string_view bond_mode_;
    std::unique_ptr<PacketRelay> to_receiver_;  ///< none: one queue
    std::unique_ptr<PacketRelay> to_sender_;
    std::shared_ptr<PortGroups> groups_ = std::make_shared<PortGroups>();
    std::vector<std::unique_ptr<DpdkQueue>> queues_;
    DpdkQueue* sender_ = nullptr;
    DpdkQueue* receiver_ = nullptr;
    std::shared_ptr<UdpPorts> udp_ports_ = std::make_shared<UdpPorts>();
    std::shared_ptr<PortLosses> losses_ = std::make_shared<PortLosses>();
};

}  // namespace fulmar::drivers
