#include "transport/image_paths.h"

#include "base/plant.h"

namespace fulmar::transport {

ImagePaths::Path* ImagePaths::find(const port::Binding* binding) {
    for (std::size_t i = 0; i < count_; ++i) {
        if (paths_[i].binding == binding) {
            return &paths_[i];
        }
    }
    return nullptr;
}

bool ImagePaths::heard(Instant now, const PacketOrigin& origin) {
    FULMAR_SIM_ASSERT(!is_settled_ || count_ == 1, "only a single path is settled");
    if (Path* known = find(origin.binding)) {
        known->heard = now;
        return false;
    }
    if (count_ == kPathsMax) {
        return false;
    }
    paths_[count_++] = {origin.binding, origin.control, now};
    is_settled_ = false;
    return true;
}

bool ImagePaths::follow(Instant now, const PacketOrigin& origin, Duration silence) {
    Path* path = find(origin.binding);
    if (path == nullptr) {
        return false;
    }
    const bool differs = path->control != origin.control;
    if (differs) {
        path->elsewhere_since = earlier(path->elsewhere_since, now);
        if (now - path->elsewhere_since < silence) {
            return false;
        }
        path->control = origin.control;
    }
    path->elsewhere_since = Instant::never();
    is_settled_ = count_ == 1;
    return differs;
}

bool ImagePaths::ended(const port::Binding* binding, std::int64_t position) {
    if (Path* path = find(binding)) {
        path->has_ended = true;
    }
    end_position_ = std::max(end_position_, position);
    return std::all_of(paths_.begin(), paths_.begin() + static_cast<std::ptrdiff_t>(count_),
        [](const Path& path) { return path.has_ended; });
}

bool ImagePaths::remove(const port::Binding* binding) {
    Path* path = find(binding);
    if (path == nullptr) {
        return false;
    }
    *path = paths_[--count_];
    is_settled_ = false;
    return true;
}

bool ImagePaths::expire(Instant now, Duration timeout) {
    const std::size_t before = count_;
    for (std::size_t i = 0; i < count_ && count_ > 1;) {
        if (now - paths_[i].heard >= timeout) {
            paths_[i] = paths_[--count_];
        } else {
            ++i;
        }
    }
    return count_ != before;
}

void ImagePaths::forgive(Duration silence) {
    for (std::size_t i = 0; i < count_; ++i) {
        paths_[i].heard = paths_[i].heard + silence;
        paths_[i].elsewhere_since = Instant::never();
    }
}

}  // namespace fulmar::transport
