#include "sequencer/retention/retention.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "sequencer/retention/accepted_starts.h"
#include "sequencer/retention/starts.h"
#include "sequencer/retention/thinning.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

/// The plan is made again after this time, after each change of the claims, and after this share of the
/// limit.
constexpr Duration kPlanInterval = milliseconds(200);
constexpr std::int64_t kPlansInLimit = 32;
/// A release of less than this share of the limit waits for the interval.
constexpr std::int64_t kReleasesInLimit = 16;
constexpr Duration kReleaseInterval = seconds(1);
/// Replicas find a new leader within this time.
constexpr Duration kRollCall = seconds(1);
constexpr std::size_t kSendersMax = 1024;

Error try_again(std::string why) {
    return {ErrorCode::kResourceTemporarilyUnavailable, std::move(why)};
}

std::vector<std::byte> checked_drop(const Situation& at, const EntryStamp& stamp,
    const ClaimedApplication& application, const KeptSnapshot& snapshot, DropCause cause) {
    FULMAR_ASSERT(cause == DropCause::kWithdrawn || !at.is_disputed(application),
        "nothing is thinned while replicas differ");
    const std::optional<std::uint32_t> required = required_version(at, application);
    const bool is_needed =
        required && !at.is_lost(snapshot) && snapshot.place.position == start_of(at, application, *required);
    FULMAR_ASSERT(cause == DropCause::kWithdrawn || !is_needed, "thinning keeps a required start");
    return dropped_entry(stamp, snapshot, cause);
}

}  // namespace

Situation Retention::situation() const {
    const RetentionHost::Positions positions = host_.positions();
    return {.order = order_,
        .claims = claims_,
        .attendees = attendees_,
        .backups = host_.backups(),
        .lost = host_.lost_snapshots(),
        .now = now_,
        .begin = positions.begin,
        .released = std::max(released_, claims_.released().position),
        .end = positions.applied,
        .limits = limits_,
        .retention = retention_.value_or(kDefaultRetention)};
}

// ---- the plan

void Retention::poll(Instant now) {
    now_ = now;
    if (!is_active()) {
        return;
    }
    follow_leadership();
    const std::int64_t applied = host_.positions().applied;
    if (now >= plan_due_ || applied >= plan_due_position_ || claims_.changes() != planned_changes_) {
        plan();
    }
    pressure_ = !term_                     ? LogPressure::kNone
                : limits_.holds_gateways   ? LogPressure::kReserve
                : applied >= plan_.full_at ? LogPressure::kFull
                                           : LogPressure::kNone;
}

void Retention::follow_leadership() {
    const std::optional<std::int64_t> term = host_.leading_term();
    if (term == term_) {
        return;
    }
    term_ = term;
    elected_at_ = plan_due_ = now_;
    attendees_.clear();
    asks_.clear();
    senders_.clear();
    limits_ = host_.limits();
    // What a former term has appended is either applied or lost.
    appended_until_ = released_ = members_asked_at_ = 0;
}

bool Retention::knows_replicas() const {
    return term_ && now_ - elected_at_ >= kRollCall;
}

void Retention::plan() {
    limits_ = host_.limits();
    attendees_.forget_silent(now_);
    asks_.keep(claims_);
    old_replicas_.observe(order_);
    const Situation at = situation();
    plan_due_ = now_ + kPlanInterval;
    plan_due_position_ = at.end + limits_.claims / kPlansInLimit;
    planned_changes_ = claims_.changes();

    const std::vector<Claim> claims = find_claims(at, old_replicas_);
    const std::int64_t since_ns = order_.time_ns() - std::min(at.retention.ns, order_.time_ns());
    const std::optional<Place> recent = host_.place_before_time(since_ns);
    plan_ = plan_release(claims, at.end, recent ? recent->position : 0, limits_);
    plan_.release = std::min(plan_.release, oldest_accepted_start(at));
    for (const Claim& claim : claims) {
        FULMAR_ASSERT(plan_.release <= claim.firm.value_or(at.end), "a required application keeps its log");
    }

    Place oldest = host_.oldest_place().value_or(claims_.released());
    bool is_time_known = true;
    if (oldest.index == 0) {
        const cluster::Branch& root = host_.history().branches.front();
        is_time_known = root.cause == cluster::BranchCause::kCreated && root.time_ns != 0;
        oldest.time_ns = is_time_known ? std::min(root.time_ns, order_.time_ns()) : earliest_known_time();
    }
    view_ = describe_retention(at, {claims, plan_, asks_, oldest, retention_.has_value(),
                                       host_.member_addresses(), host_.snapshot_troubles()});
    view_.oldest.time_ns = is_time_known ? oldest.time_ns : 0;
    if (!term_) {
        return;
    }
    if (knows_replicas()) {
        printer_.print_new(view_.alarms, now_, [this](const std::string& line) { host_.warn(line); });
    }
    ask_members(at);
    // One of a hand-over's snapshots is always discarded, so neither may replace an earlier one.
    const bool is_handing_over = std::ranges::any_of(claims_.applications(),
        [](const ClaimedApplication& each) { return each.rules.hand_over() != nullptr; });
    if (is_settled() && !is_handing_over && !release(at)) {
        drop_one(at);
    }
}

