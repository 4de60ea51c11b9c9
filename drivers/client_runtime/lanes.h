/// The inline drivers of this process by their directories, so that a client finds its driver's lane.
/// threads: any.
#pragma once

#include <memory>
#include <string>

#include "port/lane.h"

namespace fulmar::drivers {

/// The driver that holds `dir` has this lane from now on. Null: that driver ends.
void register_lane(const std::string& dir, std::shared_ptr<port::Lane> lane);
/// Null: no inline driver of this process has a directory that is spelled so.
[[nodiscard]] std::shared_ptr<port::Lane> find_lane(const std::string& dir);

}  // namespace fulmar::drivers
