/// The media driver that a process starts for itself when it has no other (lib/decisions/0115).
/// threads: any.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "drivers/client_runtime/late_driver.h"
#include "drivers/client_runtime/sealing.h"
#include "fulmar/driver.h"

namespace fulmar::c {

class OwnDriver {
  public:
    /// Returns null if `dir` or the environment names a driver, or if a suitable one runs in the default
    /// directory. Otherwise it starts this process's driver for that sealing unless that runs, and sets
    /// `dir`.
    [[nodiscard]] static Result<std::shared_ptr<OwnDriver>> unless_found(
        std::string& dir, const drivers::Sealing& sealing);

    OwnDriver(std::unique_ptr<MediaDriver> driver, drivers::Sealing sealing)
        : driver_(std::move(driver)), sealing_(std::move(sealing)) {}
    ~OwnDriver() { end(); }
    OwnDriver(const OwnDriver&) = delete;
    OwnDriver& operator=(const OwnDriver&) = delete;

    /// Makes end() deliver what publications have taken. Sessions need no such wait, because their protocol
    /// tells what has arrived.
    void drain_at_end();
    /// Returns why no publication may go on (LateDriver).
    [[nodiscard]] std::optional<std::string> look_for_late_driver(Instant now);
    /// The process's exit calls it too, since the directory would stay otherwise.
    void end();

  private:
    const std::unique_ptr<MediaDriver> driver_;
    const drivers::Sealing sealing_;
    std::mutex mutex_;
    drivers::LateDriver late_driver_;
    bool drains_ = false;
};

}  // namespace fulmar::c
