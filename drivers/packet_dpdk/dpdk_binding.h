/// A UDP endpoint on a DPDK port, or one of the several that a multicast group may have there.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "drivers/packet_dpdk/port_groups.h"
#include "drivers/packet_dpdk/udp_ports.h"
#include "net/ip_stack.h"
#include "pmd_glue/steering.h"
#include "port/packet_port.h"

namespace fulmar::drivers {

/// Binding::Losses as of the port's last statistics. relaxed: they guard nothing.
struct PortLosses {
    std::atomic<std::uint64_t> missed{0};
    std::atomic<std::uint64_t> too_long{0};
    std::atomic<std::uint64_t> outages{0};
};

class DpdkBinding final : public port::Binding {
  public:
    static constexpr std::uint16_t kNoIndex = 0xFFFF;
    using Steerings = std::vector<std::shared_ptr<pmd_glue::Steering>>;

    /// It has taken local.port, and gives it back. `steerings` have that port meanwhile.
    DpdkBinding(port::Endpoint local, const port::BindRequest& request, std::shared_ptr<UdpPorts> ports,
        Steerings steerings = {})
        : DpdkBinding(local, request) {
        ports_ = std::move(ports);
        steerings_ = std::move(steerings);
        for (const auto& steering : steerings_) {
            steering->add(local_.port);
        }
    }
    /// It has joined the group local.ip for `group_source`, and leaves it.
    DpdkBinding(port::Endpoint local, const port::BindRequest& request, std::shared_ptr<PortGroups> groups,
        std::uint32_t group_source)
        : DpdkBinding(local, request) {
        groups_ = std::move(groups);
        group_source_ = group_source;
    }
    ~DpdkBinding() override {
        if (is_in_group()) {
            groups_->leave(local_.ip.to_v4(), group_source_);
            return;
        }
        for (const auto& steering : steerings_) {
            steering->remove(local_.port);
        }
        ports_->give_back(local_.port);
    }

    [[nodiscard]] port::Endpoint local() const override { return local_; }
    [[nodiscard]] Losses losses() const override {
        return {port_losses->missed.load(std::memory_order_relaxed),
            port_losses->too_long.load(std::memory_order_relaxed),
            port_losses->outages.load(std::memory_order_relaxed)};
    }
    [[nodiscard]] std::string describe() const override {
        const int usual = is_in_group() ? 1 : wire::kIpv4TtlDefault;
        return std::string("DPDK transport: ") + (is_for_sender_ ? "SENDER" : "RECEIVER") + " bind " +
               port::to_string(local_) + " ttl " + std::to_string(ttl_ != 0 ? ttl_ : usual);
    }
    [[nodiscard]] std::uint16_t udp_port() const { return local_.port; }
    [[nodiscard]] net::TxSource source() const { return source_; }
    [[nodiscard]] bool is_in_group() const { return groups_ != nullptr; }

    std::uint16_t index = kNoIndex;  ///< in its queue while delivery is on; the queue's thread only
    std::shared_ptr<const PortLosses> port_losses;

  private:
    DpdkBinding(port::Endpoint local, const port::BindRequest& request)
        : local_(local),
          ttl_(static_cast<std::uint8_t>(std::clamp(request.ttl, 0, 255))),
          is_for_sender_(request.is_for_sender),
          source_(local.port, ttl_, request.tos) {}

    port::Endpoint local_;
    std::uint8_t ttl_;  ///< 0: the usual one
    bool is_for_sender_;
    net::TxSource source_;
    std::shared_ptr<UdpPorts> ports_;
    Steerings steerings_;
    std::shared_ptr<PortGroups> groups_;
    std::uint32_t group_source_ = PortGroups::kAnySource;
};

}  // namespace fulmar::drivers
