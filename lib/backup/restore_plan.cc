#include "backup/restore_plan.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "backup/eras.h"
#include "config/advice.h"
#include "sequencer/order/rebuild.h"

namespace fulmar::backup {
namespace {

/// Compares the places of a backup with a bound.
class BoundScale {
  public:
    BoundScale(const Bound& bound, bool is_sequencer) : bound_(bound), is_sequencer_(is_sequencer) {}

    [[nodiscard]] bool admits(const Place& place) const {
        if (bound_.is(Bound::Kind::kNumber)) {
            return number_of(place) <= bound_.number;
        }
        return !bound_.is(Bound::Kind::kTime) || place.time_ns <= bound_.time_ns;
    }
    [[nodiscard]] bool is_reached_by(const Place& place) const {
        if (bound_.is(Bound::Kind::kNumber)) {
            return number_of(place) >= bound_.number;
        }
        return !bound_.is(Bound::Kind::kTime) || place.time_ns >= bound_.time_ns;
    }

    [[nodiscard]] std::string text() const { return bound_.text(is_sequencer_ ? "index" : "position"); }
    [[nodiscard]] std::string text_of(const Place& place) const {
        const bool is_time = bound_.is(Bound::Kind::kTime);
        if (place.position == 0) {
            return "the beginning";
        }
        return Bound{is_time ? Bound::Kind::kTime : Bound::Kind::kNumber, number_of(place), place.time_ns}
            .text(is_sequencer_ ? "index" : "position");
    }

  private:
    [[nodiscard]] std::uint64_t number_of(const Place& place) const {
        return is_sequencer_ ? place.index : static_cast<std::uint64_t>(place.position);
    }

    const Bound bound_;
    const bool is_sequencer_;
};

bool is_named(const std::vector<std::string>& names, const std::string& name) {
    return std::ranges::find(names, name) != names.end();
}

Unexpected<Error> not_restorable(const BoundScale& scale, const std::vector<Stretch>& stretches) {
    constexpr std::size_t kShownMax = 3;
    std::string ranges;
    std::size_t shown = 0;
    for (auto stretch = stretches.rbegin(); stretch != stretches.rend(); ++stretch) {
        if (stretch->restorable_from && shown++ < kShownMax) {
            ranges += (ranges.empty() ? "from " : ", or from ") + scale.text_of(*stretch->restorable_from) +
                      " to " + scale.text_of(stretch->end);
        }
    }
    return fail(ErrorCode::kGeneric,
        "the backup cannot be restored to " + scale.text() +
            (ranges.empty() ? ", since it has no member's snapshot yet: let `fulmar backup run` go on"
                            : ": choose a place " + ranges + "; `fulmar backup list` shows all ranges"));
}

Status check_skipped(const Catalog& catalog, const std::vector<std::string>& skipped) {
    for (const std::string& name : skipped) {
        const auto has_name = [&name](const auto& each) { return each.file.name == name; };
        if (std::ranges::none_of(catalog.member_snapshots(), has_name) &&
            std::ranges::none_of(catalog.application_snapshots(), has_name)) {
            return fail(ErrorCode::kGeneric,
                "the backup has no snapshot named '" + name + "': give the file's name without its folder");
        }
    }
    return Done{};
}

std::string retiring_advice(const std::string& name) {
    return ": after " + config::advised({"sequencer retire", {name}}, config::kSomeDirectory) +
           " it can begin empty";
}

class RestorePlanner {
  public:
    RestorePlanner(const Catalog& catalog, const RestoreRequest& request, const RestoreRange& range,
        const sequencer::Claims& claims, RestorePlan& plan)
        : catalog_(catalog),
          request_(request),
          range_(range),
          claims_(claims),
          plan_(plan),
          oldest_(range.stretch.begin.position == 0 ? 0 : range.member_snapshots.front().place.position),
          needed_(plan.cut.place.position) {}

    Status run(const sequencer::OrderState& order) {
        needed_ = std::min(needed_, std::max(wanted_position(), oldest_));
        for (const sequencer::ClaimedApplication& application : claims_.applications()) {
            claim_for(application);
        }
        choose_member_snapshots();
        for (const sequencer::ClaimedApplication& application : claims_.applications()) {
            FULMAR_TRY_VOID(choose_snapshots_of(application));
        }
        for (const sequencer::SourceState& source : order.sources()) {
            warn_if_unregistered(source);
        }
        return Done{};
    }

  private:
    [[nodiscard]] std::int64_t wanted_position() const {
        if (request_.from.is(Bound::Kind::kNone)) {
            return plan_.cluster.is_sequencer ? claims_.released().position : needed_;
        }
        const BoundScale scale(request_.from, plan_.cluster.is_sequencer);
        const auto piece = std::ranges::find_if(
            catalog_.pieces(), [&](const Piece& each) { return scale.is_reached_by(each.end); });
        return request_.from.is(Bound::Kind::kEnd) || piece == catalog_.pieces().end()
                   ? needed_
                   : piece->begin.position;
    }

