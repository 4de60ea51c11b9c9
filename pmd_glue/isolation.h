/// A port on a device that the kernel goes on using, such as mlx5. The port receives only what its flow rules
/// match: packets for its own address and for its multicast groups. The kernel receives the rest.
/// threads: the one that makes the device's control calls; kernel_frames() as that class says.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "fulmar/result.h"
#include "pmd_glue/flow_rules.h"
#include "pmd_glue/kernel_frames.h"

namespace fulmar::pmd_glue {

class Isolation {
  public:
    struct Options {
        unsigned interface = 0;  ///< the kernel's index of its interface on the device
        wire::MacAddress mac;
        std::uint32_t ip = 0;  ///< in host byte order
        std::uint16_t vlan = 0;
        bool filters_kernel_vlans = false;  ///< see DriverTraits
        /// One rule takes all multicast UDP from the start, for a process that cannot add rules later.
        bool takes_all_groups = false;
    };

    /// Call it before the device is configured.
    /// errors: kGeneric with the reason alone.
    [[nodiscard]] static Result<std::unique_ptr<Isolation>> begin(
        std::uint16_t port_id, const Options& options);

    /// Gives the started device the rules for the port's address and for these groups.
    /// errors: kGeneric with the driver's reason. The other rules stay in force.
    Status admit(std::span<const std::uint32_t> groups);
    /// A reset has taken all rules from the device.
    void forget() { rules_.forget(); }
    /// Takes all rules back. The device closes after it.
    void close() { (void)rules_.set({}); }

    /// Matches what is sent to the port's address. Any other rule has to match this too, or it would take
    /// the kernel's packets.
    [[nodiscard]] FlowRule own_packets() const;
    [[nodiscard]] const std::string& interface() const { return interface_; }
    [[nodiscard]] KernelFrames& kernel_frames() { return *kernel_frames_; }

  private:
    Isolation(std::uint16_t port_id, const Options& options) : options_(options), rules_(port_id) {}

    Options options_;
    std::string interface_;
    bool kernel_has_address_ = false;  ///< then the port takes UDP only
    FlowRules rules_;
    std::unique_ptr<KernelFrames> kernel_frames_;
};

}  // namespace fulmar::pmd_glue