/// The member may still be indexing its log, so a later call may find an earlier time.
std::int64_t Retention::earliest_known_time() {
    std::int64_t time_ns = order_.time_ns();
    for (std::int64_t position = host_.positions().applied; position > 0; position /= 2) {
        if (const std::optional<Place> place = host_.place_at_or_before(position);
            place && place->index > 0) {
            time_ns = place->time_ns;
        }
    }
    first_time_ns_ = first_time_ns_ == 0 ? time_ns : std::min(first_time_ns_, time_ns);
    return first_time_ns_;
}

bool Retention::append(std::span<const std::byte> entry) {
    const std::optional<std::int64_t> end = host_.append(entry);
    appended_until_ = end.value_or(appended_until_);
    return end.has_value();
}

void Retention::ask_members(const Situation& at) {
    const std::int64_t last = std::max({members_asked_at_, host_.positions().own_snapshot, at.begin});
    if (at.end - last >= limits_.members_interval() && host_.ask_members_for_snapshot()) {
        members_asked_at_ = at.end;
    }
}

bool Retention::release(const Situation& at) {
    // Until the replicas have attended, one of them may read anywhere.
    const std::int64_t position =
        knows_replicas() ? plan_.release : std::min(plan_.release, at.end - limits_.readers());
    const std::optional<Place> place =
        position > at.released ? host_.place_at_or_before(position) : std::nullopt;
    if (!place || place->position <= at.released) {
        return false;
    }
    FULMAR_ASSERT(is_settled() && place->position <= std::min(plan_.claimed_from, at.end),
        "only applied log that nobody claims is released");
    const bool is_worth_it = place->position - at.released >= limits_.claims / kReleasesInLimit ||
                             now_ - released_at_ >= kReleaseInterval;
    if (!is_worth_it || !append(released_entry(host_.stamp(), *place))) {
        return false;
    }
    released_ = place->position;
    released_at_ = now_;
    return true;
}

bool Retention::drop_one(const Situation& at) {
    for (const ClaimedApplication& application : claims_.applications()) {
        const auto suspect = std::ranges::find_if(
            application.snapshots, [this](const KeptSnapshot& each) { return is_suspect(each); });
        if (suspect != application.snapshots.end() && !at.is_disputed(application)) {
            return append(checked_drop(at, host_.stamp(), application, *suspect, DropCause::kWithdrawn));
        }
        if (const KeptSnapshot* snapshot = next_to_drop(at, application)) {
            return append(checked_drop(at, host_.stamp(), application, *snapshot, DropCause::kThinned));
        }
    }
    return false;
}

// ---- replicas

Result<AttendAnswer> Retention::attend(Attendance attendance, Principal principal) {
    if (!is_active()) {
        return AttendAnswer{.standing = Standing::kFirstLevel};
    }
    follow_leadership();
    FULMAR_TRY_VOID(check_history(attendance));
    const ClaimedApplication* application = claims_.find(attendance.name);
    if (is_retired_id(attendance.application)) {
        return AttendAnswer{.standing = Standing::kRetired};
    }
    const Situation at = situation();
    FULMAR_TRY_VOID(check_attendance(at, attendance, principal));
    if (application == nullptr) {
        return Unexpected{register_application(attendance, principal)};
    }
    attendance.application = application->id;
    Attendee* replica = attendees_.take(attendance, now_);
    if (replica == nullptr) {
        return fail(ErrorCode::kGeneric,
            "4,096 replicas already attend this cluster, which is its limit: stop some of them");
    }
    replica->joined_at = replica->joined_at < 0 ? at.end : replica->joined_at;
    doubt_snapshots(*application, attendance);
    record(*application, *replica, principal);
    if (knows_replicas() || at.end >= plan_.full_at) {
        asks_.update(at, *application);
    }
    AttendAnswer answer = answer_about(*application);
    if (const SnapshotAsks::Ask* ask = asks_.ask_of(application->id);
        ask != nullptr && ask->instance == attendance.instance) {
        answer.ask = ask->number;
        answer.ask_index = ask->index;
    }
    return answer;
}

