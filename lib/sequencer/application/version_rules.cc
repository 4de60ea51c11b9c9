#include "sequencer/application/version_rules.h"

#include <string>
#include <utility>

#include "base/plant.h"

namespace fulmar::sequencer {

VersionRules::VersionRules(
    std::uint32_t version, Application& application, GroupAgreement& agreement, CallGuard& guard)
    : application_(application),
      agreement_(agreement),
      guard_(guard),
      version_(version),
      versions_{version, version} {
    guard_.call_in_setup(name_of(Callback::kConstruction),
        [&] { versions_.oldest = std::min(application.oldest_version().value_or(version), version); });
}

void VersionRules::set_application(ApplicationId id) {
    application_id_ = id;
    agreement_.set_registered(id != 0);
}

void VersionRules::begin_under(const Rules& rules, std::uint32_t version, std::int64_t position) {
    rules_read_ = position;
    agreement_.begin_under(rules, position);
    skipped_ = rules.skipped();
    check_next_skip(0);
    guard_.finish_setup();
    act_as(versions_.has(version) ? version : versions_.newest, 0);
    for (const RuleChange& each : rules.changes()) {
        const bool is_open =
            each.kind == ChangeKind::kBegun || (each.kind == ChangeKind::kDone && position <= each.logged_at);
        const bool is_inside = is_open && !each.is_abandoned && position > each.position &&
                               !agreement_.is_rehearsing() && (!each.is_parked || version_ == each.to);
        if (is_inside) {
            hand_over_ = each;
        }
        if (position <= each.logged_at && (each.reaches_back() || (is_inside && each.is_parked))) {
            foresight_.add(each, position);
        }
        if (each.is_skip()) {
            skips_.apply(each);
        }
        if (each.is_skip() && position <= each.logged_at && !agreement_.is_rehearsing()) {
            unread_skips_.push_back(each);
        }
    }
}

VersionRules::Effect VersionRules::on_change(
    ApplicationId application, const RuleChange& change, std::uint64_t index) {
    if (application != application_id_ || change.logged_at < rules_read_ || guard_.error()) {
        return Effect::kOther;
    }
    if (change.kind == ChangeKind::kAccepted) {
        agreement_.on_accepted(change);
    }
    const bool is_foreseen = foresight_.on_read(change) || foresight_.overrules(change);
    if (agreement_.is_rehearsing()) {
        if (rehearses_switches_ && !is_foreseen && change.is_switch() && change.to != version_ &&
            versions_.has(change.to)) {
            act_as(change.to, index);
        }
        return Effect::kOther;
    }
    if (is_foreseen && hand_over_ && change.ends(*hand_over_)) {
        hand_over_.reset();
    }
    const std::optional<Effect> effect = is_foreseen ? Effect::kForeseen : follow(change);
    if (!effect) {
        end_for(change, index);
        return Effect::kOther;
    }
    rules_read_ = change.logged_at + 1;
    return *effect;
}

std::optional<VersionRules::Effect> VersionRules::follow(const RuleChange& change) {
    bool is_state_valid = true;
    switch (change.kind) {
        case ChangeKind::kInPlace:
            if (change.is_parked || version_ != change.from || !versions_.has(change.to)) {
                return std::nullopt;
            }
            if (FULMAR_PLANTED(kSwitchedLate)) {
                late_version_ = change.to;
                break;
            }
            act_as(change.to, change.index);
            return Effect::kSwitchedInPlace;
        case ChangeKind::kAbandoned: return std::nullopt;
        case ChangeKind::kBegun:
            if (version_ == change.from && !change.is_parked) {
                hand_over_ = change;
            }
            break;
        case ChangeKind::kDone:
        case ChangeKind::kCancelled:
            is_state_valid = is_taking_over() == (change.kind == ChangeKind::kDone);
            hand_over_.reset();
            break;
        case ChangeKind::kSkipped:
        case ChangeKind::kTimerSkipped:
            std::erase(unread_skips_, change);
            is_state_valid = std::ranges::count(skips_.changes(), change) > 0;
            break;
        default: break;
    }
    return is_state_valid ? std::optional(Effect::kOther) : std::nullopt;
}

void VersionRules::end_for(const RuleChange& change, std::uint64_t index) {
    guard_.end(EndReason::kMustRestart, index,
        "it " + change.text() + ", so the state of this replica of version " + std::to_string(version_) +
            " is of no use; start it again, and it loads a snapshot or waits for its version's turn");
}

void VersionRules::on_live(std::uint64_t index) {
    std::string undone;
    if (!unread_skips_.empty()) {
        undone = "the skip of index " + std::to_string(unread_skips_.front().index) +
                 ", with which this replica has begun";
    } else if (foresight_.covers(UINT64_MAX) && !agreement_.is_rehearsing()) {
        undone = "a switch that this replica has followed";
    } else if (agreement_.has_unread_acceptance()) {
        undone = "the `continue` with which this replica has begun";
    } else {
        return;
    }
    guard_.end(
        EndReason::kMustRestart, index, "a recovery or a restore has undone " + undone + "; start it again");
}

// ---- versions

void VersionRules::act_as(std::uint32_t version, std::uint64_t index) {
    version_ = version;
    if (versions_.oldest != versions_.newest) {
        const std::uint64_t first_of_version = index == 0 ? 0 : index + 1;
        guard_.call_or_end(Callback::kVersion, first_of_version, [&] { application_.on_version(version); });
    }
}

void VersionRules::apply_late_switch() {
    if (late_version_) {
        act_as(*std::exchange(late_version_, std::nullopt), guard_.cause());
    }
}

bool VersionRules::reach(std::int64_t position, std::uint64_t index) {
    if (guard_.bars_switch_after(index)) {
        return false;
    }
    const bool is_rehearsing = agreement_.is_rehearsing();
    // A tape has no positions.
    const std::optional<RuleChange> due = foresight_.reach({is_rehearsing ? INT64_MAX : position, index, 0});
    if (!due || !versions_.has(due->to) || (is_rehearsing && !rehearses_switches_)) {
        return false;
    }
    act_as(due->to, due->index);
    return true;
}

void VersionRules::learn_switches(const Rules& rules, const Place& at) {
    if (agreement_.is_rehearsing() || guard_.error()) {
        return;
    }
    bool awaits_end = hand_over_.has_value();
    for (const RuleChange& each : rules.changes()) {
        if (awaits_end && each.ends(*hand_over_)) {
            awaits_end = false;
            if (is_taking_over() && each.kind == ChangeKind::kDone) {
                continue;
            }
            if (is_taking_over()) {
                return end_for(each, at.index);
            }
            hand_over_ = each.is_parked ? std::nullopt : hand_over_;
        }
        if (each.reaches_back() && each.logged_at >= rules_read_ && !foresight_.has(each)) {
            const bool is_before = std::max(at.position, rules_read_) <= each.position;
            if (each.kind != ChangeKind::kInPlace || !is_before || !versions_.has(each.to)) {
                return end_for(each, at.index);
            }
            foresight_.add(each, at.position);
        }
    }
    if (const RuleChange* open = rules.hand_over(); open != nullptr && open->is_parked &&
                                                    open->from == version_ && open->hands_over_at(at) &&
                                                    rules_read_ <= at.position) {
        hand_over_ = *open;
        agreement_.take_logged_numbers();  // A snapshot's outbox begins where the order ends.
    }
}

// ---- skips

void VersionRules::adopt_skips(const Rules& rules, std::uint64_t index) {
    for (const RuleChange& each : rules.changes()) {
        if (each.is_skip() && each.index > index && std::ranges::count(skips_.changes(), each) == 0) {
            skips_.apply(each);
            unread_skips_.push_back(each);
        }
    }
    skipped_ = skips_.skipped();
    check_next_skip(index + 1);
}

bool VersionRules::take_skip(std::uint64_t index) {
    check_next_skip(index + 1);
    return std::ranges::binary_search(skipped_, index);
}

void VersionRules::check_next_skip(std::uint64_t from) {
    const auto next = std::ranges::lower_bound(skipped_, from);
    guard_.check_from(next == skipped_.end() ? UINT64_MAX : *next);
}

}  // namespace fulmar::sequencer
