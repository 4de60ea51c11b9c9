/// An application's rules at each position of a stored log. Rules itself has only those of one position.
/// threads: values.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "sequencer/order/rules.h"

namespace fulmar::sequencer {

class RuleHistory {
  public:
    /// Takes changes from entries and from members' snapshots, in any order and any number of times.
    void add(RuleChange change);
    /// In the order of the log.
    [[nodiscard]] std::span<const RuleChange> changes() const { return changes_; }
    /// Returns the rules that the entries before this position make.
    [[nodiscard]] Rules at(std::int64_t position) const;

    /// A replica applies some changes before it reads their entries, so its snapshot may depend on an entry
    /// that follows the snapshot's place. Returns how long a log must be to hold all such entries: 0 if there
    /// are none, and kNever if no part of this log is enough (lib/decisions/0054). listed_at: the position of
    /// the entry that has listed the snapshot, or kNever if that is not known.
    [[nodiscard]] std::int64_t usable_from(const KeptSnapshot& snapshot, std::int64_t listed_at) const;
    static constexpr std::int64_t kNever = INT64_MAX;

  private:
    std::vector<RuleChange> changes_;
};

}  // namespace fulmar::sequencer
