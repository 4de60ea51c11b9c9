/// Collects all changes of an application's rules from a stored log, so that the rules at any position can be
/// looked up. A Rules object (rules.h) holds only the rules at one position.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "sequencer/order/rules.h"

namespace fulmar::sequencer {

class RuleHistory {
  public:
    /// Adds a change from a log entry or from a member's snapshot. Changes may be added in any order, and
    /// more than once.
    void add(RuleChange change);
    /// All changes, in the order of the log.
    [[nodiscard]] std::span<const RuleChange> changes() const { return changes_; }
    /// Returns the rules that result from the entries before `position`.
    [[nodiscard]] Rules at(std::int64_t position) const;

    /// Returns the position that a log must reach for `snapshot` to be usable. A replica applies some changes
    /// before it reads their entries, so its snapshot may depend on an entry that follows the snapshot's
    /// place. The result is 0 if there is no such entry, and kNever if no part of this log is enough
    /// (lib/decisions/0054).
    /// listed_at: the position of the entry that has listed the snapshot, or kNever if that is not known.
    [[nodiscard]] std::int64_t usable_from(const KeptSnapshot& snapshot, std::int64_t listed_at) const;
    static constexpr std::int64_t kNever = INT64_MAX;

  private:
    std::vector<RuleChange> changes_;
};

}  // namespace fulmar::sequencer
