// How a replica follows the switches and skips of its application (lib/decisions/0069 to 0071).
#include <algorithm>

#include "base/plant.h"
#include "sequencer/application/replica.h"

namespace fulmar::sequencer {

Replica::Replica(std::string_view group, std::uint32_t version, Application& application)
    : group_(group), version_(version), application_(application), versions_{version, version} {
    const Status asked = try_call("oldest_version",
        [&] { versions_.oldest = std::min(application.oldest_version().value_or(version), version); });
    if (!asked) {
        stop(EndReason::kApplicationFailed, 0, asked.error().message);
    }
}

void Replica::begin_under(const Rules& rules, std::uint32_t version, std::int64_t position) {
    rules_read_ = position;
    begin_accepted(rules, position);
    skipped_ = rules.skipped();
    guard_next_skip(0);
    act_as(versions_.has(version) ? version : versions_.newest, 0);
    for (const RuleChange& each : rules.changes()) {
        const bool is_open =
            each.kind == ChangeKind::kBegun || (each.kind == ChangeKind::kDone && position <= each.logged_at);
        if (is_open && position > each.position && comparison_ == nullptr) {
            hand_over_ = each;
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
        if (rehearses_switches_ && change.is_switch() && change.to != version_ && versions_.has(change.to)) {
            act_as(change.to, index);
        }
    } else if (follow(change)) {
        rules_read_ = change.logged_at + 1;
    } else {
        stop(EndReason::kMustRestart, index,
            "it " + change.text() + ", so the state of this replica of version " + std::to_string(version_) +
                " is of no use; start it again, and it loads a snapshot or waits for its version's turn");
    }
}

bool Replica::follow(const RuleChange& change) {
    switch (change.kind) {
        case ChangeKind::kInPlace:
            if (version_ != change.from || !versions_.has(change.to)) {
                return false;
            }
            if (FULMAR_PLANTED(kSwitchedLate)) {
                late_version_ = change.to;
                return true;
            }
            act_as(change.to, change.index);
            hash_watch_ = {
                .of_empty = std::nullopt, .has_changed = true};  // The new version may hash otherwise.
            return true;
        case ChangeKind::kBegun:
            if (version_ == change.from) {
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