    /// Returns the application's starts from `position` to the cut.
    [[nodiscard]] std::vector<sequencer::RebuildStart> starts_of(
        sequencer::ClaimedApplication application, std::int64_t position) const {
        // Of several snapshots with one version and index, the one counts that the members list, or else the
        // last copied.
        std::vector<sequencer::KeptSnapshot> copied;
        std::set<SnapshotKey> keys;
        for (const sequencer::KeptSnapshot& each :
            catalog_.snapshots_of(application.id, plan_.cut.place.position)) {
            const sequencer::KeptSnapshot* listed = application.find_snapshot(each.version, each.place.index);
            const bool is_replaced =
                application.rules.has_repairs() && listed != nullptr && listed->checksum != each.checksum;
            if (!is_replaced && keys.insert(SnapshotKey::of(each)).second) {
                copied.push_back(each);
            }
        }
        application.snapshots = std::move(copied);
        if (const auto known = catalog_.applications().find(application.id);
            known != catalog_.applications().end()) {
            position = std::max(position, remembered_from(known->second, plan_.cut.place.position));
        }
        const auto is_allowed = [this](const sequencer::KeptSnapshot& each) {
            return !is_named(request_.skipped, catalog_.find(each)->file.name);
        };
        return find_starts(application, {position, plan_.cut.place.position, is_allowed});
    }

    /// Returns up to `count` snapshots of each version that is in use: that of the newest snapshot, the one
    /// that suits the active version, and those of which the members kept one.
    [[nodiscard]] std::vector<const ApplicationSnapshot*> newest_snapshots(
        const sequencer::ClaimedApplication& application, std::int64_t position, int count) const {
        std::vector<const ApplicationSnapshot*> newest;
        std::map<std::uint32_t, int> taken;
        const std::vector<sequencer::RebuildStart> starts = starts_of(application, position);
        const auto best = best_start(starts, application.active_version());
        for (auto start = starts.rbegin(); start != starts.rend(); ++start) {
            const std::optional<sequencer::KeptSnapshot>& kept = start->snapshot;
            if (!kept) {
                continue;
            }
            const std::uint32_t version = kept->version;
            const bool is_used =
                newest.empty() || newest.front()->kept.version == version ||
                (best && best->snapshot == kept) ||
                std::ranges::count(application.snapshots, version, &sequencer::KeptSnapshot::version) > 0;
            if (is_used && ++taken[version] <= count) {
                newest.push_back(catalog_.find(*kept));
            }
        }
        return newest;
    }

    /// An application that the backup no longer lists was retired after the cut.
    [[nodiscard]] bool is_required(const sequencer::ClaimedApplication& application) const {
        const std::vector<ApplicationFacts>& listed = plan_.cluster.applications;
        const auto facts = std::ranges::find(listed, application.id, &ApplicationFacts::id);
        return facts != listed.end() && facts->stops_restore();
    }

    void claim_for(const sequencer::ClaimedApplication& application) {
        const auto newest = newest_snapshots(application, oldest_, 1);
        for (const ApplicationSnapshot* each : newest) {
            needed_ = std::min(needed_, each->kept.place.position);
        }
        const std::int64_t first = application.first.position;
        const auto best = best_start(starts_of(application, oldest_), application.active_version());
        const bool starts_there = (best && !best->snapshot) || std::ranges::any_of(application.versions,
                                                                   [](const sequencer::VersionUse& use) {
                                                                       return use.from_start_ns != 0;
                                                                   });
        // A claim that had given way stays lost, since it could draw in the whole backup.
        const bool is_held = first >= claims_.released().position ||
                             (newest.empty() && (is_required(application) || !application.snapshots.empty()));
        if (starts_there && is_held && first >= oldest_) {
            needed_ = std::min(needed_, first);
        }
    }

    void choose_member_snapshots() {
        for (const MemberSnapshot& snapshot : range_.member_snapshots) {
            if (snapshot.place.position <= needed_) {
                plan_.member_snapshots.clear();
                plan_.begin = snapshot.place;
            }
            if (snapshot.place.position <= plan_.cut.place.position) {
                plan_.member_snapshots.push_back(snapshot);
            }
        }
    }

    /// Returns the snapshot that the members kept for going back, or null.
    [[nodiscard]] const ApplicationSnapshot* way_back(
        const sequencer::ClaimedApplication& application) const {
        const auto undoing = undoing_of(application.rules);
        if (!undoing || !application.is_untried) {
            return nullptr;
        }
        const auto is_copied = [this](const sequencer::KeptSnapshot& each) {
            return catalog_.has(each) && catalog_.is_usable(each, plan_.cut.place.position) &&
                   !is_named(request_.skipped, catalog_.find(each)->file.name);
        };
        const auto start =
            start_after(*undoing, application, {plan_.begin.position, plan_.cut.place.position, is_copied});
        return start && start->snapshot ? catalog_.find(*start->snapshot) : nullptr;
    }

