/// Copies of the ARP, IGMP and LACP frames that the kernel receives on an interface.
///
/// A flow rule gives a frame either to a port or to the kernel, and both need these. So the kernel keeps
/// them, and the port reads them from a packet socket.
///
/// threads: collect() by one, take() by one other; take() makes no system call.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "fulmar/result.h"
#include "ring/slot_ring.h"

namespace fulmar::pmd_glue {

/// It has no VLAN tag.
struct KernelFrame {
    std::array<std::byte, 254> bytes{};
    std::uint16_t length = 0;
};

class KernelFrames {
  public:
    /// Takes the frames of one VLAN; 0: those without a tag.
    /// errors: kGeneric with the kernel's reason; it needs CAP_NET_RAW.
    [[nodiscard]] static Result<std::unique_ptr<KernelFrames>> open(unsigned interface, std::uint16_t vlan);
    ~KernelFrames();
    KernelFrames(const KernelFrames&) = delete;
    KernelFrames& operator=(const KernelFrames&) = delete;

    /// Reads what the socket has, and does not wait. What finds no room is dropped, as these protocols
    /// repeat.
    void collect();
    /// False: none waits.
    [[nodiscard]] bool take(KernelFrame& out) { return frames_.pop_burst({&out, 1}) == 1; }

    static constexpr std::size_t kCapacity = 256;

  private:
    explicit KernelFrames(int fd) : fd_(fd) {}

    const int fd_;
    ring::SpscSlotRing<KernelFrame> frames_{kCapacity};
};

}  // namespace fulmar::pmd_glue
