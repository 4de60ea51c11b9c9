#include "sequencer/leader/control/switch_checks.h"

#include <algorithm>

#include "sequencer/order/rebuild.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {

namespace {

Unexpected<Error> not_yet(std::string why) {
    return fail(ErrorCode::kResourceTemporarilyUnavailable, std::move(why));
}

}  // namespace

bool is_serving(const ReplicaHeartbeat& replica) {
    return replica.is_live && replica.diverged_at == 0 && !replica.build.parked;
}

Status check_changeable(const SwitchFacts& facts) {
    const ClaimedApplication& application = facts.application;
    if (const RuleChange* open = application.rules.hand_over()) {
        return fail(
            ErrorCode::kGeneric, quote(application.name) + " is handing over to version " +
                                     std::to_string(open->to) + ": wait for that, or end it with " +
                                     config::advised({"sequencer switch", {application.name}, {"--cancel"}}));
    }
    if (facts.source != nullptr && facts.source->dispute.verdict() != Dispute::Verdict::kNone) {
        return fail(ErrorCode::kGeneric,
            "the replicas of " + quote(application.name) + " differ: " + dispute_advice(application.name));
    }
    if (const RuleChange* oldest = application.rules.next_forgotten();
        oldest != nullptr && oldest->logged_at >= facts.log_begin) {
        return fail(ErrorCode::kGeneric,
            "the kept log has 256 switches and skips of " + quote(application.name) +
                ", which is the limit: take snapshots, and wait for `sequencer.retention` or shorten it");
    }
    return check_heard(facts);
}

namespace {

/// A switch discards the snapshots of versions that were never active.
bool can_restart(const SwitchFacts& facts) {
    const ClaimedApplication& application = facts.application;
    const std::uint32_t active = application.active_version();
    const auto start = best_start(find_starts(application, {.log_begin = facts.log_begin}), active);
    return application.rules.last_switch() != nullptr || application.snapshots.empty() ||
           (start && start->suits(active));
}

bool writes_as_active(const SwitchFacts& facts, const ReplicaHeartbeat& replica) {
    return replica.role == ReplicaRole::kWriter && replica.version == facts.application.active_version();
}

}  // namespace

bool has_live_writer(const SwitchFacts& facts) {
    return std::ranges::any_of(facts.running, [&facts](const ReplicaHeartbeat* each) {
        return writes_as_active(facts, *each) && is_serving(*each);
    });
}

const ReplicaHeartbeat* awaited_writer(const SwitchFacts& facts) {
    if (has_live_writer(facts)) {
        return nullptr;
    }
    // A replica sends no heartbeat while it replays a long batch.
    for (const auto* replicas : {&facts.running, &facts.silent}) {
        for (const ReplicaHeartbeat* each : *replicas) {
            if (writes_as_active(facts, *each) && !each->is_live && each->diverged_at == 0 &&
                !each->build.parked && !each->build.fault) {
                return each;
            }
        }
    }
    return nullptr;
}

Status check_heard(const SwitchFacts& facts) {
    return facts.unheard.empty() ? Status(Done{})
                                 : not_yet("replica " + quote(facts.unheard) +
                                           " writes, but sends no heartbeat: wait for it, or stop it");
}

bool waits_for_switch(const ClaimedApplication& application, const BuildReport& build) {
    const Rules& rules = application.rules;
    return !build.versions.has(application.active_version()) &&
           (build.awaits_switch || rules.last_switch() != nullptr || rules.hands_over_to(build.versions));
}

