/// Lets a replica apply a switch of versions before it has read that switch's log entry.
///
/// A switch normally takes effect at its entry. Two kinds take effect earlier in the log
/// (lib/decisions/0087): a switch at the place of a parked replica, and the undoing of the previous switch.
/// The leader announces both kinds in its answers to heartbeats. The replica switches at the earlier place,
/// and ignores all other switches and state hashes between that place and the entry.
/// threads: plain values, with no shared state.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "sequencer/order/rules.h"

namespace fulmar::sequencer {

class Foresight {
  public:
    /// Add changes in the order of their entries. `position` is the log position of the replica's state.
    void add(const RuleChange& change, std::int64_t position) {
        unread_.push_back(change);
        if (change.is_switch() && position <= change.position) {
            ahead_.push_back(change);
        }
    }
    [[nodiscard]] bool has(const RuleChange& change) const { return std::ranges::count(unread_, change) > 0; }
    /// The replica has read this entry. Returns whether the change was known, and forgets it.
    bool on_read(const RuleChange& change) { return std::erase(unread_, change) > 0; }

    /// Whether this entry changes the version, and must be ignored because a known switch replaces it.
    [[nodiscard]] bool overrules(const RuleChange& change) const {
        const bool is_of_versions =
            change.kind <= ChangeKind::kCancelled || change.kind == ChangeKind::kAbandoned;
        return is_of_versions && std::ranges::any_of(unread_, [&](const RuleChange& each) {
            return each.position <= change.logged_at && change.logged_at < each.logged_at;
        });
    }
    /// Whether a known switch applies at this index. Other replicas may then have had another state there.
    [[nodiscard]] bool covers(std::uint64_t index) const {
        return std::ranges::any_of(unread_, [index](const RuleChange& each) { return each.index <= index; });
    }

    /// Whether a known switch has not taken effect yet.
    [[nodiscard]] bool has_switch_ahead() const { return !ahead_.empty(); }
    [[nodiscard]] bool has_switch_at(const Place& at) const {
        return !ahead_.empty() && at.position >= ahead_.front().position && at.index >= ahead_.front().index;
    }
    /// Returns the switch that takes effect at this place, if any. Each switch is returned once.
    [[nodiscard]] std::optional<RuleChange> reach(const Place& at) {
        if (!has_switch_at(at)) {
            return std::nullopt;
        }
        const RuleChange due = ahead_.front();
        ahead_.erase(ahead_.begin());
        return due;
    }

  private:
    std::vector<RuleChange> unread_;  // all known changes
    std::vector<RuleChange> ahead_;   // the switches among them that have not taken effect
};

}  // namespace fulmar::sequencer
