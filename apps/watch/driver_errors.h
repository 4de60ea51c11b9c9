/// Reads the distinct errors of a driver, and of the member or the archives in its directory.
/// threads: any.
#pragma once

#include <functional>

#include "apps/watch/driver_view.h"
#include "layout/error_log.h"

namespace fulmar::watch {

/// Returns false if a log is damaged after the errors that were visited.
[[nodiscard]] bool for_each_error(
    const DriverView& driver, const std::function<void(const layout::ErrorRecord&)>& visit);

}  // namespace fulmar::watch