Result<ChangeKind> choose_way(
    const SwitchFacts& facts, std::uint32_t to, const std::optional<Place>& parked) {
    FULMAR_TRY_VOID(check_changeable(facts));
    const std::uint32_t from = facts.application.active_version();
    const std::string name = quote(facts.application.name);
    const std::string target = "version " + std::to_string(to);
    const auto any = [&facts](const auto& test) {
        return std::ranges::any_of(facts.running, test) || std::ranges::any_of(facts.waiting, test);
    };
    if (!any([to](const ReplicaHeartbeat* each) { return each->build.versions.has(to); })) {
        return not_yet("no replica of " + name + " has " + target +
                       ": start one, or roll out a build that acts as both versions");
    }
    const auto serves = [&](const ReplicaHeartbeat* each) {
        return each->version == from && (parked ? each->build.parked == parked : is_serving(*each));
    };
    if (!any(serves)) {
        const ReplicaHeartbeat* writer = parked ? nullptr : awaited_writer(facts);
        const bool is_running = std::ranges::count(facts.running, writer) > 0;  // A silent one may have died.
        return not_yet("no replica of " + name + " is live as version " + std::to_string(from) +
                       ", which is active: " +
                       (is_running ? "switch again when " + quote(writer->replica) + " has caught up"
                                   : "start one, and let it catch up"));
    }
    const auto unable = std::ranges::find_if(facts.running,
        [&](const ReplicaHeartbeat* each) { return each->version == from && !each->build.versions.has(to); });
    if (unable == facts.running.end()) {
        return can_restart(facts)
                   ? Result<ChangeKind>(ChangeKind::kInPlace)
                   : not_yet(name +
                             " has no snapshot of its active version: run `fulmar sequencer snapshot` first");
    }
    const bool needs_writer =
        any([](const ReplicaHeartbeat* each) { return each->role == ReplicaRole::kWriter; });
    if (std::ranges::none_of(facts.waiting, [&](const ReplicaHeartbeat* each) {
            return each->build.versions.has(to) && !each->from_start &&
                   (each->role == ReplicaRole::kWriter || !needs_writer);
        })) {
        return not_yet(
            "no replica can take over, and " + quote((*unable)->replica) + " cannot act as " + target +
            ": start a build of only that version, without --no-await-switch, --standby and --from-start; or replace that replica");
    }
    if (!any([&](const ReplicaHeartbeat* each) { return serves(each) && !each->from_start; })) {
        return not_yet("no replica of " + name +
                       " can send the snapshot for a hand-over: start one without --from-start");
    }
    // The vote would compare two kinds of hashes. Each replica that has a state_hash checks by default.
    const auto hashes_records = std::ranges::find_if(facts.running, [from](const ReplicaHeartbeat* each) {
        return each->version == from && !each->names_its_hash && !each->build.checks_snapshots;
    });
    if (hashes_records != facts.running.end() &&
        std::ranges::any_of(facts.running, &ReplicaHeartbeat::names_its_hash)) {
        return not_yet(
            "replica " + quote((*hashes_records)->replica) +
            " may lack the state hash that others have, so their states cannot be compared: give it their build, or stop it");
    }
    return ChangeKind::kBegun;
}

Status check_skip(
    const SwitchFacts& facts, const ThrowFacts& thrown, std::uint64_t index, std::uint64_t outputs) {
    const ClaimedApplication& application = facts.application;
    const std::string name = quote(application.name);
    const std::string message = "index " + std::to_string(index);
    const bool is_in_snapshot =
        !application.snapshots.empty() && application.snapshots.back().place.index >= index;
    if (is_in_snapshot || thrown.passed >= index ||
        (thrown.index == index && outputs > thrown.outputs_before)) {
        return fail(ErrorCode::kGeneric,
            name + " has handled " + message +
                " already, so it cannot be skipped: a replica that throws there needs a corrected build, or a later snapshot");
    }
    FULMAR_TRY_VOID(check_changeable(facts));
    if (thrown.index != index) {
        return not_yet("no replica of " + name + " has told this leader that it throws or dies at " +
                       message + ": start one, and give the index that its error names");
    }
    if (!thrown.is_skippable()) {
        return fail(ErrorCode::kGeneric, name + " fails outside on_message and on_timer at " + message +
                                             ", which cannot be skipped: start a corrected build");
    }
    return Done{};
}

bool has_handed_in(const ClaimedApplication& application, std::uint32_t version) {
    const RuleChange& open = *application.rules.hand_over();
    const KeptSnapshot* snapshot =
        application.find_snapshot(version == open.from ? open.outgoing() : version, open.index);
    return snapshot != nullptr && open.hands_over_at(snapshot->place);
}

std::optional<std::uint32_t> successor_of(const SwitchFacts& facts) {
    const Rules& rules = facts.application.rules;
    if (!rules.active() || rules.last_switch() != nullptr || !facts.unheard.empty() ||
        facts.source == nullptr) {
        return std::nullopt;
    }
    std::optional<std::uint32_t> successor;
    for (const ReplicaHeartbeat* replica : facts.running) {
        const bool writes = replica->diverged_at == 0 && !replica->build.parked &&
                            std::ranges::count(facts.source->writers, replica->replica, &Writer::replica) > 0;
        if (writes && replica->version == rules.active()) {
            return std::nullopt;
        }
        if (writes && replica->is_live) {
            successor = std::min(successor.value_or(replica->version), replica->version);
        }
    }
    return successor;
}

}  // namespace fulmar::sequencer