    Status choose_snapshots_of(const sequencer::ClaimedApplication& application) {
        // The second one helps a replica that cannot load the first.
        const auto newest = newest_snapshots(application, plan_.begin.position, 2);
        if (const ApplicationSnapshot* former = way_back(application);
            former != nullptr && std::ranges::count(newest, former) == 0) {
            plan_.application_snapshots.push_back(*former);
        }
        for (auto each = newest.rbegin(); each != newest.rend(); ++each) {
            plan_.application_snapshots.push_back(**each);
        }
        if (!starts_of(application, plan_.begin.position).empty()) {
            return Done{};
        }
        if (const sequencer::RuleChange* done = application.rules.last(sequencer::ChangeKind::kDone);
            done != nullptr && done->is_switch()) {
            const std::string lack =
                "'" + application.name + "' " + done->text() + ", and the backup has no snapshot since";
            if (!is_named(request_.without, application.name)) {
                return fail(ErrorCode::kGeneric,
                    lack + ": restore to an earlier index, or give it up with --without " + application.name);
            }
            plan_.warnings.push_back(lack + retiring_advice(application.name));
            return Done{};
        }
        const std::string lack = "'" + application.name + "' has no usable snapshot up to index " +
                                 std::to_string(plan_.cut.place.index) + ", and needs the log from index " +
                                 std::to_string(application.first.index + 1);
        if (is_required(application) && !is_named(request_.without, application.name)) {
            return fail(ErrorCode::kGeneric,
                lack +
                    ", which the backup lacks: choose a place that `fulmar backup list` shows, or give it " +
                    "up with --without " + application.name);
        }
        plan_.warnings.push_back(lack + advice_for(application.name, application.first));
        return Done{};
    }

    void warn_if_unregistered(const sequencer::SourceState& source) {
        if (source.kind == sequencer::SourceKind::kGroup && plan_.begin.position > 0 &&
            claims_.find(source.name) == nullptr && !claims_.is_retired(source.name)) {
            plan_.warnings.push_back(
                "'" + source.name + "' has never registered with the members, so the backup " +
                "has no snapshot of it, and it needs the log from index 1" + advice_for(source.name, {}));
        }
    }

    [[nodiscard]] std::string advice_for(const std::string& name, const Place& first) const {
        return first.position >= oldest_
                   ? ": restore with --from " + std::to_string(first.index + 1) + " if you need it"
                   : ", which the backup lacks" + retiring_advice(name);
    }

    const Catalog& catalog_;
    const RestoreRequest& request_;
    const RestoreRange& range_;
    const sequencer::Claims& claims_;
    RestorePlan& plan_;
    const std::int64_t oldest_;  // the first position at which a member can begin
    std::int64_t needed_;        // the first position that the new members must hold
};

}  // namespace

std::uint64_t RestorePlan::length() const {
    auto length = static_cast<std::uint64_t>(cut.place.position - begin.position);
    for (const MemberSnapshot& snapshot : member_snapshots) {
        length += snapshot.file.length;
    }
    for (const ApplicationSnapshot& snapshot : application_snapshots) {
        length += snapshot.file.length;
    }
    return length;
}

Result<RestoreRange> find_range(const Catalog& catalog, const RestoreRequest& request) {
    const std::vector<Stretch> stretches = catalog.stretches();
    if (stretches.empty() || !catalog.cluster()) {
        return fail(ErrorCode::kGeneric, "the backup holds no log yet: let `fulmar backup run` go on");
    }
    FULMAR_TRY_VOID(check_skipped(catalog, request.skipped));
    const BoundScale scale(request.to, catalog.cluster()->is_sequencer);
    const auto stretch = std::find_if(
        stretches.rbegin(), stretches.rend(), [&](const Stretch& each) { return scale.admits(each.begin); });
    if (stretch == stretches.rend() || !scale.is_reached_by(stretch->end)) {
        return not_restorable(scale, stretches);
    }
    RestoreRange range{.stretch = *stretch, .member_snapshots = {}};
    const auto is_usable = [&](const Place& place, const FileEntry& file) {
        return place.position >= stretch->begin.position && place.position <= stretch->end.position &&
               scale.admits(place) && !is_named(request.skipped, file.name);
    };
    for (const MemberSnapshot& snapshot : catalog.member_snapshots()) {
        const bool is_new =
            range.member_snapshots.empty() || range.member_snapshots.back().place != snapshot.place;
        if (is_new && is_usable(snapshot.place, snapshot.file)) {
            range.member_snapshots.push_back(snapshot);
            range.least_position = snapshot.place.position;
        }
    }
    if (range.member_snapshots.empty() && stretch->begin.position > 0) {
        return not_restorable(scale, stretches);
    }
    for (const ApplicationSnapshot& snapshot : catalog.application_snapshots()) {
        if (is_usable(snapshot.kept.place, snapshot.file)) {
            range.least_position = std::max(range.least_position, snapshot.kept.place.position);
        }
    }
    return range;
}

Result<RestorePlan> plan_restore(const Catalog& catalog, const RestoreRequest& request,
    const RestoreRange& range, Cut cut, const sequencer::OrderState& order, const sequencer::Claims& claims) {
    RestorePlan plan{.cluster = *catalog.cluster(), .cut = std::move(cut)};
    FULMAR_TRY_VOID(RestorePlanner(catalog, request, range, claims, plan).run(order));
    return plan;
}

}  // namespace fulmar::backup
