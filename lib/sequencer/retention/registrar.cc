#include "sequencer/retention/registrar.h"

#include <algorithm>
#include <string>

#include "config/advice.h"
#include "sequencer/retention/snapshot_asks.h"
#include "sequencer/retention/starts.h"
#include "sequencer/retention/thinning.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

Unexpected<Error> deny(std::string why) {
    return fail(ErrorCode::kGeneric, std::move(why));
}

/// The members' setting counts first. Then a source's principal counts, because `halt` frees the name.
Status check_principal(const RetentionInputs& inputs, std::string_view name, Principal principal) {
    if (const auto named =
            inputs.logins != nullptr ? check_login(*inputs.logins, name, principal) : std::nullopt) {
        return *named;
    }
    if (principal.empty()) {
        return Done{};
    }
    const SourceState* source = inputs.order.find(name);
    if (source != nullptr && source->kind == SourceKind::kGroup && !source->principal.empty()) {
        return source->may_open(principal)
                   ? Status(Done{})
                   : deny(
                         "the name belongs to another principal: log in as that one, or have an admin free it with " +
                         config::advised({"sequencer halt", {std::string(name)}}));
    }
    const ClaimedApplication* application = inputs.claims.find(name);
    return application == nullptr || application->principal.empty() ||
                   std::ranges::equal(application->principal, principal)
               ? Status(Done{})
               : deny(
                     "the name belongs to another principal: log in as that one, or have an admin free it with " +
                     config::advised({"sequencer retire", {std::string(name)}}));
}

std::string why_disputed(const ClaimedApplication& application) {
    return "the replicas of " + quote(application.name) +
           " differ, so its snapshots stay as they are: " + dispute_advice(application.name);
}

std::string why_last_start(const std::string& name) {
    return quote(name) + " could not start again without that snapshot: first take another with " +
           config::advised({"sequencer snapshot", {name}}) + ", or give up its state with " +
           config::advised({"sequencer retire", {name}});
}

}  // namespace

Status check_registration(
    const RetentionInputs& inputs, const ReplicaHeartbeat& heartbeat, Principal principal) {
    if (heartbeat.name.empty() ||
        std::max(heartbeat.name.size(), heartbeat.replica.size()) > kHeartbeatNameMax) {
        return deny("an application needs a name, and names have at most 255 characters");
    }
    const bool is_registered = inputs.claims.find(heartbeat.name) != nullptr;
    const SourceState* source = inputs.order.find(heartbeat.name);
    if (!is_registered && source != nullptr && source->kind == SourceKind::kGateway) {
        return deny("the name belongs to a gateway: choose another one");
    }
    if (!is_registered && inputs.claims.applications().size() >= Claims::kApplicationsMax) {
        return deny(
            "the cluster already has 1,024 applications, which is its limit: retire one with `fulmar "
            "sequencer retire`");
    }
    return check_principal(inputs, heartbeat.name, principal);
}

std::optional<Place> first_place(
    const RetentionInputs& inputs, const ReplicaHeartbeat& heartbeat, const std::optional<Place>& oldest) {
    const Retirement* retirement = inputs.claims.find_retirement(heartbeat.name);
    const bool is_retired = inputs.claims.is_retired(heartbeat.name);
    // Replicas that never registered have read the order from its beginning.
    if (!is_retired && (heartbeat.has_begun || inputs.order.find(heartbeat.name) != nullptr)) {
        return Place{};
    }
    if (heartbeat.starts_now) {
        return Place{inputs.end, inputs.order.index(), inputs.order.time_ns()};
    }
    return is_retired && oldest && retirement->place.position > oldest->position ? retirement->place : oldest;
}

bool is_record_due(
    const RetentionInputs& inputs, const ClaimedApplication& application, const RegisteredReplica& replica) {
    const VersionUse* use = application.find_version(replica.said.version);
    if (use == nullptr || replica.said.role > application.role) {
        return true;
    }
    const bool writes = replica.said.role == ReplicaRole::kWriter && !replica.said.from_start;
    const std::int64_t seen_ns = replica.said.from_start ? use->from_start_ns
                                 : writes                ? use->writer_ns
                                                         : use->seen_ns;
    // After a roll-back, the log must show which version has written last.
    const bool is_overtaken = writes && replica.is_new &&
                              std::ranges::any_of(application.versions,
                                  [seen_ns](const VersionUse& other) { return other.writer_ns > seen_ns; });
    return seen_ns == 0 || is_overtaken || inputs.order.time_ns() - seen_ns >= inputs.seen_interval().ns;
}

