#include "sequencer/retention/retention.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.h"
#include "sequencer/retention/accepted_starts.h"
#include "sequencer/retention/starts.h"
#include "sequencer/retention/thinning.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

/// The plan is made again after this time, after each change of the claims, and after this share of the
/// limit.
constexpr Duration kPlanInterval = milliseconds(200);
constexpr Duration kPlanAhead = milliseconds(3);
constexpr std::int64_t kPlansInLimit = 32;
/// A release of less than this share of the limit waits for the interval.
constexpr std::int64_t kReleasesInLimit = 16;
constexpr Duration kReleaseInterval = seconds(1);
/// Replicas find a new leader within this time.
constexpr Duration kRollCall = seconds(1);
/// A doubted snapshot stays listed for so long. The log then shows whether the replicas are in dispute.
constexpr Duration kWithdrawalDelay = seconds(1);

Error try_again(std::string why) {
    return {ErrorCode::kResourceTemporarilyUnavailable, std::move(why)};
}

std::vector<std::byte> checked_drop(const RetentionInputs& inputs, const EntryStamp& stamp,
    const ClaimedApplication& application, const KeptSnapshot& snapshot, DropCause cause) {
    FULMAR_ASSERT(cause == DropCause::kWithdrawn || !inputs.is_disputed(application),
        "nothing is thinned while replicas differ");
    const std::optional<std::uint32_t> required = required_version(inputs, application);
    const bool is_needed = required && !inputs.is_lost(snapshot) &&
                           snapshot.place.position == start_of(inputs, application, *required);
    FULMAR_ASSERT(cause == DropCause::kWithdrawn || !is_needed, "thinning keeps a required start");
    return dropped_entry(stamp, snapshot, cause);
}

}  // namespace

