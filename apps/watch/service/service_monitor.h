/// Keeps a recent view of the service for a member's pages. It asks the member as the tool does, as a client
/// of the member's driver. Nothing is asked while nobody looks.
/// threads: any. It asks on a thread of its own, which shares no lock with the member.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "apps/watch/service/service_view.h"

namespace fulmar::watch {

class ServiceMonitor {
  public:
    /// dir: the driver's
    explicit ServiceMonitor(std::string dir);
    ~ServiceMonitor();
    ServiceMonitor(const ServiceMonitor&) = delete;
    ServiceMonitor& operator=(const ServiceMonitor&) = delete;

    /// Returns the newest view with its age, or nothing unless a member works on the driver. It waits up to
    /// 1.5 s if there is no recent view. A member's silence is a verdict.
    [[nodiscard]] std::optional<ServiceView> look();

  private:
    class Core;
    const std::unique_ptr<Core> core_;
};

}  // namespace fulmar::watch