Status check_snapshot(const RetentionInputs& inputs, const cluster::History& history,
    const KeptSnapshot& snapshot, std::string_view replica, Principal principal) {
    const ClaimedApplication* application = inputs.claims.find(snapshot.application);
    if (application == nullptr) {
        return deny(
            "its application is retired, or is registered in another cluster: start the replica again");
    }
    FULMAR_TRY_VOID(check_principal(inputs, application->name, principal));
    if (const KeptSnapshot* kept = application->find_snapshot(snapshot.version, snapshot.place.index)) {
        return *kept == snapshot ? Status(Done{})
                                 : deny("the members already have another snapshot of this index");
    }
    const auto shared = history.shared_until({snapshot.history_high, snapshot.history_low});
    if (!shared || snapshot.place.position > *shared) {
        return deny("it belongs to another history than the cluster's: start the replica again");
    }
    if (inputs.is_disputed(*application)) {
        return deny(why_disputed(*application));
    }
    if (!application->rules.keeps(snapshot)) {
        return deny("a switch or a skip has made it useless: take another one");
    }
    // A replica that takes over has compared nothing yet, whatever an earlier one of its name has said.
    const RuleChange* open = application->rules.hand_over();
    const bool takes_over =
        open != nullptr && open->to == snapshot.version && open->hands_over_at(snapshot.place);
    if (!takes_over && has_diverged(inputs, *application, replica)) {
        return deny("the replica has diverged: start it again");
    }
    if (snapshot.place.position < std::max(inputs.safe_from(), application->first.position)) {
        return deny(
            "the log after it is already released: the replica must catch up, or `sequencer.log-max` must be larger");
    }
    if (snapshot.place.position > inputs.end || snapshot.place.index > inputs.order.index()) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable, "the leader has not reached its index");
    }
    if (snapshot.place.time_ns < 0) {
        return deny("its time lies before 1970: start the replica again");
    }
    if (application->snapshots.size() > kApplicationSnapshotsMax) {
        return fail(
            ErrorCode::kResourceTemporarilyUnavailable, "the leader is still dropping older snapshots");
    }
    return Done{};
}

Status check_retirement(const RetentionInputs& inputs, std::string_view name, bool gives_up) {
    const bool is_backup = std::ranges::count(inputs.backups, name, &cluster::BackupClaim::name) > 0;
    const bool is_retired = inputs.claims.is_retired(name);
    const bool is_writer =
        !is_retired && (inputs.order.find(name) != nullptr || inputs.claims.find(name) != nullptr);
    if (is_backup && is_writer) {
        return deny(
            quote(name) +
            " is the name of a backup, and also of an application or a gateway: retire the backup with "
            "`fulmar backup retire`, and run this command again only if the other one should go too");
    }
    if (!is_backup && !is_writer && !is_retired) {
        return deny("no application, gateway or backup has the name " + quote(name) +
                    ": `fulmar sequencer status` lists the names");
    }
    const ClaimedApplication* application = inputs.claims.find(name);
    const SourceState* source = inputs.order.find(name);
    const bool is_application =
        application != nullptr || (source != nullptr && source->kind == SourceKind::kGroup);
    if (is_writer && is_application && !gives_up) {
        const bool is_running = source != nullptr && !source->writers.empty();
        return deny(
            "retiring " + quote(name) + (is_running ? ", which is running," : "") +
            " erases the state of all its versions for good, and nothing was changed: add --give-up to do "
            "that, or use `halt` to stop it and keep its state");
    }
    return Done{};
}

Status check_without_folders(const RetentionInputs& inputs, const ClaimedApplication& application) {
    const auto required = required_version(inputs, application);
    const auto is_held = [&inputs](const KeptSnapshot& each) { return !inputs.is_lost(each); };
    if (required && !best_start(find_starts(application, {.log_begin = inputs.safe_from(), .holds = is_held}),
                        *required)) {
        return deny(why_last_start(application.name));
    }
    return Done{};
}

Result<KeptSnapshot> check_withdrawal(
    const RetentionInputs& inputs, std::string_view name, std::uint64_t index) {
    const ClaimedApplication* application = inputs.claims.find(name);
    if (application == nullptr) {
        return deny("the members keep no snapshots of " + quote(name) +
                    ": `fulmar sequencer status` lists what they keep");
    }
    const auto index_of = [](const KeptSnapshot& each) { return each.place.index; };
    const auto found = std::ranges::find(application->snapshots, index, index_of);
    if (found == application->snapshots.end()) {
        // The tool repeats its command after an election.
        return deny(quote(name) + " has no snapshot at index " + std::to_string(index) +
                    (application->withdrawn_at >= index ? ", or it is withdrawn already" : "") +
                    ": `fulmar sequencer status` lists its snapshots");
    }
    if (inputs.is_lost(*found)) {
        return deny(
            "that snapshot is lost, and withdrawing it would spoil the copies of replicas and backups: run a replica of " +
            quote(name) + ", whose next snapshot replaces it");
    }
    const auto agrees = [&inputs](const RegisteredReplica& each) { return each.is_sound(inputs.now); };
    if (inputs.is_disputed(*application) &&
        std::ranges::any_of(inputs.replicas.of(application->id), agrees)) {
        return deny(why_disputed(*application));
    }
    if (const auto required = required_version(inputs, *application)) {
        ClaimedApplication without = *application;
        std::erase(without.snapshots, *found);
        if (start_of(inputs, without, *required) < inputs.safe_from()) {
            return deny(why_last_start(application->name));
        }
    }
    return *found;
}

}  // namespace fulmar::sequencer
