/// The switches that a replica applies before it reads their entries, because they reach back
/// (lib/decisions/0087).
/// threads: values.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "sequencer/order/rules.h"

namespace fulmar::sequencer {

class Foresight {
  public:
    /// Call it in the order of the log. `position` is that of the replica's state.
    void add(const RuleChange& change, std::int64_t position) {
        unread_.push_back(change);
        if (change.is_switch() && position <= change.position) {
            ahead_.push_back(change);
        }
    }
    [[nodiscard]] bool has(const RuleChange& change) const { return std::ranges::count(unread_, change) > 0; }
    /// Returns whether the entry was foreseen.
    bool on_read(const RuleChange& change) { return std::erase(unread_, change) > 0; }

    /// Whether this entry is about versions, and a later one takes its place.
    [[nodiscard]] bool overrules(const RuleChange& change) const {
        const bool is_of_versions =
            change.kind <= ChangeKind::kCancelled || change.kind == ChangeKind::kAbandoned;
        return is_of_versions && std::ranges::any_of(unread_, [&](const RuleChange& each) {
            return each.position <= change.logged_at && change.logged_at < each.logged_at;
        });
    }
    /// Whether other replicas may have had another state at this index, under the rules of that time.
    [[nodiscard]] bool covers(std::uint64_t index) const {
        return std::ranges::any_of(unread_, [index](const RuleChange& each) { return each.index <= index; });
    }

    [[nodiscard]] bool has_switch_ahead() const { return !ahead_.empty(); }
    [[nodiscard]] bool has_switch_at(const Place& at) const {
        return !ahead_.empty() && at.position >= ahead_.front().position && at.index >= ahead_.front().index;
    }
    /// Returns the switch that takes effect at this place, once.
    [[nodiscard]] std::optional<RuleChange> reach(const Place& at) {
        if (!has_switch_at(at)) {
            return std::nullopt;
        }
        const RuleChange due = ahead_.front();
        ahead_.erase(ahead_.begin());
        return due;
    }

  private:
    std::vector<RuleChange> unread_;
    std::vector<RuleChange> ahead_;
};

}  // namespace fulmar::sequencer
