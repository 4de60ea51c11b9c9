/// A running driver's sealed links: the ports around its ports, and the keeper's thread.
/// threads: the one that starts and closes the driver.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "drivers/driver_runtime/agent_runner.h"
#include "drivers/driver_runtime/driver_settings.h"
#include "drivers/driver_runtime/port_factory.h"
#include "drivers/secure_dir/secure_folder.h"
#include "secure/links.h"

namespace fulmar::drivers {

class SealedLinks {
  public:
    /// Seals the ports, which must be closed before this object goes.
    /// errors: those of read_secure_folder().
    [[nodiscard]] static Result<std::unique_ptr<SealedLinks>> create(
        const DriverSettings& settings, port::Clock& clock, OpenPorts& ports);

    SealedLinks(std::unique_ptr<secure::Links> links, SecureFolder folder, port::Clock& clock);

    [[nodiscard]] secure::Links& links() { return *links_; }
    /// Call this after the driver's core is made.
    [[nodiscard]] Status start() { return runner_.start(); }
    void stop() { runner_.stop(); }

  private:
    std::unique_ptr<secure::Links> links_;
    FolderWatch folder_;
    AgentRunner runner_;
};

}  // namespace fulmar::drivers
