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

  private:
    std::vector<RuleChange> changes_;
};

}  // namespace fulmar::sequencer
