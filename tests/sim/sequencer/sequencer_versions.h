/// The oracle's own model of an application's switches and skips. Each check returns what is wrong, or
/// nothing.
/// threads: one.
#pragma once

#include <map>
#include <set>
#include <string>

#include "sequencer/order/rules.h"

namespace fulmar::sim {

class SequencerVersions {
  public:
    void on_registered(std::uint32_t version) { after_.try_emplace(0, version); }
    /// index: the last one before the entry.
    [[nodiscard]] std::string on_change(const sequencer::RuleChange& change, std::uint64_t index) {
        using sequencer::ChangeKind;
        ++counts_[change.kind];
        const bool ends = change.kind == ChangeKind::kDone || change.kind == ChangeKind::kCancelled;
        if (ends != is_handing_over()) {
            return "a hand-over overlaps another change, or ends without having begun";
        }
        if (change.is_switch()) {
            after_[ends ? begun_ : index] = change.to;
        }
        if (change.kind == ChangeKind::kAbandoned) {
            after_.erase(after_.upper_bound(change.index), after_.end());
            after_[change.index] = change.to;
        }
        begun_ = change.kind == ChangeKind::kBegun ? index : 0;
        if (change.kind == ChangeKind::kSkipped) {
            skipped_.insert(change.index);
            return last_cause_ >= change.index ? "a message is skipped that was answered" : "";
        }
        return "";
    }
    [[nodiscard]] std::string on_output(std::uint64_t cause, std::uint32_t version, bool is_of_skip) {
        last_cause_ = cause;
        if (is_handing_over()) {
            return "version " + std::to_string(version) + " writes before the hand-over has ended";
        }
        if (!was_active(version, cause)) {
            return "version " + std::to_string(version) + " answers index " + std::to_string(cause) +
                   ", where it was not active";
        }
        return is_of_skip && !skipped_.contains(cause) ? "a replica has skipped a message by itself" : "";
    }
    void on_throw(std::uint64_t index) { thrown_ = index; }

    [[nodiscard]] std::uint32_t active() const { return after_.empty() ? 1 : after_.rbegin()->second; }
    [[nodiscard]] bool was_active(std::uint32_t version, std::uint64_t index) const {
        const auto next = after_.lower_bound(index);
        return next == after_.begin() || std::prev(next)->second == version;
    }
    [[nodiscard]] bool is_handing_over() const { return begun_ != 0; }
    /// The message that stops the application, or 0.
    [[nodiscard]] std::uint64_t poison() const { return skipped_.contains(thrown_) ? 0 : thrown_; }
    [[nodiscard]] std::uint64_t count(sequencer::ChangeKind kind) const {
        return counts_.contains(kind) ? counts_.at(kind) : 0;
    }

  private:
    std::map<std::uint64_t, std::uint32_t> after_;  // the version that is active after an index
    std::set<std::uint64_t> skipped_;
    std::map<sequencer::ChangeKind, std::uint64_t> counts_;
    std::uint64_t begun_ = 0;
    std::uint64_t last_cause_ = 0;
    std::uint64_t thrown_ = 0;
};

}  // namespace fulmar::sim
