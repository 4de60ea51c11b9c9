#include "sequencer/leader/control/ways_out.h"

#include <algorithm>

#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

Result<RuleChange> undo_switch(const WayOutFacts& facts, const RuleChange& undoing) {
    const ClaimedApplication& application = facts.usual.application;
    const std::string former = "version " + std::to_string(undoing.to) + " of " + quote(application.name);
    FULMAR_TRY_VOID(check_heard(facts.usual));
    FULMAR_TRY_VOID(check_changeable(facts.usual));
    if (facts.usual.source != nullptr && facts.outputs != facts.usual.source->sequence) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            "the last outputs of " + quote(application.name) + " are not committed yet: try again");
    }
    if (!start_after(undoing, application, facts.stock)) {
        return fail(
            ErrorCode::kGeneric, "the members keep neither a snapshot nor the whole log for " + former +
                                     ", so it cannot start again: start a corrected build of version " +
                                     std::to_string(undoing.from));
    }
    const auto can_start = [&](const ReplicaHeartbeat* each) {
        return each->build.versions.has(undoing.to) &&
               start_after(undoing, application, facts.stock, each->build.versions).has_value();
    };
    if (std::ranges::none_of(facts.heard, can_start)) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            "no replica can go back to " + former + ": start the build that ran before the switch");
    }
    return undoing;
}

Status check_unpassed(const WayOutFacts& facts, const Place& place, const Fault& fault, std::uint32_t to) {
    const ClaimedApplication& application = facts.usual.application;
    const auto is_beyond = [&](const KeptSnapshot& each) {
        return each.place.index > place.index || (each.place.index == place.index && each.version == to);
    };
    std::string passer;
    if (facts.outputs > fault.outputs_before) {
        passer = "an output";
    } else if (std::ranges::any_of(application.snapshots, is_beyond)) {
        passer = "a snapshot";
    } else if (facts.passed >= fault.index) {
        passer = "another replica";
    } else if (std::ranges::any_of(application.rules.changes(),
                   [&](const RuleChange& each) { return each.is_switch() && each.index >= place.index; })) {
        passer = "a switch";
    } else {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        quote(application.name) + " cannot switch where it is parked, because " + passer +
            " has passed index " + std::to_string(place.index) + ": start a corrected build, or run " +
            config::advised({"sequencer skip", {application.name, std::to_string(fault.index)}}) +
            " if nobody has handled that");
}

Result<RuleChange> switch_where_parked(const WayOutFacts& facts, std::uint32_t to) {
    const auto place_of = [](const ReplicaHeartbeat* each) { return each->build.parked.value_or(Place{}); };
    const ReplicaHeartbeat* furthest = std::ranges::max(
        facts.parked, {}, [&](const ReplicaHeartbeat* each) { return place_of(each).position; });
    const Place place = place_of(furthest);
    const SwitchFacts& usual = facts.usual;
    FULMAR_TRY_VOID(check_heard(usual));
    FULMAR_TRY_VOID(check_unpassed(facts, place, furthest->build.fault, to));
    FULMAR_TRY(kind, choose_way(usual, to, place));
    // The incoming snapshot lies at the place, and is a state of version `to`.
    return RuleChange{.kind = kind,
        .from = usual.application.active_version(),
        .to = to,
        .index = place.index,
        .position = kind == ChangeKind::kBegun ? place.position - 1 : place.position,
        .is_parked = true};
}

/// A hand-over may have damaged the state, and another one would bring that damage back.
bool prefers_undoing(const SwitchFacts& facts, const RuleChange& undoing) {
    const auto is_heir = [&](const ReplicaHeartbeat* each) {
        return each->role == ReplicaRole::kWriter && !each->from_start &&
               each->build.versions.has(undoing.to);
    };
    return facts.application.is_untried && facts.application.rules.last_switch()->kind == ChangeKind::kDone &&
           undoing.to < undoing.from && facts.source != nullptr && facts.source->sequence > 0 &&
           std::ranges::any_of(facts.waiting, is_heir);
}

}  // namespace

bool is_active_served(const SwitchFacts& facts) {
    return std::ranges::any_of(facts.running, [&](const ReplicaHeartbeat* each) {
        return each->version == facts.application.active_version() && is_serving(*each);
    });
}

std::optional<Result<RuleChange>> find_way_out(const WayOutFacts& facts, std::uint32_t to) {
    const ClaimedApplication& application = facts.usual.application;
    const std::optional<RuleChange> undoing = undoing_of(application.rules);
    if (is_active_served(facts.usual)) {
        const bool undoes = undoing && undoing->to == to && prefers_undoing(facts.usual, *undoing) &&
                            undo_switch(facts, *undoing);
        return undoes ? std::optional(Result<RuleChange>(*undoing)) : std::nullopt;
    }
    if (undoing && undoing->to == to && (application.is_untried || facts.usual.source == nullptr)) {
        if (Result<RuleChange> undone = undo_switch(facts, *undoing); undone || facts.parked.empty()) {
            return undone;
        }
    }
    return facts.parked.empty() ? std::nullopt : std::optional(switch_where_parked(facts, to));
}

bool could_switch_if_parked(const WayOutFacts& facts) {
    const std::optional<RuleChange> undoing = undoing_of(facts.usual.application.rules);
    const auto is_former = [&](const ReplicaHeartbeat* each) {
        return undoing && undoing->to < undoing->from && each->build.versions.has(undoing->to);
    };
    return facts.parked.empty() &&
           (!facts.usual.waiting.empty() || std::ranges::any_of(facts.heard, is_former));
}

std::optional<std::uint32_t> untried_successor(const WayOutFacts& facts) {
    const ClaimedApplication& application = facts.usual.application;
    for (const ReplicaHeartbeat* each : facts.usual.waiting) {
        const std::uint32_t version = each->build.versions.newest;
        if (version > application.active_version() &&
            std::ranges::count(application.rules.changes(), version, &RuleChange::to) == 0) {
            if (const auto way = find_way_out(facts, version); way && *way) {
                return version;
            }
        }
    }
    return std::nullopt;
}

std::optional<std::uint32_t> advised_version(const WayOutFacts& facts) {
    const Rules& rules = facts.usual.application.rules;
    const std::optional<RuleChange> undoing = undoing_of(rules);
    const auto way = undoing ? find_way_out(facts, undoing->to) : std::nullopt;
    if (!way || !*way || is_active_served(facts.usual)) {
        return std::nullopt;
    }
    // An operator who follows the advice must not go round in circles.
    const RuleChange& change = **way;
    const bool has_failed = std::ranges::any_of(rules.changes(), [&](const RuleChange& each) {
        return each.is_parked && each.index == change.index && each.to == change.to;
    });
    return change.is_parked && (has_failed || change.to > change.from) ? std::nullopt
                                                                       : std::optional(change.to);
}

}  // namespace fulmar::sequencer