Result<AttendAnswer> Retention::inform(const Attendance& canary, Principal principal) const {
    FULMAR_TRY_VOID(check_history(canary));
    if (is_retired_id(canary.application)) {
        return AttendAnswer{.standing = Standing::kRetired};
    }
    FULMAR_TRY_VOID(check_attendance(situation(), canary, principal));
    if (const ClaimedApplication* application = claims_.find(canary.name)) {
        return answer_about(*application);
    }
    if (order_.find(canary.name) == nullptr || claims_.is_retired(canary.name)) {
        return fail(ErrorCode::kGeneric,
            "the cluster has no such application to compare it with: start a replica first");
    }
    // Replicas that never registered have begun with the order.
    return AttendAnswer{.standing = Standing::kFirstLevel};
}

/// A replica that has read beyond a cut either ends soon, or is about to read the new history's first entry.
Status Retention::check_history(const Attendance& attendance) const {
    const cluster::HistoryId read{attendance.history_high, attendance.history_low};
    if (read.is_set() && attendance.read_until > host_.history().shared_until(read).value_or(-1)) {
        return Unexpected{try_again("the replica has read log that the cluster's history lacks")};
    }
    return Done{};
}

/// An id that the log never had is of another history. The replica finds that out by itself.
bool Retention::is_retired_id(ApplicationId id) const {
    return id != 0 && id <= claims_.last_id() && claims_.find(id) == nullptr;
}

std::optional<Place> Retention::oldest_for_all() const {
    if (host_.positions().begin == 0 && claims_.released().position == 0) {
        return Place{};
    }
    const std::optional<Place> own = host_.oldest_place();
    const Place& released = claims_.released();
    if (own && own->position > released.position) {
        return own;  // The log was purged before the upgrade.
    }
    return own || released.position >= host_.positions().begin ? std::optional(released) : std::nullopt;
}

/// The replica gets its answer when the entry is applied.
Error Retention::register_application(const Attendance& attendance, Principal principal) {
    // An entry that is not applied yet may assign the next id, or release the first place.
    if (!is_settled()) {
        return try_again("the registration waits for the log");
    }
    const std::optional<Place> first = first_place(situation(), attendance, oldest_for_all());
    if (!first) {
        return try_again("the leader is still reading its oldest snapshot");
    }
    FULMAR_ASSERT(
        claims_.find(attendance.name) == nullptr && claims_.applications().size() < Claims::kApplicationsMax,
        "the claims can take the new name");
    append(registered_entry(
        host_.stamp(), {claims_.last_id() + 1, attendance.name, attendance.replica, attendance.version,
                           attendance.role, attendance.from_start, *first, principal}));
    return try_again("the registration waits for the log");
}

void Retention::record(const ClaimedApplication& application, Attendee& replica, Principal principal) {
    if (!is_settled()) {
        return;
    }
    const Situation at = situation();
    const Attendance& said = replica.said;
    const VersionUse* use = application.find_version(said.version);
    if (is_record_due(at, application, replica)) {
        const bool is_logged = append(
            registered_entry(host_.stamp(), {application.id, application.name, said.replica, said.version,
                                                said.role, said.from_start, application.first, principal}));
        replica.is_new = replica.is_new && !is_logged;
    } else if (said.is_stub && !said.failure.empty() && use->unusable.empty() &&
               std::ranges::count(application.snapshots, said.version, &KeptSnapshot::version) == 0) {
        append(unusable_entry(host_.stamp(), application.id, said.version, said.failure));
    }
}

