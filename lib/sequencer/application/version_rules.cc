// How a replica follows the switches and skips of its application (lib/decisions/0069 to 0071).
#include <algorithm>

#include "base/plant.h"
#include "sequencer/application/replica.h"

namespace fulmar::sequencer {

Replica::Replica(std::string_view group, std::uint32_t version, Application& application)
    : group_(group), version_(version), application_(application), versions_{version, version} {
    const Status asked = try_call(name_of(Callback::kConstruction),
        [&] { versions_.oldest = std::min(application.oldest_version().value_or(version), version); });
    if (!asked) {
        unconstructed_ = asked.error().message;
    }
}

void Replica::begin_under(const Rules& rules, std::uint32_t version, std::int64_t position) {
    rules_read_ = position;
    begin_accepted(rules, position);
    skipped_ = rules.skipped();
    guard_next_skip(0);
    if (!unconstructed_.empty()) {
        const EventMark::Scope scope = marked(Callback::kConstruction, 0);
        note_throw(unconstructed_);
        stop(EndReason::kApplicationFailed, 0, unconstructed_);
    }
    act_as(versions_.has(version) ? version : versions_.newest, 0);
    for (const RuleChange& each : rules.changes()) {
        const bool is_open =
            each.kind == ChangeKind::kBegun || (each.kind == ChangeKind::kDone && position <= each.logged_at);
        const bool is_inside = is_open && !each.is_abandoned && position > each.position &&
                               comparison_ == nullptr && (!each.is_parked || version_ == each.to);
        if (is_inside) {
            hand_over_ = each;
        }
        if (position <= each.logged_at && (each.reaches_back() || (is_inside && each.is_parked))) {
            foresight_.add(each, position);
        }
        if (each.is_skip()) {
            skips_.apply(each);
        }
        if (each.is_skip() && position <= each.logged_at && comparison_ == nullptr) {
            unread_skips_.push_back(each);
        }
    }
}

void Replica::adopt_skips(const Rules& rules, std::uint64_t index) {
    for (const RuleChange& each : rules.changes()) {
        if (each.is_skip() && each.index > index && std::ranges::count(skips_.changes(), each) == 0) {
            skips_.apply(each);
            unread_skips_.push_back(each);
        }
    }
    skipped_ = skips_.skipped();
    guard_next_skip(index + 1);
}

void Replica::guard_next_skip(std::uint64_t from) {
    const auto next = std::ranges::lower_bound(skipped_, from);
    guarded_from_ = error_ ? 0 : next == skipped_.end() ? UINT64_MAX : *next;
}

void Replica::act_as(std::uint32_t version, std::uint64_t index) {
    version_ = version;
    if (versions_.oldest == versions_.newest || error_) {
        return;
    }
    const std::uint64_t first_of_version = index == 0 ? 0 : index + 1;
    const EventMark::Scope scope = marked(Callback::kVersion, first_of_version);
    if (const Status told = try_call("on_version", [&] { application_.on_version(version); }); !told) {
        note_throw(told.error().message);
        stop(EndReason::kApplicationFailed, first_of_version, told.error().message);
    }
}

void Replica::on_change(ApplicationId application, const RuleChange& change, std::uint64_t index) {
    if (application != application_id_ || change.logged_at < rules_read_ || error_) {
        return;
    }
    if (change.kind == ChangeKind::kAccepted) {
        on_accepted(change);
    }
    if (comparison_ != nullptr) {
        const bool is_due = !foresight_.on_read(change) && !foresight_.overrules(change);
        if (rehearses_switches_ && is_due && change.is_switch() && change.to != version_ &&
            versions_.has(change.to)) {
            act_as(change.to, index);
        }
    } else if (read_change(change)) {
        rules_read_ = change.logged_at + 1;
    } else {
        stop_for(change, index);
    }
}

void Replica::stop_for(const RuleChange& change, std::uint64_t index) {
    stop(EndReason::kMustRestart, index,
        "it " + change.text() + ", so the state of this replica of version " + std::to_string(version_) +
            " is of no use; start it again, and it loads a snapshot or waits for its version's turn");
}

void Replica::switch_in_place(const RuleChange& change) {
    act_as(change.to, change.index);
    hash_watch_ = {.of_empty = std::nullopt, .has_changed = true};  // The new version may hash otherwise.
}

void Replica::reach(std::int64_t position, std::uint64_t index) {
    if (std::ranges::any_of(
            barred_switches_, [index](const Fault& each) { return each.is_switch_after(index); })) {
        return;
    }
    // A tape has no positions.
    const std::optional<RuleChange> due =
        foresight_.reach({comparison_ == nullptr ? position : INT64_MAX, index, 0});
    if (due && versions_.has(due->to) && (comparison_ == nullptr || rehearses_switches_)) {
        switch_in_place(*due);
    }
}

void Replica::learn_switches(const Rules& rules, const Place& at) {
    if (comparison_ != nullptr || error_) {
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
                return stop_for(each, at.index);
            }
            hand_over_ = each.is_parked ? std::nullopt : hand_over_;
        }
        if (each.reaches_back() && each.logged_at >= rules_read_ && !foresight_.has(each)) {
            const bool is_before = std::max(at.position, rules_read_) <= each.position;
            if (each.kind != ChangeKind::kInPlace || !is_before || !versions_.has(each.to)) {
                return stop_for(each, at.index);
            }
            foresight_.add(each, at.position);
        }
    }
    if (const RuleChange* open = rules.hand_over(); open != nullptr && open->is_parked &&
                                                    open->from == version_ && open->hands_over_at(at) &&
                                                    rules_read_ <= at.position) {
        hand_over_ = *open;
        take_logged_numbers();  // A snapshot's outbox begins where the order ends.
    }
}

bool Replica::read_change(const RuleChange& change) {
    if (!foresight_.on_read(change) && !foresight_.overrules(change)) {
        return follow(change);
    }
    if (hand_over_ && change.ends(*hand_over_)) {
        hand_over_.reset();
    }
    if (FULMAR_PLANTED(kWrittenTwice) && outbox_.size() > 0) {
        const Outbox::Message last = outbox_.at(outbox_.next() - 1);
        outbox_.add(std::vector(last.bytes.begin(), last.bytes.end()), last.to, last.cause);
    }
    return true;
}

bool Replica::follow(const RuleChange& change) {
    switch (change.kind) {
        case ChangeKind::kInPlace:
            if (change.is_parked || version_ != change.from || !versions_.has(change.to)) {
                return false;
            }
            if (FULMAR_PLANTED(kSwitchedLate)) {
                late_version_ = change.to;
                return true;
            }
            switch_in_place(change);
            return true;
        case ChangeKind::kAbandoned: return false;
        case ChangeKind::kBegun:
            if (version_ == change.from && !change.is_parked) {
                hand_over_ = change;
            }
            return true;
        case ChangeKind::kDone:
        case ChangeKind::kCancelled: {
            const bool was_taking_over = is_taking_over();
            hand_over_.reset();
            return was_taking_over == (change.kind == ChangeKind::kDone);
        }
        case ChangeKind::kSkipped:
        case ChangeKind::kTimerSkipped:
            std::erase(unread_skips_, change);
            return std::ranges::count(skips_.changes(), change) > 0;
        default: return true;
    }
}

}  // namespace fulmar::sequencer
