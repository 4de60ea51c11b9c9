#include "sequencer/retention/retention_alarms.h"

#include <algorithm>

#include "sequencer/retention/starts.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

using Alarm = RetentionAlarmKind;

/// An alarm that returns within this time is not printed again.
constexpr Duration kAlarmMemory = seconds(60);

std::string size_text(std::int64_t bytes) {
    return bytes >= std::int64_t{10} << 20 ? std::to_string(bytes >> 20) + " MiB"
                                           : std::to_string(bytes >> 10) + " KiB";
}

std::string time_text(Duration duration) {
    const std::int64_t whole = duration.ns / seconds(1).ns;
    return whole >= 7200  ? std::to_string(whole / 3600) + " h"
           : whole >= 120 ? std::to_string(whole / 60) + " min"
                          : std::to_string(whole) + " s";
}

std::string limit_text(const LogLimits& limits) {
    return size_text(limits.claims) +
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

std::string or_retire(std::string_view name) {
    return "; if it is gone for good, give up its state with `fulmar sequencer retire " + quote(name) + "`";
}

class AlarmFinder {
  public:
    AlarmFinder(const Situation& at, const ViewFacts& facts, RetentionView& view)
        : at_(at), facts_(facts), view_(view) {}

    void find() {
        check_limits();
        for (const Claim& claim : facts_.claims) {
            check_claim(claim);
        }
        for (const ClaimedApplication& application : at_.claims.applications()) {
            check_application(application);
        }
        if (const std::size_t taken = at_.order.sources().size(); taken >= OrderState::kSourcesMax / 5 * 4) {
            raise(Alarm::kSourceIds, "",
                std::to_string(taken) +
                    " of the 65,535 source ids are taken, and none is ever reused: let gateways "
                    "and applications open under names that they have had before");
        }
    }

  private:
    /// A name has each kind of alarm once.
    void raise(Alarm kind, const std::string& name, std::string text, bool is_of_backup = false) {
        const auto is_same = [&](const RetentionAlarm& each) {
            return each.kind == kind && each.name == name && each.is_of_backup == is_of_backup;
        };
        if (std::ranges::none_of(view_.alarms, is_same)) {
            view_.alarms.push_back({kind, name, std::move(text), is_of_backup});
        }
    }

    void check_limits() {
        if (at_.limits.at_reserve) {
            raise(Alarm::kReserve, "",
                "the disk of member " + std::to_string(*at_.limits.at_reserve) +
                    " has only its reserve left" +
                    (at_.limits.holds_gateways ? ", so gateways' messages are held" : "") +
                    ": free space on it");
        }
        if (const std::string& name = facts_.plan.filled_by; at_.end >= facts_.plan.full_at) {
            raise(Alarm::kFull, name,
                "the log after the last snapshot of " + quote(name) + " has reached " +
                    limit_text(at_.limits) +
                    ", so gateways' messages are held and then refused: see that a replica runs and can take a snapshot" +
                    or_retire(name));
        }
        if (view_.is_shortened && facts_.is_retention_set) {
            raise(Alarm::kShortened, "",
                "the members keep " + time_text(view_.time_kept) +
                    " of log, which is less than `sequencer.retention` (" + time_text(at_.retention) +
                    "), because they have room for " + size_text(at_.limits.history) +
                    ": raise `sequencer.log-max`, free disk space, or lower the retention");
        }
    }

    /// Nobody is advised to give up an application that runs.
    [[nodiscard]] std::string or_retire_idle(const std::string& name) const {
        const ClaimedApplication* application = at_.claims.find(name);
        const SourceState* source = at_.order.find(name);
        const auto is_present = [this](const Attendee& replica) { return replica.is_present(at_.now); };
        const bool is_running =
            (source != nullptr && !source->writers.empty()) ||
            (application != nullptr && std::ranges::any_of(at_.attendees.of(application->id), is_present));
        return is_running ? "" : or_retire(name);
    }

    [[nodiscard]] std::string remedy_for(const LogHolder& holder) const {
        if (holder.kind == HolderKind::kBackup) {
            return facts_.backup_remedy(holder.name);
        }
        return (holder.is_lost ? "keep its replicas running until one has taken a snapshot"
                   : holder.kind == HolderKind::kOldReplica
                       ? "run a replica that takes snapshots"
                       : "see that a replica runs and can take a snapshot") +
               or_retire_idle(holder.name);
    }

    void check_claim(const Claim& claim) {
        const LogHolder& holder = claim.holder;
        const bool is_backup = holder.kind == HolderKind::kBackup;
        if (claim.is_quiet) {
            return;
        }
        if (holder.is_lost) {
            return raise(Alarm::kLost, holder.name,
                "the members have removed log that " + holder_text(holder) +
                    (is_backup ? " lacks, so it will have a gap: " : " needs, so it cannot start again: ") +
                    remedy_for(holder),
                is_backup);
        }
        const std::int64_t held = at_.end - claim.watched;
        const bool is_full = claim.firm && at_.end >= *claim.firm + claim.limit;
        if (holder.kind == HolderKind::kReader || is_full || held < at_.limits.claims / 2) {
            return;
        }
        raise(held >= at_.limits.claims / 5 * 4 ? Alarm::kFourFifths : Alarm::kHalf, holder.name,
            holder_text(holder) + " holds " + size_text(held) + " of log, and at " +
                (claim.limit > at_.limits.claims ? size_text(claim.limit) : limit_text(at_.limits)) +
                (claim.firm ? " gateways' messages will be held: " : " its claim gives way: ") +
                remedy_for(holder),
            is_backup);
    }

    void check_lost(const ClaimedApplication& application) {
        const auto lost = std::find_if(application.snapshots.rbegin(), application.snapshots.rend(),
            [this](const KeptSnapshot& each) { return at_.is_lost(each); });
        if (lost == application.snapshots.rend()) {
            return;
        }
        const bool can_start = start_of(at_, application, lost->version) >= at_.begin;
        raise(Alarm::kSnapshotsLacking, application.name,
            "no member holds the snapshot of " + quote(application.name) + " at index " +
                std::to_string(lost->place.index) + " any more, so " +
                (can_start
                        ? "its replicas start from an earlier place: run one, and the leader asks it for a new snapshot"
                        : "only a replica that runs or has it in its folder can take a new one: keep such a replica running") +
                (can_start ? "" : or_retire_idle(application.name)));
    }

    void check_application(const ClaimedApplication& application) {
        check_lost(application);
        bool is_stub = false;
        for (const VersionUse& use : application.versions) {
            if (!use.unusable.empty() && at_.is_recent(use.seen_ns)) {
                is_stub = true;
                raise(Alarm::kUnusable, application.name,
                    quote(application.name) + " (version " + std::to_string(use.version) +
                        ") has no usable snapshots (" + base::printable(use.unusable) +
                        "), so it cannot start again once the log is purged: implement take_snapshot and load_snapshot; if its state was only empty, the leader will ask again");
            }
        }
        if (at_.is_disputed(application)) {
            raise(Alarm::kDisputed, application.name,
                quote(application.name) +
                    " takes no snapshots while its replicas differ: " + dispute_advice(application.name));
        } else if (const std::string_view failure = facts_.asks.failure_of(application.id);
                   !failure.empty() && !is_stub) {
            raise(Alarm::kSnapshotFailed, application.name,
                "the last snapshot of " + quote(application.name) +
                    " has failed, and the leader will ask again: " + std::string(failure));
        }
    }

    const Situation& at_;
    const ViewFacts& facts_;
    RetentionView& view_;
};

ApplicationRetention describe_registered(const Situation& at, const ClaimedApplication& application) {
    const std::optional<std::uint32_t> required = required_version(at, application);
    const auto sends = [](const VersionUse& use) { return use.seen_ns != 0 && use.unusable.empty(); };
    return {.id = application.id,
        .name = application.name,
        .role = application.role,
        .is_required = required.has_value(),
        .sends_snapshots = std::ranges::any_of(application.versions, sends),
        .starts_from = start_of(at, application, required.value_or(UINT32_MAX)),
        .first_index = application.first.index + 1,
        .snapshots = {application.snapshots.rbegin(), application.snapshots.rend()}};
}

}  // namespace

RetentionView describe_retention(const Situation& at, const ViewFacts& facts) {
    RetentionView view{.is_active = true,
        .oldest = facts.oldest,
        .released = at.claims.released(),
        .time_kept = nanoseconds(facts.oldest.time_ns == 0 ? 0 : at.order.time_ns() - facts.oldest.time_ns),
        .retention = at.retention,
        .is_retention_set = facts.is_retention_set,
        .log_bytes = std::max(at.end - at.begin, std::int64_t{0}),
        .limit = at.limits.claims,
        .limited_by = at.limits.limited_by};
    view.is_shortened = facts.plan.is_shortened && facts.oldest.index > 0 && view.time_kept < at.retention;
    for (const Claim& claim : facts.claims) {
        view.holders.push_back(claim.holder);
    }
    for (const ClaimedApplication& application : at.claims.applications()) {
        view.applications.push_back(describe_registered(at, application));
    }
    AlarmFinder(at, facts, view).find();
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