AttendAnswer Retention::answer_about(const ClaimedApplication& application) const {
    const Situation at = situation();
    const cluster::HistoryId history = host_.history().id();
    AttendAnswer answer{.application = application.id,
        .first = application.first,
        .history_high = history.high,
        .history_low = history.low,
        .log_begin = at.begin,
        .withdrawn_at = application.withdrawn_at,
        .is_forbidden = at.is_disputed(application)};
    if (host_.history().level >= cluster::Level::kFast) {
        answer.active = application.active_version();
        answer.rules = application.rules;
    }
    std::copy_if(application.snapshots.rbegin(), application.snapshots.rend(),
        std::back_inserter(answer.snapshots),
        [&](const KeptSnapshot& each) { return each.place.position >= at.begin && !is_suspect(each); });
    return answer;
}

/// A replica may learn of its divergence only after its snapshot.
void Retention::doubt_snapshots(const ClaimedApplication& application, const Attendance& replica) {
    const RuleChange* accepted = application.rules.last(ChangeKind::kAccepted);
    if (replica.diverged_at == 0 ||
        (accepted != nullptr && accepted->revives() && replica.diverged_at <= accepted->index)) {
        return;
    }
    // A former leader may have taken that one.
    const KeptSnapshot* last = application.find_snapshot(replica.version, replica.build.last_kept);
    if (last != nullptr && senders_.size() < kSendersMax &&
        std::ranges::count(senders_, *last, &Sender::snapshot) == 0) {
        senders_.push_back({*last, replica.instance});
    }
    for (Sender& sender : senders_) {
        if (sender.instance == replica.instance && sender.snapshot.application == application.id) {
            const std::uint64_t index = sender.snapshot.place.index;
            sender.has_diverged |= replica.diverged_at <= index;
            sender.is_doubted |= replica.build.doubted_from != 0 && replica.build.doubted_from <= index;
        }
    }
}

bool Retention::is_suspect(const KeptSnapshot& snapshot) const {
    const auto sender = std::ranges::find(senders_, snapshot, &Sender::snapshot);
    if (sender == senders_.end() || !(sender->has_diverged || sender->is_doubted) ||
        FULMAR_PLANTED(kDivergedKept)) {
        return false;
    }
    // A mere doubt does not cost the last start.
    const Situation at = situation();
    const auto is_trusted = [&](const KeptSnapshot& kept) {
        const auto its = std::ranges::find(senders_, kept, &Sender::snapshot);
        return kept.version == snapshot.version && !at.is_lost(kept) &&
               (its == senders_.end() || !(its->has_diverged || its->is_doubted));
    };
    const ClaimedApplication& application = *claims_.find(snapshot.application);
    const auto suits = [&](const RebuildStart& each) {
        return application.rules.can_replay({snapshot.version, snapshot.version}, each.place.position);
    };
    return sender->has_diverged ||
           std::ranges::any_of(
               find_starts(application, {.log_begin = at.safe_from(), .holds = is_trusted}), suits);
}

Status Retention::may_keep(const KeptSnapshot& snapshot, std::string_view replica, Principal principal) {
    follow_leadership();
    FULMAR_TRY_VOID(check_snapshot(situation(), host_.history(), snapshot, replica, principal));
    const Attendee* sender = attendees_.find(snapshot.application, replica);
    if (sender != nullptr && std::ranges::count(senders_, snapshot, &Sender::snapshot) == 0) {
        if (senders_.size() == kSendersMax) {
            senders_.erase(senders_.begin());
        }
        senders_.push_back({snapshot, sender->said.instance});
    }
    return Done{};
}

bool Retention::log_kept(const KeptSnapshot& snapshot) {
    const ClaimedApplication* application = claims_.find(snapshot.application);
    FULMAR_ASSERT(application != nullptr, "may_keep() has just accepted the snapshot");
    if (application->find_snapshot(snapshot.version, snapshot.place.index) != nullptr) {
        return true;
    }
    const Situation at = situation();
    FULMAR_ASSERT(at.safe_from() <= snapshot.place.position && snapshot.place.position <= at.end,
        "the members have the log after a new snapshot");
    return append(kept_entry(host_.stamp(), snapshot));
}

// ---- operators

bool Retention::log_retired(std::string_view name) {
    follow_leadership();
    FULMAR_ASSERT(!claims_.is_retired(name), "only a name in use is retired");
    return append(retired_entry(host_.stamp(), name));
}

bool Retention::log_change(
    const ClaimedApplication& application, const RuleChange& change, std::string_view reason) {
    follow_leadership();
    FULMAR_ASSERT(claims_.find(application.name) != nullptr, "only a registered application has rules");
    // The revived replicas have the only state that is left.
    for (Sender& sender : senders_) {
        sender.is_doubted &= !change.revives() || sender.snapshot.application != application.id;
    }
    return append(rule_entry(host_.stamp(), application.id, application.name, change, reason));
}

