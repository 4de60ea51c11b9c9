#include "sequencer/retention/holders.h"

#include <algorithm>

#include "sequencer/retention/snapshot_asks.h"
#include "sequencer/retention/starts.h"

namespace fulmar::sequencer {
namespace {

/// A replica whose position has stood still for this long holds nothing.
constexpr Duration kStandstillMax = seconds(60);
/// A replica that has registered counts as running for this long, even before the leader hears it again.
constexpr Duration kJoiningTime = seconds(10);

class ClaimFinder {
  public:
    ClaimFinder(const RetentionInputs& inputs, const OldReplicas& old_replicas)
        : inputs_(inputs), old_replicas_(old_replicas) {}

    std::vector<Claim> find() && {
        for (const ClaimedApplication& application : inputs_.claims.applications()) {
            add_application(application);
        }
        for (const SourceState& source : inputs_.order.applications()) {
            if (!inputs_.claims.is_retired(source.name)) {
                add_old_replicas(source);
            }
        }
        for (const cluster::BackupClaim& backup : inputs_.backups) {
            add(HolderKind::kBackup, backup.name, "", backup.position);
        }
        std::ranges::stable_sort(claims_, {},
            [](const Claim& claim) { return std::pair(claim.holder.is_lost, claim.holder.position); });
        return std::move(claims_);
    }

  private:
    Claim& add(HolderKind kind, const std::string& name, std::string detail, std::int64_t position) {
        const bool is_lost = position < inputs_.begin;
        const std::int64_t bytes = is_lost ? 0 : std::max(inputs_.end - position, std::int64_t{0});
        return claims_.emplace_back(Claim{.holder = {kind, name, std::move(detail), position, bytes, is_lost},
            .limit = inputs_.limits.claims,
            .watched = position});
    }

    template <class Test>
    [[nodiscard]] bool has_replica(
        const ClaimedApplication& application, std::uint32_t version, Test&& test) const {
        return std::ranges::any_of(
            inputs_.replicas.of(application.id), [&](const RegisteredReplica& replica) {
                return replica.said.version == version && replica.is_present(inputs_.now) && test(replica);
            });
    }

    /// Returns the version that an operator would start now, or null if none has used snapshots.
    static const VersionUse* present_version(
        const ClaimedApplication& application, const std::optional<std::uint32_t>& required) {
        if (required) {
            return application.find_version(*required);
        }
        const auto last = std::ranges::max_element(application.versions, {},
            [](const VersionUse& use) { return std::pair(use.seen_ns, use.version); });
        return last == application.versions.end() || last->seen_ns == 0 ? nullptr : &*last;
    }

    void add_application(const ClaimedApplication& application) {
        const std::size_t first = claims_.size();
        const std::optional<std::uint32_t> required = required_version(inputs_, application);
        const VersionUse* present = present_version(application, required);
        for (const VersionUse& use : application.versions) {
            const auto uses_snapshots = [](const RegisteredReplica& replica) {
                return !replica.said.from_start;
            };
            const auto is_from_start = [](const RegisteredReplica& replica) {
                return replica.said.from_start;
            };
            const bool is_in_use = &use == present || use.version == application.rules.active() ||
                                   has_replica(application, use.version, uses_snapshots);
            if (is_in_use || inputs_.is_recent(use.seen_ns)) {
                add_version(application, use, use.version == required, !is_in_use);
            }
            if (inputs_.is_recent(use.from_start_ns) ||
                has_replica(application, use.version, is_from_start)) {
                add(HolderKind::kOldReplica, application.name, "--from-start", application.first.position)
                    .is_quiet = present != nullptr && present->unusable.empty();
            }
        }
        std::int64_t covered = INT64_MAX;
        for (const Claim& claim : std::span(claims_).subspan(first)) {
            covered = claim.holder.is_lost ? covered : std::min(covered, claim.holder.position);
        }
        add_readers(application, covered);
        if (required && (application.is_untried || has_recent_hand_over(application))) {
            add_way_back(application, covered);
        }
    }

