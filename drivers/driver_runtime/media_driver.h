/// Starts a driver on this machine from settings: what fulmard and the embedded MediaDriver share.
/// threads: start-up.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "agent/feed_gate.h"
#include "drivers/driver_runtime/driver_settings.h"
#include "fulmar/driver.h"
#include "port/endpoint.h"

namespace fulmar::drivers {

struct DriverCallbacks {
    std::function<void(const Error&)> on_error;
    std::function<void()> on_terminate;
    std::function<void(const std::string& line)> on_notice;
    agent::FeedGate feed_gate{};
};

/// settings: as loaded; what follows from others is filled in here. threading_mode kInvoker: the caller
/// polls; has_resource_thread: all but what blocks.
/// errors: as MediaDriver::start
[[nodiscard]] Result<std::unique_ptr<MediaDriver>> start_driver(
    DriverSettings settings, DriverCallbacks callbacks, bool has_resource_thread = false);

/// As MediaDriver::start(), but close() does not drain. Members, archives and the tool have protocols of
/// their own that tell what has arrived, and must not wait for a peer that hangs.
[[nodiscard]] Result<std::unique_ptr<MediaDriver>> start_driver(
    MediaDriverOptions options, agent::FeedGate feed_gate = {});

/// As MediaDriver::drain(), but it does not count what earlier clients have left for receivers that are gone.
[[nodiscard]] std::int64_t drain_daemon(MediaDriver& driver);

/// Returns the line that reports what MediaDriver::drain() has left.
[[nodiscard]] inline std::string undelivered_text(std::int64_t bytes) {
    return "the driver closes with " + std::to_string(bytes) +
           " bytes that no receiver has confirmed, so messages may be lost: check that the subscribers run "
           "and read";
}

/// Refuses what a start would refuse, as far as that shows without opening a directory or a port.
[[nodiscard]] Status check_driver(const DriverSettings& settings);
[[nodiscard]] Status check_driver(MediaDriverOptions options);

/// Returns the settings that a driver with these options would have. Their directory may be another one.
[[nodiscard]] Result<DriverSettings> settings_of(MediaDriverOptions options);

/// Whom the process becomes when this driver starts. A program opens its own files after that, so that they
/// do not belong to root. Wrong settings give an empty one.
[[nodiscard]] Identity identity_of(MediaDriverOptions options);

/// Conductor, sender and receiver have each finished a poll since the last call: what a watchdog wants to
/// know. Always true for a driver that its program polls. `driver` comes from start_driver() or
/// MediaDriver::start().
/// threads: one, and not during close().
[[nodiscard]] bool agents_have_polled(MediaDriver& driver);

/// Returns the number of the port that has this address as its own, or -1. Its counters have that
/// registration id.
[[nodiscard]] std::int64_t port_with(MediaDriver& driver, const port::IpAddress& address);

}  // namespace fulmar::drivers