void Retention::want_snapshot(const ClaimedApplication& application) {
    const RuleChange* last = application.rules.last_switch();
    const bool is_needed =
        last != nullptr &&
        (application.snapshots.empty() || application.snapshots.back().place.position <= last->position);
    const std::span<Attendee> replicas = attendees_.of(application.id);
    const auto able = std::ranges::find_if(replicas, [this](const Attendee& each) {
        return each.is_sound(now_) && now_ >= each.spared_until && !is_outranked(situation(), each.said);
    });
    if (is_needed && asks_.ask_of(application.id) == nullptr && able != replicas.end()) {
        able->is_wanted = true;
        asks_.update(situation(), application);
    }
}

bool Retention::may_withdraw(std::string_view name, std::uint64_t index) const {
    return static_cast<bool>(check_withdrawal(situation(), name, index));
}

Status Retention::withdraw(std::string_view name, std::uint64_t index) {
    follow_leadership();
    if (!is_settled()) {
        return Unexpected{try_again("the command waits for the log")};
    }
    FULMAR_TRY(snapshot, check_withdrawal(situation(), name, index));
    if (!knows_replicas() && situation().is_disputed(*claims_.find(name))) {
        return Unexpected{try_again("the command waits for the replicas")};
    }
    withdrawn_hash_ = snapshot.state_hash;
    return append(
               checked_drop(situation(), host_.stamp(), *claims_.find(name), snapshot, DropCause::kWithdrawn))
               ? Status(Done{})
               : Unexpected{try_again("the log has no room")};
}

Status Retention::drop_earlier(std::string_view name) {
    follow_leadership();
    if (!is_settled() || !knows_replicas()) {
        return Unexpected{try_again("the command waits for the log and the replicas")};
    }
    const Situation at = situation();
    for (const ClaimedApplication& application : claims_.applications()) {
        if (!name.empty() && application.name != name) {
            continue;
        }
        if (application.rules.hand_over() != nullptr) {
            return fail(
                ErrorCode::kGeneric, quote(application.name) +
                                         " keeps its snapshots during a hand-over: run the command after it");
        }
        if (at.is_disputed(application) ||
            std::ranges::any_of(
                application.snapshots, [this](const KeptSnapshot& each) { return is_suspect(each); })) {
            return fail(ErrorCode::kGeneric,
                quote(application.name) +
                    " keeps its snapshots while its replicas differ: `fulmar sequencer status` says what helps");
        }
        if (const KeptSnapshot* earlier = next_replaced(at, application)) {
            append(checked_drop(at, host_.stamp(), application, *earlier, DropCause::kThinned));
            return Unexpected{try_again("the command waits for the log")};
        }
    }
    return Done{};
}

std::optional<std::string> Retention::demand_snapshot(
    ApplicationId id, std::uint64_t instance, std::uint64_t after) {
    const ClaimedApplication* application = claims_.find(id);
    Attendee* replica = attendees_.find(id, instance);
    if (application == nullptr || replica == nullptr) {
        return instance == 0 ? "no replica is running, so start one"
                             : "it is not connected, so start it, or name the other replicas one by one";
    }
    if (replica->last_ask > after) {
        replica->is_wanted = false;
        return replica->last_failure;
    }
    const Situation at = situation();
    const SnapshotAsks::Ask* ask = asks_.ask_of(id);
    const bool is_asked = ask != nullptr && ask->instance == instance;
    if (has_diverged(at, *application, replica->said.replica)) {
        return "it has diverged, so start it again";
    }
    if (replica->said.build.parked) {
        return "it is parked, and `fulmar sequencer status` says what helps";
    }
    if (at.is_disputed(*application)) {
        return "the replicas differ, so " + dispute_advice(application->name);
    }
    if (!is_asked && is_outranked(at, replica->said)) {
        return "it has computed other answers than the accepted ones, so name a replica that agrees with them";
    }
    if (!is_asked && !replica->is_present(now_)) {
        return "it has been silent for seconds, so see whether it hangs or is cut off";
    }
    replica->is_wanted = !is_asked || ask->number <= after;
    asks_.update(at, *application);
    return std::nullopt;
}

}  // namespace fulmar::sequencer
