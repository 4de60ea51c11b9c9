/// Makes one replica follow its application's rules: which version it acts as, and which messages and timers
/// it skips (lib/decisions/0069, 0086 and 0121).
///
/// A replica gets the rules from the leader when it starts, and then reads each change in the log. If its
/// build can act as the new version, it switches in place. If a change invalidates the state that it has
/// computed, the replica ends, and must restart from a state that follows the new rules.
/// threads: the replica's thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "fulmar/application.h"
#include "sequencer/application/call_guard.h"
#include "sequencer/application/foresight.h"
#include "sequencer/application/group_agreement.h"
#include "sequencer/order/fault.h"
#include "sequencer/order/place.h"
#include "sequencer/order/rules.h"

namespace fulmar::sequencer {

class VersionRules {
  public:
    /// What reading a change has done.
    enum class Effect : std::uint8_t {
        kOther,
        kSwitchedInPlace,
        kForeseen,  ///< The replica has applied this change, or one that replaces it, ahead of the entry.
    };

    /// `version` is the build's own, which is the newest that it can act as.
    VersionRules(
        std::uint32_t version, Application& application, GroupAgreement& agreement, CallGuard& guard);

    /// Sets the id under which the application is registered. Changes for other ids are ignored.
    void set_application(ApplicationId id);
    [[nodiscard]] ApplicationId application() const { return application_id_; }
    /// Lets a rehearsal follow the log's switches. Otherwise it keeps its version.
    void rehearse_switches() { rehearses_switches_ = true; }
    /// Call it before the application loads the state of this log position. The application acts as `version`
    /// if it can, and as its own otherwise. Inside a hand-over to that version, the replica takes over.
    void begin_under(const Rules& rules, std::uint32_t version, std::int64_t position);

    /// Handles the log's entry for a change. `index` is the last one before the entry.
    [[nodiscard]] Effect on_change(ApplicationId application, const RuleChange& change, std::uint64_t index);
    /// The replica has followed the rules up to this log position.
    [[nodiscard]] std::int64_t rules_read() const { return rules_read_; }
    /// Call it at the log's end. It ends the replica if the log lacks a change that the replica has applied.
    void on_live(std::uint64_t index);

    // ---- versions

    /// The version that the application acts as now.
    [[nodiscard]] std::uint32_t version() const { return version_; }
    /// The versions that this build can act as.
    [[nodiscard]] VersionRange versions() const { return versions_; }
    /// The hand-over that the replica takes part in, until it reads its end.
    [[nodiscard]] const std::optional<RuleChange>& hand_over() const { return hand_over_; }
    [[nodiscard]] bool is_taking_over() const { return hand_over_ && hand_over_->to == version_; }
    /// Takes the switches that apply before their entries from the leader's rules. `at` is the host's place.
    /// The host must not be taking a snapshot.
    void learn_switches(const Rules& rules, const Place& at);
    [[nodiscard]] const Foresight& foresight() const { return foresight_; }
    /// Applies such a switch if it is due at this place, and returns whether it has.
    [[nodiscard]] bool reach(std::int64_t position, std::uint64_t index);
    /// Only the planted bug kSwitchedLate needs this.
    void apply_late_switch();

    // ---- skips

    /// Takes the skips after this index from the leader's rules, ahead of their entries.
    void adopt_skips(const Rules& rules, std::uint64_t index);
    [[nodiscard]] bool skips(const Fault& call) const { return call.is_skipped_by(skips_); }
    [[nodiscard]] bool skips_timer(std::uint64_t index, std::uint64_t timer) const {
        return !skips_.changes().empty() &&
               skips({.callback = Callback::kTimer, .index = index, .timer = timer});
    }
    /// Returns whether the message at this index is skipped, and moves CallGuard::checked_from() past it.
    [[nodiscard]] bool take_skip(std::uint64_t index);
    /// Whether the state at this index depends on a skip whose entry the replica has not read. A restore may
    /// undo that skip.
    [[nodiscard]] bool anticipates_skip(std::uint64_t index) const {
        return std::ranges::any_of(
            unread_skips_, [index](const RuleChange& each) { return each.index <= index; });
    }

  private:
    /// Tells the guard the first skipped index from this one on.
    void check_next_skip(std::uint64_t from);
    /// Tells the application its version for the events after this index.
    void act_as(std::uint32_t version, std::uint64_t index);
    /// Returns nothing if the change makes this replica's state useless.
    [[nodiscard]] std::optional<Effect> follow(const RuleChange& change);
    void end_for(const RuleChange& change, std::uint64_t index);

    Application& application_;
    GroupAgreement& agreement_;
    CallGuard& guard_;
    ApplicationId application_id_ = 0;
    std::int64_t rules_read_ = 0;

    std::uint32_t version_;
    VersionRange versions_;
    std::optional<RuleChange> hand_over_;
    Foresight foresight_;
    bool rehearses_switches_ = false;
    std::optional<std::uint32_t> late_version_;  // for apply_late_switch()

    Rules skips_;                           // the skips that the replica applies
    std::vector<std::uint64_t> skipped_;    // the indexes of skipped messages, sorted
    std::vector<RuleChange> unread_skips_;  // those whose entries it has not read yet
};

}  // namespace fulmar::sequencer
