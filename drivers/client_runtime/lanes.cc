#include "drivers/client_runtime/lanes.h"

#include <map>
#include <mutex>
#include <utility>

namespace fulmar::drivers {

namespace {

struct Lanes {
    std::mutex mutex;
    std::map<std::string, std::shared_ptr<port::Lane>> by_dir;
};

/// It lives to the process's end, since drivers may be destroyed by other statics.
Lanes& all_lanes() {
    static auto* lanes = new Lanes();
    return *lanes;
}

}  // namespace

void register_lane(const std::string& dir, std::shared_ptr<port::Lane> lane) {
    Lanes& lanes = all_lanes();
    const std::lock_guard lock(lanes.mutex);
    if (lane == nullptr) {
        lanes.by_dir.erase(dir);
    } else {
        lanes.by_dir[dir] = std::move(lane);
    }
}

std::shared_ptr<port::Lane> find_lane(const std::string& dir) {
    Lanes& lanes = all_lanes();
    const std::lock_guard lock(lanes.mutex);
    const auto found = lanes.by_dir.find(dir);
    return found == lanes.by_dir.end() ? nullptr : found->second;
}

}  // namespace fulmar::drivers