    [[nodiscard]] bool has_recent_hand_over(const ClaimedApplication& application) const {
        const RuleChange* last = application.rules.last_switch();
        const VersionUse* former = last != nullptr && last->kind == ChangeKind::kDone
                                       ? application.find_version(last->from)
                                       : nullptr;
        return former != nullptr && inputs_.is_recent(former->seen_ns);
    }

    /// The former version keeps its start until its successor has written, and for `retention` after a
    /// hand-over, which may have damaged the state.
    void add_way_back(const ClaimedApplication& application, std::int64_t covered) {
        const std::optional<RuleChange> undoing = undoing_of(application.rules);
        const auto start =
            undoing ? start_after(*undoing, application, {.log_begin = inputs_.safe_from()}) : std::nullopt;
        if (undoing && start && start->place.position < covered) {
            add(HolderKind::kOptional, application.name, "former version " + std::to_string(undoing->to),
                start->place.position)
                .is_quiet = true;
        }
    }

    /// Whether each switch to this version was cancelled or undone.
    [[nodiscard]] static bool was_cancelled(const Rules& rules, std::uint32_t version) {
        const auto is_given_up = [version](const RuleChange& each) {
            return each.to == version && (each.kind == ChangeKind::kCancelled || each.is_abandoned);
        };
        const auto has_served = [version](const RuleChange& each) {
            return each.is_switch() && (each.to == version || each.from == version);
        };
        return std::ranges::any_of(rules.changes(), is_given_up) &&
               std::ranges::none_of(rules.changes(), has_served);
    }

    void add_version(
        const ClaimedApplication& application, const VersionUse& use, bool is_required, bool is_former) {
        const LastSnapshots last = last_snapshots(inputs_, application, use.version);
        const std::int64_t start = start_of(inputs_, application, use.version);
        const bool is_running =
            has_replica(application, use.version, [](const RegisteredReplica&) { return true; });
        // A former version that has given way is no loss while its successor can start.
        if (const auto best = best_start(find_starts(application, {.log_begin = inputs_.begin}), use.version);
            is_former && !last.newest && best && !best->suits(use.version)) {
            return;
        }
        const HolderKind kind = is_required                                  ? HolderKind::kRequired
                                : !use.unusable.empty()                      ? HolderKind::kOldReplica
                                : application.role == ReplicaRole::kObserver ? HolderKind::kObserver
                                                                             : HolderKind::kOptional;
        const std::int64_t position = last.older.value_or(last.newest.value_or(start));
        Claim& claim = add(kind, application.name,
            (!is_former                                         ? "version "
                : was_cancelled(application.rules, use.version) ? "cancelled version "
                                                                : "former version ") +
                std::to_string(use.version),
            position);
        claim.is_quiet = is_former;
        if (is_running) {
            claim.watched = last.newest.value_or(start);
        }
        // An application that has just joined a full log needs time for its first snapshot.
        const bool is_joining = is_running || inputs_.order.time_ns() - use.seen_ns < kJoiningTime.ns;
        if (is_joining && application.snapshots.empty() && use.unusable.empty()) {
            claim.limit = application.first.position > 0 ? inputs_.limits.readers() : claim.limit;
            claim.is_quiet = claim.is_quiet || is_early(application, claim);
        }
        if (has_replica(application, use.version, [&](const RegisteredReplica& replica) {
                return has_last_chance(inputs_, application, replica);
            })) {
            claim.limit = inputs_.limits.readers();
        }
        if (is_required && start >= inputs_.safe_from()) {
            // In a dispute the last snapshot may be the wrong side's.
            claim.firm =
                inputs_.is_disputed(application) && position >= inputs_.safe_from() ? position : start;
        } else if (is_required) {
            // A former version writes again, and its own snapshots have just given way.
            const std::vector<RebuildStart> left =
                find_starts(application, {.log_begin = inputs_.safe_from()});
            claim.firm = left.empty() ? std::nullopt : std::optional(left.back().place.position);
        }
    }

