#include "tests/sim/bugs/bugs_model.h"

#include <algorithm>
#include <cstring>
#include <string>

namespace fulmar::sim {

using sequencer::ChangeKind;

void ChainModel::on_index(std::uint64_t index, std::int64_t time_ns) {
    log_.events.push_back({index, time_ns});
}

void ChainModel::on_message(const Sequenced& message) {
    on_index(message.index, message.time_ns);
    if (message.to == kEverybody) {
        log_.events.back().weight = Tally::weight(message);
    } else {
        judge_output(message);
    }
}

std::uint32_t ChainModel::version_at(std::uint64_t index) const {
    std::uint32_t version = 1;
    for (const auto& [after, to] : log_.switches) {
        version = after < index ? to : version;
    }
    return version;
}

bool ChainModel::is_timer_next() const {
    return !log_.timers.empty() && *log_.timers.begin() <= log_.events.front().time_ns;
}

std::uint64_t ChainModel::owed() {
    while (!log_.events.empty()) {
        const Event& event = log_.events.front();
        if (is_timer_next() && event.skipped_timers.contains(*log_.timers.begin())) {
            log_.timers.erase(log_.timers.begin());
        } else if (is_timer_next() || event.weight) {
            return event.index;
        } else {
            log_.events.pop_front();
        }
    }
    return 0;
}

void ChainModel::handle_next() {
    const Event& event = log_.events.front();
    const std::uint32_t version = version_at(event.index);
    log_.last_cause = event.index;
    if (is_timer_next()) {
        log_.link = Chain::next(log_.link, static_cast<std::uint64_t>(*log_.timers.begin()), version, false);
        log_.timers.erase(log_.timers.begin());
        return;
    }
    const std::uint64_t weight = event.weight.value_or(0);
    log_.link = Chain::next(log_.link, weight, version, event.is_skipped);
    if (const auto deadline = Chain::deadline(weight, event.time_ns)) {
        log_.timers.insert(*deadline);
    }
    log_.events.pop_front();
}

void ChainModel::judge_output(const Sequenced& message) {
    Chain::Output output;
    std::memcpy(&output, message.bytes.data(), std::min(sizeof output, message.bytes.size()));
    const auto fail = [&](const std::string& why) {
        verdict_.fail("index " + std::to_string(message.index) + " answers index " +
                      std::to_string(message.cause) + why);
    };
    if (output.link == 0) {
        return message.cause == log_.last_cause ? void() : fail(" out of turn");
    }
    if (const std::uint64_t due = owed(); due != message.cause) {
        return fail(due == 0 || due > message.cause
                        ? " once more"
                        : ", and index " + std::to_string(due) + " lacks its output");
    }
    handle_next();
    counts_.add(BugCount::kOutputChecked);
    if (output.link != log_.link) {
        fail(" from another state than the model's");
    }
}

void ChainModel::on_change(const sequencer::RuleChange& change) {
    switch (change.kind) {
        case ChangeKind::kSkipped:
        case ChangeKind::kTimerSkipped: return on_skip(change);
        case ChangeKind::kInPlace:
        case ChangeKind::kDone:
        case ChangeKind::kAbandoned: return on_switch(change);
        case ChangeKind::kAccepted: return counts_.add(BugCount::kAccepted);
        default: break;
    }
}

void ChainModel::on_skip(const sequencer::RuleChange& change) {
    const auto event = std::ranges::find(log_.events, change.index, &Event::index);
    if (event == log_.events.end()) {
        return verdict_.fail("the engine " + change.text() + ", which is answered or is not in the log");
    }
    const bool is_timer = change.kind == ChangeKind::kTimerSkipped;
    const auto timer = static_cast<std::int64_t>(change.number());
    if (is_timer ? !bugs_.is_poison(sequencer::Callback::kTimer, timer)
                 : !bugs_.is_poison(sequencer::Callback::kMessage, event->time_ns)) {
        return verdict_.fail("the engine " + change.text() + ", which is sound");
    }
    counts_.add(is_timer ? BugCount::kTimerSkipped : BugCount::kMessageSkipped);
    if (is_timer) {
        event->skipped_timers.insert(timer);
    } else {
        event->is_skipped = true;
    }
}

void ChainModel::on_switch(const sequencer::RuleChange& change) {
    if (change.index < log_.last_cause || change.from != active()) {
        return verdict_.fail("the engine " + change.text() + ", and version " + std::to_string(active()) +
                             " has answered index " + std::to_string(log_.last_cause));
    }
    log_.switches.emplace_back(change.index, change.to);
    counts_.add(change.kind == ChangeKind::kAbandoned ? BugCount::kSwitchUndone
                : change.is_parked                    ? BugCount::kSwitchedWhereParked
                : change.kind == ChangeKind::kDone    ? BugCount::kHandedOver
                                                      : BugCount::kSwitchedInPlace);
}

}  // namespace fulmar::sim
