#include "sequencer/retention/starts.h"

#include <algorithm>
#include <utility>

namespace fulmar::sequencer {
namespace {

/// What was written under the name before a retirement does not count.
bool has_written(const RetentionInputs& inputs, const ClaimedApplication& application) {
    const SourceState* source = inputs.source_of(application);
    const Retirement* retirement = inputs.claims.find_retirement(application.name);
    return source != nullptr && (source->sequence > 0 || source->previous > 0) &&
           (retirement == nullptr || source->index > retirement->place.index);
}

}  // namespace

LastSnapshots last_snapshots(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::uint32_t version) {
    LastSnapshots last;
    for (const KeptSnapshot& snapshot : application.snapshots) {
        if (snapshot.version == version && snapshot.place.position >= inputs.begin &&
            !inputs.is_lost(snapshot)) {
            last.older = std::exchange(last.newest, snapshot.place.position);
        }
    }
    return last;
}

std::int64_t start_of(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::uint32_t version) {
    const auto is_held = [&inputs](const KeptSnapshot& each) { return !inputs.is_lost(each); };
    if (const auto start =
            best_start(find_starts(application, {.log_begin = inputs.begin, .holds = is_held}), version)) {
        return start->place.position;
    }
    const std::vector<RebuildStart> purged = find_starts(application, {.holds = is_held});
    const std::int64_t start = purged.empty() ? -1 : purged.back().place.position;
    // After an upgrade, a replica's folder may have the only snapshot.
    const SourceState* source = inputs.source_of(application);
    const ReplicaSnapshot* local = source == nullptr ? nullptr : source->newest_snapshot();
    const bool is_local = !purged.empty() && local != nullptr && is_unretired(inputs.claims, *source, *local);
    return is_local ? std::max(start, local->position) : start;
}

std::optional<std::uint32_t> required_version(
    const RetentionInputs& inputs, const ClaimedApplication& application) {
    if (!has_written(inputs, application) || application.rules.is_optional()) {
        return std::nullopt;
    }
    if (const RuleChange* last = application.rules.last_switch();
        last != nullptr && !application.snapshots.empty()) {
        return last->to;
    }
    std::optional<std::uint32_t> lowest;
    for (const RegisteredReplica& replica : inputs.replicas.of(application.id)) {
        const VersionUse* use = application.find_version(replica.said.version);
        if (replica.said.role == ReplicaRole::kWriter && replica.is_sound(inputs.now) && use != nullptr &&
            use->unusable.empty()) {
            lowest = std::min(lowest.value_or(use->version), use->version);
        }
    }
    if (lowest) {
        return lowest;
    }
    const auto last = std::ranges::max_element(application.versions, {}, &VersionUse::writer_ns);
    if (last != application.versions.end() && last->writer_ns != 0 && last->unusable.empty()) {
        return last->version;
    }
    // Its writers use `--from-start`, or have stubs.
    const std::uint32_t active = application.active_version();
    return start_of(inputs, application, active) >= inputs.safe_from() ? std::optional(active) : std::nullopt;
}

bool is_unretired(const Claims& claims, const SourceState& source, const ReplicaSnapshot& snapshot) {
    const Retirement* retirement = claims.find_retirement(source.name);
    return retirement == nullptr || snapshot.position > retirement->place.position;
}

}  // namespace fulmar::sequencer
