#include "sequencer/retention/retention_alarms.h"

#include <algorithm>

#include "base/units.h"
#include "sequencer/retention/doubts.h"
#include "sequencer/retention/starts.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

/// An alarm that returns within this time is not printed again.
constexpr Duration kAlarmMemory = seconds(60);

std::string limit_text(const LogLimits& limits) {
    return base::size_text(limits.claims) +
           (limits.limited_by ? " (the room on the disk of member " + std::to_string(*limits.limited_by) + ")"
                              : " (`sequencer.log-max`)");
}

std::string holder_text(const LogHolder& holder) {
    const char* kind = holder.kind == HolderKind::kBackup     ? "backup "
                       : holder.kind == HolderKind::kObserver ? "observer "
                                                              : "application ";
    return kind + quote(holder.name) +
           (holder.detail.empty() ? "" : " (" + base::printable(holder.detail) + ")");
}

class AlarmFinder {
  public:
    AlarmFinder(const RetentionInputs& inputs, const ViewFacts& facts, RetentionView& view)
        : inputs_(inputs), facts_(facts), view_(view) {}

    void find() {
        check_limits();
        for (const Claim& claim : facts_.claims) {
            check_claim(claim);
        }
        for (const ClaimedApplication& application : inputs_.claims.applications()) {
            check_application(application);
        }
        if (const std::size_t taken = inputs_.order.sources().size();
            taken >= OrderState::kSourcesMax / 5 * 4) {
            raise(Trouble{Kind::kSourceIdsLow}.with("taken", taken));
        }
        for (const Trouble& trouble : facts_.of_snapshots) {
            add(trouble);
        }
    }

  private:
    using Kind = health::Kind;
    using Trouble = health::Trouble;

    void add(const Trouble& trouble) {
        const auto kind = static_cast<RetentionAlarmKind>(
            std::ranges::find(kTroubleOfAlarm, trouble.kind) - kTroubleOfAlarm.begin());
        view_.alarms.push_back(
            {kind, trouble.subject, words_for(trouble).text, trouble.figures.contains("backup"), trouble});
    }
    /// A name has each kind of alarm once.
    void raise(const Trouble& trouble) {
        const auto is_same = [&](const RetentionAlarm& each) {
            return each.trouble.kind == trouble.kind && each.name == trouble.subject &&
                   each.is_of_backup == trouble.figures.contains("backup");
        };
        if (std::ranges::none_of(view_.alarms, is_same)) {
            add(trouble);
        }
    }

    void check_limits() {
        if (inputs_.limits.at_reserve) {
            raise(Trouble{Kind::kDiskAtReserve}
                      .with("member", *inputs_.limits.at_reserve)
                      .when("holds", inputs_.limits.holds_gateways));
        }
        if (inputs_.end >= facts_.plan.full_at) {
            raise(Trouble{Kind::kLogFull, facts_.plan.filled_by}.with("limit", limit_text(inputs_.limits)));
        }
        const bool is_only_copy = inputs_.backups.empty() && (view_.is_shortened || will_be_shortened());
        if (is_only_copy || (view_.is_shortened && facts_.is_retention_set)) {
            raise(Trouble{Kind::kRetentionShortened}
                      .when("only_copy", is_only_copy)
                      .with("kept", base::duration_text(view_.time_kept))
                      .with("wanted", base::duration_text(inputs_.retention))
                      .with("room", base::size_text(inputs_.limits.history)));
        }
    }

    /// Whether the recent log fills half of the room, at a rate that fills all of it within `retention`.
    [[nodiscard]] bool will_be_shortened() const {
        const std::int64_t bytes = inputs_.end - facts_.recent.position;
        const std::int64_t age_ns = inputs_.order.time_ns() - facts_.recent.time_ns;
        return bytes >= inputs_.limits.history / 2 &&
               static_cast<double>(bytes) * static_cast<double>(inputs_.retention.ns) >
                   static_cast<double>(inputs_.limits.history) * static_cast<double>(age_ns);
    }

    /// Nobody is advised to give up an application that runs.
    [[nodiscard]] bool is_idle(const std::string& name) const {
        const ClaimedApplication* application = inputs_.claims.find(name);
        const SourceState* source = inputs_.order.find(name);
        const auto is_present = [this](const RegisteredReplica& replica) {
            return replica.is_present(inputs_.now);
        };
        return (source == nullptr || source->writers.empty()) &&
               (application == nullptr ||
                   std::ranges::none_of(inputs_.replicas.of(application->id), is_present));
    }

    [[nodiscard]] Trouble about(const LogHolder& holder, Kind kind) const {
        Trouble trouble = Trouble{kind, holder.name}.with("it", holder_text(holder));
        return holder.kind == HolderKind::kBackup
                   ? trouble.when("backup", true).when("sequencer", true).with("members", facts_.members)
                   : trouble.when("lost", holder.is_lost)
                         .when("unregistered", holder.kind == HolderKind::kOldReplica)
                         .when("idle", is_idle(holder.name));
    }

