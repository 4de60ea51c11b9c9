#include "client/log_mappings.h"

namespace fulmar::client {

Result<MappedLog> LogMappings::open(std::string_view path) {
    std::shared_ptr<port::Mapping> mapping;
    const auto known = by_path_.find(path);
    if (known != by_path_.end()) {
        mapping = known->second.lock();
    }
    if (mapping == nullptr) {
        FULMAR_TRY(opened, memory_map_->open(std::string(path), true));
        mapping = std::move(opened);
    }
    auto log = layout::LogBuffer::open(mapping->bytes());
    if (!log) {
        return fail(log.error().code, std::string(path) + ": " + log.error().message);
    }
    if (pre_touch_) {
        mapping->map_pages(mapping->bytes());
    }
    by_path_.insert_or_assign(std::string(path), mapping);
    forget_some();
    return MappedLog{std::move(mapping), *log};
}

/// Checks the next few paths, and forgets those that nobody has mapped any more. Each open() adds at most one
/// path and checks several, so unused ones cannot pile up.
void LogMappings::forget_some() {
    constexpr int kChecks = 4;
    auto next = by_path_.upper_bound(last_checked_);
    for (int i = 0; i < kChecks && !by_path_.empty(); ++i) {
        next = next == by_path_.end() ? by_path_.begin() : next;
        last_checked_ = next->first;
        next = next->second.expired() ? by_path_.erase(next) : std::next(next);
    }
}

}  // namespace fulmar::client