    /// Whether the log has hardly grown since the application came, and the claim's limit is not near.
    [[nodiscard]] bool is_early(const ClaimedApplication& application, const Claim& claim) const {
        const std::int64_t margin = inputs_.limits.claims / 8;
        const auto is_recent = [&](const RegisteredReplica& replica) {
            return inputs_.end - replica.joined_at < margin;
        };
        return !claim.holder.is_lost && claim.holder.bytes < claim.limit - margin &&
               std::ranges::all_of(inputs_.replicas.of(application.id), is_recent);
    }

    void add_readers(const ClaimedApplication& application, std::int64_t covered) {
        for (const RegisteredReplica& replica : inputs_.replicas.of(application.id)) {
            const std::int64_t position = replica.said.needs_from;
            const bool is_working =
                replica.said.is_taking ||
                (replica.is_present(inputs_.now) &&
                    (replica.said.build.parked || inputs_.now - replica.moved_at < kStandstillMax));
            const bool is_covered = position >= covered && inputs_.end - position < inputs_.limits.claims / 2;
            if (is_working && position >= inputs_.begin && !is_covered) {
                add(HolderKind::kReader, application.name, "replica '" + replica.said.replica + "'", position)
                    .limit = inputs_.limits.readers();
            }
        }
    }

    void add_old_replicas(const SourceState& source) {
        const ClaimedApplication* application = inputs_.claims.find(source.name);
        const bool has_kept = application != nullptr && !application->snapshots.empty();
        // Until the members have a snapshot, the state may exist only in the folder of a replica that is
        // down.
        const bool is_only_start =
            application == nullptr ||
            (!has_kept && std::ranges::any_of(application->versions,
                              [this](const VersionUse& use) { return inputs_.is_recent(use.seen_ns); }));
        bool has_snapshot = false;
        for (const ReplicaSnapshot& snapshot : source.snapshots) {
            if (!is_unretired(inputs_.claims, source, snapshot)) {
                continue;
            }
            has_snapshot = true;
            const RegisteredReplica* upgraded =
                application == nullptr ? nullptr : inputs_.replicas.find(application->id, snapshot.replica);
            // After a switch the replica may wait for its turn, and then is not registered here.
            const bool is_replaced = has_kept && (application->rules.last_switch() != nullptr ||
                                                     snapshot.position < inputs_.begin ||
                                                     (upgraded != nullptr && !upgraded->said.from_start));
            const std::int64_t seen_ns =
                std::max(snapshot.time_ns, old_replicas_.seen_ns(source.id, snapshot.replica));
            if (!is_replaced && (is_only_start || inputs_.is_recent(seen_ns))) {
                add(HolderKind::kOldReplica, source.name, "replica '" + snapshot.replica + "'",
                    snapshot.position);
            }
        }
        if (application == nullptr && !has_snapshot) {
            add(HolderKind::kOldReplica, source.name, "no snapshot", 0);
        }
    }

    const RetentionInputs& inputs_;
    const OldReplicas& old_replicas_;
    std::vector<Claim> claims_;
};

}  // namespace

void OldReplicas::observe(const OrderState& order) {
    for (const SourceState& source : order.applications()) {
        for (const Writer& writer : source.writers) {
            if (std::ranges::count(source.snapshots, writer.replica, &ReplicaSnapshot::replica) > 0) {
                seen_[source.id][writer.replica] = order.time_ns();
            }
        }
    }
}

std::int64_t OldReplicas::seen_ns(SourceId source, std::string_view replica) const {
    const auto replicas = seen_.find(source);
    if (replicas == seen_.end()) {
        return 0;
    }
    const auto found = replicas->second.find(replica);
    return found == replicas->second.end() ? 0 : found->second;
}

std::vector<Claim> find_claims(const RetentionInputs& inputs, const OldReplicas& old_replicas) {
    return ClaimFinder(inputs, old_replicas).find();
}

}  // namespace fulmar::sequencer