RetentionInputs Retention::current_inputs() const {
    const RetentionHost::Positions positions = host_.positions();
    return {.order = order_,
        .claims = claims_,
        .replicas = replicas_,
        .backups = host_.backups(),
        .lost = host_.lost_snapshots(),
        .doubts = doubts_.all(),
        .now = now_,
        .begin = positions.begin,
        .released = std::max(released_, claims_.released().position),
        .end = positions.applied,
        .limits = limits_,
        .retention = retention_.value_or(kDefaultRetention),
        .logins = host_.logins()};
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

bool Retention::is_plan_near(Instant now) const {
    return now + kPlanAhead >= plan_due_ && is_active();
}

void Retention::plan_ahead(Instant now) {
    if (has_fresh_limits_) {
        plan_due_ = now;
        return poll(now);
    }
    limits_ = host_.limits();
    has_fresh_limits_ = true;
}

void Retention::follow_leadership() {
    const std::optional<std::int64_t> term = host_.leading_term();
    if (term == term_) {
        return;
    }
    term_ = term;
    elected_at_ = plan_due_ = now_;
    replicas_.clear();
    asks_.clear();
    doubts_.clear();
    quick_starts_ = {};
    limits_ = host_.limits();
    // What a former term has appended is either applied or lost.
    appended_until_ = released_ = members_asked_at_ = 0;
}

bool Retention::knows_replicas() const {
    return term_ && now_ - elected_at_ >= kRollCall;
}

void Retention::plan() {
    if (!std::exchange(has_fresh_limits_, false)) {
        limits_ = host_.limits();
    }
    replicas_.forget_silent(now_);
    asks_.keep(claims_);
    old_replicas_.observe(order_);
    for (const ClaimedApplication& application : claims_.applications()) {
        doubts_.review(current_inputs(), application);
    }
    const RetentionInputs inputs = current_inputs();
    plan_due_ = now_ + kPlanInterval;
    plan_due_position_ = inputs.end + limits_.claims / kPlansInLimit;
    planned_changes_ = claims_.changes();

    const std::vector<Claim> claims = find_claims(inputs, old_replicas_);
    const std::int64_t since_ns = order_.time_ns() - std::min(inputs.retention.ns, order_.time_ns());
    const std::optional<Place> recent = host_.place_before_time(since_ns);
    plan_ = plan_release(claims, inputs.end, recent ? recent->position : 0, limits_);
    plan_.release = std::min(plan_.release, oldest_accepted_start(inputs));
    for (const Claim& claim : claims) {
        FULMAR_ASSERT(
            plan_.release <= claim.firm.value_or(inputs.end), "a required application keeps its log");
    }

    Place oldest = host_.oldest_place().value_or(claims_.released());
    bool is_time_known = true;
    if (oldest.index == 0) {
        const cluster::Branch& root = host_.history().branches.front();
        is_time_known = root.cause == cluster::BranchCause::kCreated && root.time_ns != 0;
        oldest.time_ns = is_time_known ? std::min(root.time_ns, order_.time_ns()) : earliest_known_time();
    }
    // The log's first place has no time.
    const Place wanted = recent && recent->position > oldest.position ? *recent : oldest;
    view_ = describe_retention(inputs, {claims, plan_, asks_, oldest, wanted, retention_.has_value(),
                                           host_.member_addresses(), host_.snapshot_troubles()});
    view_.quick_starts = quick_starts_.review(claims_);
    view_.oldest.time_ns = is_time_known ? oldest.time_ns : 0;
    if (!term_) {
        return;
    }
    if (knows_replicas()) {
        printer_.print_new(view_.alarms, now_, [this](const std::string& line) { host_.warn(line); });
    }
    ask_members(inputs);
    // One of a hand-over's snapshots is always discarded, so neither may replace an earlier one.
    const bool is_handing_over = std::ranges::any_of(claims_.applications(),
        [](const ClaimedApplication& each) { return each.rules.hand_over() != nullptr; });
    if (is_settled() && !is_handing_over && !withdraw_doubted(inputs) && !host_.is_seeking_snapshots() &&
        !release(inputs)) {
        drop_one(inputs);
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

void Retention::ask_members(const RetentionInputs& inputs) {
    const std::int64_t last = std::max({members_asked_at_, host_.positions().own_snapshot, inputs.begin});
    if (inputs.end - last >= limits_.members_interval() && host_.ask_members_for_snapshot()) {
        members_asked_at_ = inputs.end;
    }
}

bool Retention::release(const RetentionInputs& inputs) {
    // Until the replicas have registered, one of them may read anywhere.
    const std::int64_t position =
        knows_replicas() ? plan_.release : std::min(plan_.release, inputs.end - limits_.readers());
    const std::optional<Place> place =
        position > inputs.released ? host_.place_at_or_before(position) : std::nullopt;
    if (!place || place->position <= inputs.released) {
        return false;
    }
    FULMAR_ASSERT(is_settled() && place->position <= std::min(plan_.claimed_from, inputs.end),
        "only applied log that nobody claims is released");
    const bool is_worth_it = place->position - inputs.released >= limits_.claims / kReleasesInLimit ||
                             now_ - released_at_ >= kReleaseInterval;
    if (!is_worth_it || !append(released_entry(host_.stamp(), *place))) {
        return false;
    }
    released_ = place->position;
    released_at_ = now_;
    return true;
}

bool Retention::withdraw_doubted(const RetentionInputs& inputs) {
    for (const ClaimedApplication& application : claims_.applications()) {
        const auto doubted = std::ranges::find_if(application.snapshots,
            [&](const KeptSnapshot& each) { return is_to_withdraw(inputs, application, each); });
        if (doubted == application.snapshots.end() || inputs.is_disputed(application)) {
            continue;
        }
        if (now_ - inputs.doubt_of(*doubted)->since >= kWithdrawalDelay) {
            append(checked_drop(inputs, host_.stamp(), application, *doubted, DropCause::kWithdrawn));
        }
        return true;
    }
    return false;
}

bool Retention::drop_one(const RetentionInputs& inputs) {
    for (const ClaimedApplication& application : claims_.applications()) {
        if (const KeptSnapshot* snapshot = next_to_drop(inputs, application)) {
            return append(checked_drop(inputs, host_.stamp(), application, *snapshot, DropCause::kThinned));
        }
    }
    return false;
}

// ---- replicas

Result<HeartbeatAnswer> Retention::on_heartbeat(ReplicaHeartbeat heartbeat, Principal principal) {
    follow_leadership();
    FULMAR_TRY_VOID(check_history(heartbeat));
    const ClaimedApplication* application = claims_.find(heartbeat.name);
    if (is_retired_id(heartbeat.application)) {
        return HeartbeatAnswer{.standing = Standing::kRetired};
    }
    FULMAR_TRY_VOID(check_registration(current_inputs(), heartbeat, principal));
    if (application == nullptr) {
        return register_application(heartbeat, principal);
    }
    heartbeat.application = application->id;
    RegisteredReplica* replica = replicas_.take(heartbeat, now_);
    if (replica == nullptr) {
        return fail(ErrorCode::kGeneric,
            "4,096 replicas already attend this cluster, which is its limit: stop some of them");
    }
    doubts_.review(current_inputs(), *application);
    const RetentionInputs inputs = current_inputs();
    replica->joined_at = replica->joined_at < 0 ? inputs.end : replica->joined_at;
    replica->is_asked_quick = false;
    quick_starts_.take(heartbeat);
    measure_lag(replicas_.of(application->id), *replica, inputs.order.index(), now_);
    record(*application, *replica, principal);
    if (knows_replicas() || inputs.end >= plan_.full_at) {
        asks_.update(inputs, *application);
    }
    FULMAR_TRY_VOID(check_start(*application, heartbeat));
    HeartbeatAnswer answer = answer_about(*application);
    for (const KeptSnapshot& each : uncompared_starts(inputs, *application, heartbeat)) {
        std::erase(answer.snapshots, each);
    }
    if (const SnapshotAsks::Ask* ask = asks_.ask_of(application->id);
        ask != nullptr && ask->instance == heartbeat.instance) {
        answer.ask = ask->number;
        answer.ask_index = ask->index;
    } else if (ask == nullptr) {
        answer.asks_quick_snapshot = replica->is_asked_quick =
            is_quick_snapshot_due(replicas_.of(application->id), *replica, recovery_time_, now_);
    }
    return answer;
}

ApplicationPace Retention::pace_of(std::string_view name) const {
    const ClaimedApplication* application = term_ ? claims_.find(name) : nullptr;
    return application == nullptr ? ApplicationPace{}
                                  : sequencer::pace_of(replicas_.of(application->id), recovery_time_, now_);
}

Result<HeartbeatAnswer> Retention::inform(const ReplicaHeartbeat& canary, Principal principal) const {
    FULMAR_TRY_VOID(check_history(canary));
    if (is_retired_id(canary.application)) {
        return HeartbeatAnswer{.standing = Standing::kRetired};
    }
    FULMAR_TRY_VOID(check_registration(current_inputs(), canary, principal));
    if (const ClaimedApplication* application = claims_.find(canary.name)) {
        return answer_about(*application);
    }
    if (order_.find(canary.name) == nullptr || claims_.is_retired(canary.name)) {
        return fail(ErrorCode::kGeneric,
            "the cluster has no such application to compare it with: start a replica first");
    }
    // Replicas that never registered have begun with the order.
    return HeartbeatAnswer{.standing = Standing::kFirstLevel};
}

/// A replica that has read beyond a cut either ends soon, or is about to read the new history's first entry.
Status Retention::check_history(const ReplicaHeartbeat& heartbeat) const {
    const cluster::HistoryId read{heartbeat.history_high, heartbeat.history_low};
    if (read.is_set() && heartbeat.read_until > host_.history().shared_until(read).value_or(-1)) {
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
Result<HeartbeatAnswer> Retention::register_application(
    const ReplicaHeartbeat& heartbeat, Principal principal) {
    // An entry that is not applied yet may assign the next id, or release the first place.
    if (!is_settled()) {
        return Unexpected{try_again("the registration waits for the log")};
    }
    const std::optional<Place> first = first_place(current_inputs(), heartbeat, oldest_for_all());
    if (!first) {
        return Unexpected{try_again("the leader is still reading its oldest snapshot")};
    }
    if (const Retirement* retirement = claims_.find_retirement(heartbeat.name);
        heartbeat.program.needs_first &&
        first->index > (retirement != nullptr ? retirement->place.index : 0)) {
        return HeartbeatAnswer{.standing = Standing::kPurged, .first = *first};
    }
    FULMAR_ASSERT(
        claims_.find(heartbeat.name) == nullptr && claims_.applications().size() < Claims::kApplicationsMax,
        "the claims can take the new name");
    append(registered_entry(
        host_.stamp(), {claims_.last_id() + 1, heartbeat.name, heartbeat.replica, heartbeat.version,
                           heartbeat.role, heartbeat.from_start, *first, principal}));
    return Unexpected{try_again("the registration waits for the log")};
}

void Retention::record(
    const ClaimedApplication& application, RegisteredReplica& replica, Principal principal) {
    if (!is_settled()) {
        return;
    }
    const RetentionInputs inputs = current_inputs();
    const ReplicaHeartbeat& said = replica.said;
    const VersionUse* use = application.find_version(said.version);
    if (is_record_due(inputs, application, replica)) {
        const bool is_logged = append(
            registered_entry(host_.stamp(), {application.id, application.name, said.replica, said.version,
                                                said.role, said.from_start, application.first, principal}));
        replica.is_new = replica.is_new && !is_logged;
    } else if (said.is_stub && !said.failure.empty() && use->unusable.empty() &&
               std::ranges::count(application.snapshots, said.version, &KeptSnapshot::version) == 0) {
        // The replica's own reason may have an exception's text.
        append(unusable_entry(host_.stamp(), application.id, said.version, "its snapshots seem to be stubs"));
    }
}

HeartbeatAnswer Retention::answer_about(const ClaimedApplication& application) const {
    const RetentionInputs inputs = current_inputs();
    const cluster::HistoryId history = host_.history().id();
    HeartbeatAnswer answer{.application = application.id,
        .first = application.first,
        .history_high = history.high,
        .history_low = history.low,
        .log_begin = inputs.begin,
        .withdrawn_at = application.withdrawn_at,
        .is_forbidden = inputs.is_disputed(application),
        .active = application.active_version(),
        .rules = application.rules};
    std::copy_if(application.snapshots.rbegin(), application.snapshots.rend(),
        std::back_inserter(answer.snapshots), [&](const KeptSnapshot& each) {
            return each.place.position >= inputs.begin && !is_to_withdraw(inputs, application, each);
        });
    for (const KnownDoubt& each : inputs.doubts) {
        if (each.application == application.id) {
            answer.doubts.push_back(each.doubt);
        }
    }
    return answer;
}

/// A replica that starts waits a moment if it might otherwise load a doubted snapshot.
Status Retention::check_start(const ClaimedApplication& application, const ReplicaHeartbeat& replica) const {
    if (replica.is_live || replica.needs_from >= 0 || replica.from_start || application.snapshots.empty()) {
        return Done{};
    }
    const RetentionInputs inputs = current_inputs();
    const bool is_doubted = doubted_start(inputs, application, replica.version).has_value();
    if (!knows_replicas() && (is_doubted || inputs.is_disputed(application))) {
        return Unexpected{try_again("the leader is new, and has not heard which snapshots are doubted")};
    }
    if (is_doubted && asks_.ask_of(application.id) != nullptr) {
        return Unexpected{
            try_again("the newest snapshot is doubted, and a running replica is taking another")};
    }
    return Done{};
}

Status Retention::may_keep(const KeptSnapshot& snapshot, std::string_view replica, Principal principal) {
    follow_leadership();
    FULMAR_TRY_VOID(check_snapshot(current_inputs(), host_.history(), snapshot, replica, principal));
    if (const RegisteredReplica* sender = replicas_.find(snapshot.application, replica)) {
        doubts_.on_sent(snapshot, sender->said);
    }
    return Done{};
}

bool Retention::log_kept(const KeptSnapshot& snapshot) {
    const ClaimedApplication* application = claims_.find(snapshot.application);
    FULMAR_ASSERT(application != nullptr, "may_keep() has just accepted the snapshot");
    if (application->find_snapshot(snapshot.version, snapshot.place.index) != nullptr) {
        return true;
    }
    const RetentionInputs inputs = current_inputs();
    FULMAR_ASSERT(inputs.safe_from() <= snapshot.place.position && snapshot.place.position <= inputs.end,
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
    return append(rule_entry(host_.stamp(), application.id, application.name, change, reason));
}

bool Retention::log_caution(const ClaimedApplication& application, const Caution& caution) {
    follow_leadership();
    return append(caution_entry(host_.stamp(), application.id, caution));
}

void Retention::want_snapshot(const ClaimedApplication& application) {
    const RuleChange* last = application.rules.last_switch();
    const bool is_needed =
        last != nullptr &&
        (application.snapshots.empty() || application.snapshots.back().place.position <= last->position);
    const std::span<RegisteredReplica> replicas = replicas_.of(application.id);
    const auto able = std::ranges::find_if(replicas, [this](const RegisteredReplica& each) {
        return each.is_sound(now_) && now_ >= each.spared_until && !is_outranked(current_inputs(), each.said);
    });
    if (is_needed && asks_.ask_of(application.id) == nullptr && able != replicas.end()) {
        able->is_wanted = true;
        asks_.update(current_inputs(), application);
    }
}

bool Retention::may_withdraw(std::string_view name, std::uint64_t index) const {
    return static_cast<bool>(check_withdrawal(current_inputs(), name, index));
}

Status Retention::withdraw(std::string_view name, std::uint64_t index) {
    follow_leadership();
    if (!is_settled()) {
        return Unexpected{try_again("the command waits for the log")};
    }
    // A withdrawal outdates the files in all folders, also if the members do not have the snapshot.
    for (const QuickStart& each : quick_starts_.review(claims_)) {
        if (const ClaimedApplication& application = *claims_.find(each.application);
            each.index == index && application.name == name &&
            std::ranges::none_of(application.snapshots,
                [index](const KeptSnapshot& kept) { return kept.place.index == index; })) {
            FULMAR_TRY_VOID(check_without_folders(current_inputs(), application));
            return append(dropped_entry(host_.stamp(), {each.application, each.version, {.index = index}},
                       DropCause::kWithdrawn))
                       ? Status(Done{})
                       : Unexpected{try_again("the log has no room")};
        }
    }
    FULMAR_TRY(snapshot, check_withdrawal(current_inputs(), name, index));
    if (!knows_replicas() && current_inputs().is_disputed(*claims_.find(name))) {
        return Unexpected{try_again("the command waits for the replicas")};
    }
    withdrawn_hash_ = snapshot.state_hash;
    return append(checked_drop(
               current_inputs(), host_.stamp(), *claims_.find(name), snapshot, DropCause::kWithdrawn))
               ? Status(Done{})
               : Unexpected{try_again("the log has no room")};
}

Status Retention::drop_earlier(std::string_view name) {
    follow_leadership();
    if (!is_settled() || !knows_replicas()) {
        return Unexpected{try_again("the command waits for the log and the replicas")};
    }
    const RetentionInputs inputs = current_inputs();
    for (const ClaimedApplication& application : claims_.applications()) {
        if (!name.empty() && application.name != name) {
            continue;
        }
        if (application.rules.hand_over() != nullptr) {
            return fail(
                ErrorCode::kGeneric, quote(application.name) +
                                         " keeps its snapshots during a hand-over: run the command after it");
        }
        if (inputs.is_disputed(application) ||
            doubted_start(inputs, application, application.active_version()) ||
            std::ranges::any_of(application.snapshots,
                [&](const KeptSnapshot& each) { return is_to_withdraw(inputs, application, each); })) {
            return fail(ErrorCode::kGeneric,
                quote(application.name) +
                    " keeps its snapshots while its replicas differ: `fulmar sequencer status` says what helps");
        }
        if (const KeptSnapshot* earlier = next_replaced(inputs, application)) {
            append(checked_drop(inputs, host_.stamp(), application, *earlier, DropCause::kThinned));
            return Unexpected{try_again("the command waits for the log")};
        }
    }
    return Done{};
}

std::optional<std::string> Retention::demand_snapshot(
    ApplicationId id, std::uint64_t instance, std::uint64_t after) {
    const ClaimedApplication* application = claims_.find(id);
    RegisteredReplica* replica = replicas_.find(id, instance);
    if (application == nullptr || replica == nullptr) {
        return instance == 0 ? "no replica is running, so start one"
                             : "it is not connected, so start it, or name the other replicas one by one";
    }
    if (replica->last_ask > after) {
        replica->is_wanted = false;
        return replica->last_failure;
    }
    const RetentionInputs inputs = current_inputs();
    const SnapshotAsks::Ask* ask = asks_.ask_of(id);
    const bool is_asked = ask != nullptr && ask->instance == instance;
    if (has_diverged(inputs, *application, replica->said.replica)) {
        return "it has diverged, so start it again";
    }
    if (replica->said.build.parked) {
        return "it is parked, and `fulmar sequencer status` says what helps";
    }
    if (inputs.is_disputed(*application)) {
        return "the replicas differ, so " + dispute_advice(application->name);
    }
    if (!is_asked && is_outranked(inputs, replica->said)) {
        return "it has computed other answers than the accepted ones, so name a replica that agrees with them";
    }
    if (!is_asked && !replica->is_present(now_)) {
        return "it has been silent for seconds, so see whether it hangs or is cut off";
    }
    replica->is_wanted = !is_asked || ask->number <= after;
    asks_.update(inputs, *application);
    return std::nullopt;
}

}  // namespace fulmar::sequencer
