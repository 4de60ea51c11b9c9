/// The kernel's sockets below an af_xdp or af_packet device. DPDK 22.11 does not say how many packets found
/// their rings full. It also keeps af_xdp's open, and with them the interface's queues, until the process
/// ends.
/// threads: one at a time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace fulmar::pmd_glue {

class DeviceSockets {
  public:
    /// Make it before the device opens its sockets. `family` is AF_XDP or AF_PACKET.
    explicit DeviceSockets(int family) : family_(family), others_(all()) {}
    /// Returns whether an earlier packet socket on that interface is in a fanout group.
    [[nodiscard]] bool has_other_in_fanout(const std::string& interface) const;
    /// Call it after the device has opened them.
    void find();
    /// Returns how many packets have found a ring full since the last call.
    [[nodiscard]] std::uint64_t take_missed();
    /// Call it after the device is closed.
    void close_rest();

  private:
    struct Socket {
        int fd;
        std::uint64_t cookie;  ///< of this socket alone, as numbers of descriptors come again
        bool operator==(const Socket&) const = default;
    };
    [[nodiscard]] std::vector<Socket> all() const;

    int family_;
    std::vector<Socket> others_;
    std::vector<Socket> ours_;
    std::uint64_t xdp_missed_ = 0;  ///< at the last look
};

}  // namespace fulmar::pmd_glue
