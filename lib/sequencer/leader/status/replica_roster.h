/// Remembers which standbys are running, and which version each replica runs, for the status and the
/// counters. No decision depends on this. It is not in the log, so a new leader begins with an empty roster.
/// threads: the member's thread.
/// bounds: kStandbysMax standbys. They have no session, so the limit on sessions does not bound them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cluster/session_table.h"
#include "fulmar/application.h"
#include "fulmar/time.h"

namespace fulmar::sequencer {

struct StandbyReport {
    SourceId application = 0;
    std::string name;
    std::uint32_t version = 0;
    std::uint64_t applied = 0;  ///< It is 0 while the standby catches up, and after it has diverged.
    Instant heard;
};

class ReplicaRoster {
  public:
    static constexpr std::size_t kStandbysMax = 256;
    /// A standby announces itself four times a second.
    static constexpr Duration kStandbyTimeout = seconds(3);

    void take(StandbyReport report) {
        const auto known = std::ranges::find_if(standbys_, [&report](const StandbyReport& each) {
            return each.application == report.application && each.name == report.name;
        });
        if (known != standbys_.end()) {
            *known = std::move(report);
        } else if (standbys_.size() < kStandbysMax) {
            standbys_.push_back(std::move(report));
        }
    }
    void set_version(cluster::SessionId replica, std::uint32_t version) { versions_[replica] = version; }
    /// Drops silent standbys, and the versions of sessions for which `is_open(session)` is false.
    template <class IsOpen>
    void keep(Instant now, IsOpen&& is_open) {
        std::erase_if(
            standbys_, [now](const StandbyReport& each) { return now - each.heard > kStandbyTimeout; });
        std::erase_if(versions_, [&is_open](const auto& each) { return !is_open(each.first); });
    }
    void clear() {
        standbys_.clear();
        versions_.clear();
    }

    /// The standbys of all applications. One that was just promoted stays here until it times out.
    [[nodiscard]] std::span<const StandbyReport> standbys() const { return standbys_; }
    /// It is empty for a replica that is catching up.
    [[nodiscard]] std::optional<std::uint32_t> version(cluster::SessionId replica) const {
        const auto found = versions_.find(replica);
        return found == versions_.end() ? std::nullopt : std::optional(found->second);
    }

  private:
    std::vector<StandbyReport> standbys_;
    std::map<cluster::SessionId, std::uint32_t> versions_;
};

}  // namespace fulmar::sequencer
