#include "health/application_facts.h"

#include <algorithm>

#include "base/units.h"

namespace fulmar::sequencer {

namespace {

health::Troubles faults_in(const ApplicationFacts& of) {
    using health::Kind;
    const FaultSummary& faults = of.faults;
    const bool is_served = of.state == ApplicationState::kRunning && !of.is_awaited;
    health::Troubles found;
    const auto add = [&](Kind kind) -> health::Trouble& {
        const bool is_first = found.empty();
        return found.emplace_back(health::Trouble{kind, of.name})
            .with("fault", is_first ? faults.sentence : "")
            .when("mild", of.is_optional);
    };
    if (faults.stopped_at != 0) {
        add(Kind::kThrows).with("index", faults.stopped_at);
    } else if (faults.unloadable != 0) {
        add(Kind::kCannotLoad).when("mild", is_served);
    } else if (faults.parked != 0) {
        add(Kind::kReplicaParked).with("several", faults.parked > 1 ? std::to_string(faults.parked) : "");
    }
    if (faults.hung_process != 0) {
        add(Kind::kHangs).with("process", faults.hung_process).when("mild", is_served);
    }
    if (found.empty() && !faults.sentence.empty()) {
        add(Kind::kThrows).when("mild", true);
    }
    return found;
}

}  // namespace

void drop_explained(health::Troubles& troubles) {
    using health::Kind;
    std::vector<std::string> faulty;
    for (const health::Trouble& each : troubles) {
        const bool is_fault =
            each.kind == Kind::kThrows || each.kind == Kind::kHangs || each.kind == Kind::kCannotLoad;
        if ((is_fault && !each.figures.contains("mild")) || each.figures.contains("beside")) {
            faulty.push_back(each.subject);
        }
    }
    std::erase_if(troubles, [&](const health::Trouble& each) {
        const bool is_effect = each.kind == Kind::kAway || each.kind == Kind::kStarting ||
                               each.kind == Kind::kStalled || each.kind == Kind::kApplicationBehind;
        return is_effect && std::ranges::count(faulty, each.subject) > 0;
    });
}

health::Troubles troubles_of(const ApplicationFacts& of) {
    using health::Kind;
    health::Troubles found = faults_in(of);
    const auto add = [&](Kind kind) -> health::Trouble& {
        return found.emplace_back(health::Trouble{kind, of.name});
    };
    if (of.stopped_at != 0) {
        add(Kind::kThrows)
            .with("index", of.stopped_at)
            .when("mild", of.is_optional)
            .when("skippable", of.is_skippable.value_or(false))
            .with("version", of.is_skippable.value_or(true) ? "" : std::to_string(of.active_version));
    }
    if (of.is_handing_over) {
        add(Kind::kHandingOver).with("version", of.next_version ? std::to_string(*of.next_version) : "");
    }
    switch (of.state) {
        case ApplicationState::kRunning: break;
        case ApplicationState::kStarting: add(Kind::kStarting).when("mild", !of.is_awaited); break;
        case ApplicationState::kBehind: add(Kind::kApplicationBehind); break;
        case ApplicationState::kStalled:
            add(Kind::kStalled).when("optional", of.is_optional && !of.is_awaited);
            break;
        case ApplicationState::kHeld: add(Kind::kHeld).when("optional", !of.is_awaited); break;
        case ApplicationState::kAway:
            add(Kind::kAway)
                .when("diverged", of.has_diverged)
                .when("standby", of.has_standby)
                .when("mild", !of.is_awaited);
            break;
        case ApplicationState::kHalted:
            add(Kind::kHalted).when("idle", of.can_be_retired).when("needed", of.is_awaited);
            return found;
    }
    if (of.has_diverged && of.state != ApplicationState::kHeld) {
        add(Kind::kDiverged);
    }
    if (of.log != LogClaim::kNone) {
        add(of.log == LogClaim::kLost ? Kind::kCannotRestart : Kind::kNeedsSnapshot);
    }
    if (of.does_canary_differ) {
        add(Kind::kCanaryDiffers);
    }
    drop_explained(found);
    return found;
}

std::size_t ReplicaPeak::look(std::size_t live, std::size_t standbys, Instant now) {
    // A single replica and its successor run together for a while.
    constexpr Duration kOverlapMax = seconds(3600);
    constexpr Duration kRememberedFor = seconds(std::int64_t{24} * 3600);
    several_since_ = live > 1 ? earlier(several_since_, now) : Instant::never();
    const bool counts = live > 2 || (live == 2 && now - several_since_ > kOverlapMax);
    if ((counts && live >= most_) || now - most_at_ > kRememberedFor) {
        most_ = counts ? live : 0;
        most_at_ = now;
    }
    return live == 1 && standbys == 0 ? most_ : 0;
}

std::optional<health::Trouble> old_snapshot(std::int64_t needed, std::int64_t allowed) {
    if (allowed < 0 || needed <= allowed / 2) {
        return std::nullopt;
    }
    return health::Trouble{health::Kind::kNeedsSnapshot}
        .when("old", true)
        .with("size", base::size_text(needed))
        .with("limit", base::size_text(allowed));
}

}  // namespace fulmar::sequencer
