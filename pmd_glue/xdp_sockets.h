/// Makes up for a fault of DPDK's af_xdp driver: it does not notice that another process has the interface.
/// threads: control thread.
#pragma once

#include <string>
#include <utility>

#include "fulmar/result.h"

namespace fulmar::pmd_glue {

/// Keeps other drivers of this network namespace from opening an af_xdp device on an interface. They would
/// fail, and closing theirs would take the interface's program away from ours.
class XdpClaim {
  public:
    XdpClaim() = default;
    /// Waits a moment for a driver that is about to end.  errors: kGeneric, the interface is somebody else's.
    [[nodiscard]] static Result<XdpClaim> take(const std::string& interface_name);
    ~XdpClaim();
    XdpClaim(XdpClaim&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
    XdpClaim& operator=(XdpClaim&&) = delete;

  private:
    int fd_ = -1;  ///< a socket whose name no other can have, and which ends with the process
};

}  // namespace fulmar::pmd_glue
