/// Maps the timer ids of a pipeline's stages to distinct ids, so that two stages can use the same id.
///
/// The mapping puts the stage's rank (pipeline_core.h) into the id's high byte. An id that already uses that
/// byte gets an alias from a table instead. The alias lasts until the timer fires or is cancelled.
/// threads: one owner. A new alias reuses the memory of those that have ended.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory_resource>
#include <optional>

#include "fulmar/running_hash.h"

namespace fulmar::sequencer {

class StageTimers {
  public:
    /// The high byte of an alias. Ranks are lower.
    static constexpr std::uint64_t kAliasRank = 255;

    struct Timer {
        std::uint64_t rank = 0;  ///< the number of stages after its own
        std::uint64_t id = 0;

        auto operator<=>(const Timer&) const = default;
    };

    /// Returns the replica's id for a timer that is being scheduled.
    [[nodiscard]] std::uint64_t add(const Timer& timer) {
        if (const auto known = find(timer)) {
            return *known;
        }
        const std::uint64_t alias = timers_.empty() ? kAliasRank << kRankShift : timers_.rbegin()->first + 1;
        (void)restore(alias, timer);
        return alias;
    }
    /// Returns the replica's id, or nothing for a timer that needs an alias and has none.
    [[nodiscard]] std::optional<std::uint64_t> find(const Timer& timer) const {
        if (timer.id <= kIdMask) {
            return timer.rank << kRankShift | timer.id;
        }
        const auto found = aliases_.find(timer);
        return found == aliases_.end() ? std::nullopt : std::optional(found->second);
    }
    /// Returns the stage's timer for an id of the replica, and drops its alias. The rank is kAliasRank if the
    /// alias is unknown.
    Timer remove(std::uint64_t id) {
        const auto alias = timers_.extract(id);
        if (alias.empty()) {
            return {id >> kRankShift, id & kIdMask};
        }
        aliases_.erase(alias.mapped());
        hash_.remove(id, alias.mapped().rank, alias.mapped().id);
        return alias.mapped();
    }

    /// These two are for snapshots. restore() returns false if add() cannot have made the alias.
    [[nodiscard]] const std::pmr::map<std::uint64_t, Timer>& by_alias() const { return timers_; }
    [[nodiscard]] bool restore(std::uint64_t alias, const Timer& timer) {
        if (alias >> kRankShift != kAliasRank || find(timer) || !timers_.emplace(alias, timer).second) {
            return false;
        }
        aliases_.emplace(timer, alias);
        hash_.add(alias, timer.rank, timer.id);
        return true;
    }
    /// The running hash of the aliases.
    [[nodiscard]] std::uint64_t hash() const { return hash_.value(); }

  private:
    static constexpr int kRankShift = 56;
    static constexpr std::uint64_t kIdMask = (std::uint64_t{1} << kRankShift) - 1;

    std::pmr::unsynchronized_pool_resource memory_;
    std::pmr::map<std::uint64_t, Timer> timers_{&memory_};
    std::pmr::map<Timer, std::uint64_t> aliases_{&memory_};
    RunningHash hash_;
};

}  // namespace fulmar::sequencer
