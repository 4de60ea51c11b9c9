/// Finds a media driver: one that runs, or the one that this program links.
///
/// The client's libraries must link without a driver, so they refer to it weakly. The link line of a driver's
/// library names the symbol, since a linker takes nothing from an archive for a weak reference.
/// threads: any.
#pragma once

#include <memory>
#include <string>

#include "fulmar/driver.h"

namespace fulmar::drivers {

struct LinkedDriver {
    /// drains: whether close() delivers first, as after MediaDriver::start().
    Result<std::unique_ptr<MediaDriver>> (*start)(MediaDriverOptions options, bool drains);
    /// Returns a directory that no other driver has.
    std::string (*new_directory)();
    /// Returns the name in the certificate of a secure-dir, or nothing if that cannot be read.
    std::string (*link_name_in)(const std::string& secure_dir);
};

/// Returns null if the program links none.
[[nodiscard]] const LinkedDriver* linked_driver();

/// Whether `dir` or the environment names a driver's directory.
[[nodiscard]] bool is_driver_named(const std::string& dir);
/// Looks whether a driver runs in this directory, without waiting. An empty one stands for the default.
/// With a `counter_type`, the driver must also have such a counter.
[[nodiscard]] Status probe_driver(const std::string& dir, std::int32_t counter_type = -1);

}  // namespace fulmar::drivers