    void check_claim(const Claim& claim) {
        const LogHolder& holder = claim.holder;
        if (claim.is_quiet) {
            return;
        }
        if (holder.is_lost) {
            return raise(about(holder, Kind::kClaimLost));
        }
        const std::int64_t held = inputs_.end - claim.watched;
        const bool is_full = claim.firm && inputs_.end >= *claim.firm + claim.limit;
        if (holder.kind == HolderKind::kReader || is_full || held < inputs_.limits.claims / 2) {
            return;
        }
        raise(about(holder, held >= inputs_.limits.claims / 5 * 4 ? Kind::kClaimNearLimit : Kind::kClaimHigh)
                  .with("size", base::size_text(held))
                  .with("limit", claim.limit > inputs_.limits.claims ? base::size_text(claim.limit)
                                                                     : limit_text(inputs_.limits))
                  .when("firm", claim.firm.has_value()));
    }

    void check_lost(const ClaimedApplication& application) {
        const auto lost = std::find_if(application.snapshots.rbegin(), application.snapshots.rend(),
            [this](const KeptSnapshot& each) { return inputs_.is_lost(each); });
        if (lost == application.snapshots.rend()) {
            return;
        }
        const bool can_start = start_of(inputs_, application, lost->version) >= inputs_.begin;
        raise(Trouble{Kind::kSnapshotsLacking, application.name}
                  .with("index", lost->place.index)
                  .when("can_start", can_start)
                  .when("idle", !can_start && is_idle(application.name)));
    }

    void check_application(const ClaimedApplication& application) {
        check_lost(application);
        const std::optional<KeptSnapshot> doubted =
            doubted_start(inputs_, application, application.active_version());
        // The remedy for a hold comes first if it names a replica to end.
        if (doubted && outvoted_writers(inputs_, application).empty()) {
            raise(Trouble{Kind::kSnapshotDoubted, application.name}
                      .with("index", doubted->place.index)
                      .when("disputed", inputs_.is_disputed(application)));
        }
        bool is_stub = false;
        for (const VersionUse& use : application.versions) {
            if (!use.unusable.empty() && inputs_.is_recent(use.seen_ns)) {
                is_stub = true;
                const std::string_view told = facts_.asks.failure_of(application.id);
                raise(Trouble{Kind::kSnapshotsUnusable, application.name}
                          .with("version", use.version)
                          .with("reason", told.empty() ? use.unusable : told));
            }
        }
        if (inputs_.is_disputed(application)) {
            raise(Trouble{Kind::kSnapshotsDisputed, application.name}.when("doubted", doubted.has_value()));
        } else if (const std::string tied = tied_replicas(inputs_, application); !tied.empty()) {
            raise(Trouble{Kind::kSnapshotsDisputed, application.name}.with("tied", tied));
        } else if (const std::string_view failure = facts_.asks.failure_of(application.id);
                   !failure.empty() && !is_stub) {
            raise(Trouble{Kind::kSnapshotsFailing, application.name}.with("reason", failure));
        }
    }

    const RetentionInputs& inputs_;
    const ViewFacts& facts_;
    RetentionView& view_;
};

ApplicationRetention describe_registered(
    const RetentionInputs& inputs, const ClaimedApplication& application) {
    const std::optional<std::uint32_t> required = required_version(inputs, application);
    const auto sends = [](const VersionUse& use) { return use.seen_ns != 0 && use.unusable.empty(); };
    std::vector<KeptSnapshot> shown(application.snapshots.rbegin(), application.snapshots.rend());
    if (const RuleChange* open = application.rules.hand_over()) {
        for (KeptSnapshot& each : shown) {
            each.version = each.version == open->outgoing() ? open->from : each.version;
        }
    }
    return {.id = application.id,
        .name = application.name,
        .role = application.role,
        .is_required = required.has_value(),
        .sends_snapshots = std::ranges::any_of(application.versions, sends),
        .starts_from = start_of(inputs, application, required.value_or(UINT32_MAX)),
        .first_index = application.first.index + 1,
        .snapshots = std::move(shown)};
}

}  // namespace

RetentionView describe_retention(const RetentionInputs& inputs, const ViewFacts& facts) {
    RetentionView view{.is_active = true,
        .oldest = facts.oldest,
        .released = inputs.claims.released(),
        .time_kept =
            nanoseconds(facts.oldest.time_ns == 0 ? 0 : inputs.order.time_ns() - facts.oldest.time_ns),
        .retention = inputs.retention,
        .is_retention_set = facts.is_retention_set,
        .log_bytes = std::max(inputs.end - inputs.begin, std::int64_t{0}),
        .limit = inputs.limits.claims,
        .limited_by = inputs.limits.limited_by};
    view.is_shortened =
        facts.plan.is_shortened && facts.oldest.index > 0 && view.time_kept < inputs.retention;
    for (const Claim& claim : facts.claims) {
        view.holders.push_back(claim.holder);
    }
    for (const ClaimedApplication& application : inputs.claims.applications()) {
        view.applications.push_back(describe_registered(inputs, application));
    }
    AlarmFinder(inputs, facts, view).find();
    return view;
}

void AlarmPrinter::print_new(std::span<const RetentionAlarm> alarms, Instant now,
    const std::function<void(const std::string&)>& print) {
    std::erase_if(raised_at_, [now](const auto& each) { return now - each.second > kAlarmMemory; });
    for (const RetentionAlarm& alarm : alarms) {
        if (raised_at_.insert_or_assign({alarm.kind, alarm.name, alarm.is_of_backup}, now).second) {
            print(alarm.text);
        }
    }
}

}  // namespace fulmar::sequencer
