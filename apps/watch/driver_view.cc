#include "apps/watch/driver_view.h"

#include <algorithm>
#include <fmt/format.h>
#include <unistd.h>

#include "client/driver_advice.h"
#include "cluster/error_file.h"
#include "drivers/memory_map/file_memory_map.h"
#include "drivers/memory_map/system_clock.h"
#include "ring/shm_mpsc_ring.h"

namespace fulmar::watch {

Result<std::unique_ptr<port::Mapping>> open_file(const std::string& dir, std::string_view name) {
    drivers::FileMemoryMap files;
    return files.open(fmt::format("{}/{}", dir, name), false);
}

std::string how_to_start_driver(const std::string& dir) {
    static_assert(client::kMembersFileName == cluster::kErrorFileName);
    drivers::FileMemoryMap memory;
    return client::how_to_start_driver(memory, dir);
}

Result<DriverView> DriverView::open(const std::string& dir) {
    auto mapping = open_file(dir, layout::kCncFileName);
    const std::string path = fmt::format("{}/{}", dir, layout::kCncFileName);
    if (!mapping && drivers::FileMemoryMap().exists(path)) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            ::access(path.c_str(), R_OK) == 0
                ? mapping.error().message
                : fmt::format(
                      "the driver in {} is closed to this user ({}); join the group that owns its files", dir,
                      mapping.error().message));
    }
    if (!mapping) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            fmt::format("no driver in {} ({}); {}", dir, mapping.error().message, how_to_start_driver(dir)));
    }
    DriverView view;
    view.dir_ = dir;
    view.mapping_ = std::move(*mapping);
    if (layout::cnc_version_acquire(view.mapping_->bytes()) == 0) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            fmt::format("the driver in {} is still starting; try again", dir));
    }
    auto cnc = layout::CncFile::open(view.mapping_->bytes());
    if (!cnc) {
        return fail(
            cnc.error().code, fmt::format("{}/{} cannot be read: {}; stop its driver, and {}", dir,
                                  layout::kCncFileName, cnc.error().message, how_to_start_driver(dir)));
    }
    view.cnc_ = *cnc;
    return view;
}

std::int64_t DriverView::heartbeat_age_ms() const {
    const std::span<std::byte> ring = cnc_.to_driver();
    const auto capacity = ring.size() - static_cast<std::size_t>(layout::kRingTrailerLength);
    const auto heartbeat = base::load_acquire<std::int64_t>(ring.data(), capacity + 640);
    // A heartbeat lies in the future after the clock was set back.
    return heartbeat < 0 ? -1 : std::max(drivers::SystemClock().epoch_ms() - heartbeat, std::int64_t{0});
}

}  // namespace fulmar::watch
