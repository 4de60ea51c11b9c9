/// The multicast groups that a port's bindings are open for. Shared by a port, its queues and its bindings,
/// so that a binding may outlive the port.
/// threads: any, under a lock; whoever polls asks without waiting for it.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <vector>

#include "net/igmp_host.h"

namespace fulmar::drivers {

class PortGroups {
  public:
    static constexpr std::size_t kGroupsMax = 256;
    static constexpr std::size_t kBindingsMax = 1024;
    static constexpr std::size_t kSourcesMax = net::IgmpHost::kSourcesMax;  ///< of one group
    static constexpr std::uint32_t kAnySource = 0;

    /// False when so many groups, bindings or sources are open.
    [[nodiscard]] bool join(std::uint32_t group, std::uint32_t source) {
        const std::lock_guard lock(mutex_);
        auto known = find(group);
        if (bindings_ == kBindingsMax || (known == groups_.end() && groups_.size() == kGroupsMax)) {
            return false;
        }
        if (known == groups_.end()) {
            known = groups_.insert(known, {group, {}});
        }
        auto& by_source = known->bindings;
        if (source != kAnySource && !by_source.contains(source) &&
            by_source.size() - by_source.count(kAnySource) == kSourcesMax) {
            return false;
        }
        ++bindings_;
        if (++by_source[source] == 1) {
            mark_changed();
        }
        return true;
    }

    void leave(std::uint32_t group, std::uint32_t source) {
        const std::lock_guard lock(mutex_);
        const auto known = find(group);
        --bindings_;
        if (--known->bindings[source] == 0) {
            known->bindings.erase(source);
            mark_changed();
        }
        if (known->bindings.empty()) {
            groups_.erase(known);
        }
    }

    /// Rises with each change. relaxed: the mutex orders the groups, this only says that looking is worth
    /// while.
    [[nodiscard]] std::uint32_t version() const { return version_.load(std::memory_order_relaxed); }
    /// Fills in the groups and their version; false, and later again, if somebody is changing them.
    /// `sources` gets those of each group whose bindings all name one.
    [[nodiscard]] bool read(
        std::uint32_t& version, std::vector<std::uint32_t>& out, std::vector<net::GroupSource>& sources) {
        if (!mutex_.try_lock()) {
            return false;
        }
        const std::lock_guard lock(mutex_, std::adopt_lock);
        version = this->version();
        out.clear();
        sources.clear();
        for (const Group& group : groups_) {
            out.push_back(group.ip);
            if (!group.bindings.contains(kAnySource)) {
                for (const auto& [source, count] : group.bindings) {
                    sources.push_back({group.ip, source});
                }
            }
        }
        return true;
    }

  private:
    struct Group {
        std::uint32_t ip = 0;
        std::map<std::uint32_t, std::size_t> bindings;  ///< how many there are, by source
    };

    std::vector<Group>::iterator find(std::uint32_t group) {
        return std::find_if(
            groups_.begin(), groups_.end(), [group](const Group& each) { return each.ip == group; });
    }
    void mark_changed() { version_.fetch_add(1, std::memory_order_relaxed); }

    std::mutex mutex_;
    std::vector<Group> groups_;
    std::size_t bindings_ = 0;
    std::atomic<std::uint32_t> version_{0};
};

}  // namespace fulmar::drivers
